#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# base.sh WORK ROOT CACHE: creates ROOT with the base, through the directory CACHE unless that is empty.
work=$1 root=$2 cache=$3
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"

download() {
    progress "Installing Debian 13, which takes a few minutes"
    [ -e /usr/share/keyrings/debian-archive-keyring.gpg ] ||
        fail "Debian's signing keys are missing: run 'sudo apt install debian-archive-keyring'"
    sh "$kit/bootstrap.sh" "$1" ||
        fail "cannot install Debian's packages: see the messages above; DEBIAN_MIRROR selects another mirror"
}

is_fresh() {
    built=$(cat "$1/usr/lib/wherry-os/base-built" 2>/dev/null) || return 1
    age=$(($(date +%s) - built))
    [ $age -ge 0 ] && [ $age -lt 86400 ]
}

if [ ! "$cache" ]; then
    download "$root"
    exit
fi

# Private, because the base has setuid programs.
mkdir -p "$cache"
cache=$cache/wherry-os
[ -d "$cache" ] || mkdir -m 700 "$cache"
[ "$(stat -c %u:%a "$cache")" = 0:700 ] || fail "$cache must belong to root and have mode 700: remove it"
exec 9>"$cache/lock"
flock 9
for base in "$cache"/base-*; do is_fresh "$base" || rm -rf --one-file-system "$base"; done
base=$cache/base-$(echo "${DEBIAN_MIRROR:-} ${DEBIAN_SECURITY_MIRROR:-}" | cat - "$kit/packages" "$kit/bootstrap.sh" | sha256sum | cut -c1-16)
if is_fresh "$base"; then
    progress "Reusing the packages that were downloaded $((age / 60)) minutes ago"
else
    download "$base"
fi
cp -a --reflink=auto "$base" "$root"
