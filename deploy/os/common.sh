# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# What the scripts of a build share. They run as root in a private mount namespace, and $work is a scratch
# directory that 'wherry machine os build' removes.
set -eu
umask 022
export LC_ALL=C
# shellcheck disable=SC2034
kit=$(dirname "$0")

progress() { printf '==> %s\n' "$*" >&2; }

fail() { # 'wherry machine os build' prints the reason
    printf '%s' "$*" >"${work:?}/reason"
    exit 1
}

# Commands in the root must not depend on the user's environment.
inside() { env -i PATH=/usr/sbin:/usr/bin LC_ALL=C "$(command -v chroot)" "$@"; }

hand_over() { [ ! "${SUDO_UID:-}" ] || chown -h "$SUDO_UID:${SUDO_GID:-}" "$@" 2>/dev/null || true; }

require_space() { # require_space DIRECTORY MB ADVICE
    free=$(df -Pm "$1" | awk 'NR == 2 {print $4}')
    [ "$free" -ge "$2" ] || fail "not enough disk space in $1: $free MB free, $2 MB required$3"
}
