# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Comes before local.sh and remote.sh; script.h says how their steps are called and answer.
set -ef
umask 022
export LC_ALL=C DEBIAN_FRONTEND=noninteractive
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}
note() { printf 'note: %s\n' "$*" >&2; }
has() { command -v "$1" >/dev/null 2>&1; }

# How the version of a package for this release of Debian ends: "-deb12".
debian_suffix() { sed -n 's/^\([0-9][0-9]*\).*/-deb\1/p' /etc/debian_version 2>/dev/null || true; }

# Run a command; if it fails, say the line of its output that tells most.
quietly() {
    said=$("$@" 2>&1 </dev/null) && return
    printf '%s\n' "$said" | grep -m1 -E 'Depends: |^E: |No space left|[Ee]rror' >&2 || printf '%s\n' "$said" >&2
    return 1
}

# repack FILE.deb SETTINGS: make a package of the installed one, with that file as /etc/default/wherry.
repack() {
    rm -rf "$1.root"
    mkdir -p "$1.root/DEBIAN" "$1.root/etc/default"
    dpkg -L wherry | grep ^/usr | tar --no-recursion --ignore-failed-read -T - -cf - 2>/dev/null | tar -C "$1.root" -xf -
    dpkg -s wherry | grep -vE '^(Status:|Conffiles:|Config-Version:| /etc/)' >"$1.root/DEBIAN/control"
    for part in $(dpkg-query --control-path wherry); do cp -p "$part" "$1.root/DEBIAN/${part##*.}"; done
    cat "$2" >"$1.root/etc/default/wherry" 2>/dev/null || true
    echo /etc/default/wherry >"$1.root/DEBIAN/conffiles"
    quietly dpkg-deb --root-owner-group -Zgzip -z1 --build "$1.root" "$1"
    rm -rf "$1.root"
}
