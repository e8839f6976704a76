#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Make our package with the libraries of another release of Debian, in a folder that has that release.
#
#   package.sh RELEASE OUT.deb          (root)
#
# The folder is kept in build/vm, so that the next time only what changed is built.
set -euo pipefail

[ $# = 2 ] || { sed -n '4,8s/^# \{0,1\}//p' "$0"; exit 2; }
top=$(cd "$(dirname "$0")/../.." && pwd)
release=$1 out=$(realpath "$2")
root=$top/build/vm/$release
log=$root.log
in_release() { unshare --mount --pid --fork --mount-proc="$root/proc" chroot "$root" "$@" >>"$log" 2>&1 || { tail -20 "$log" >&2; exit 1; }; }

: >"$log"
if [ ! -e "$root" ]; then
    rm -rf "$root.new"
    eatmydata debootstrap --variant=minbase --include=make,ca-certificates "$release" "$root.new" >>"$log" 2>&1 ||
        { tail -20 "$log" >&2; exit 1; }
    mv "$root.new" "$root"
fi
mkdir -p "$root/src"
find "$root/src" -mindepth 1 -maxdepth 1 ! -name build -exec rm -rf {} +
(cd "$top" && git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -cf - 2>>"$log") |
    tar -C "$root/src" -xf -
make -s -C "$top" page-copy TO="$root/src"
in_release make -C /src deps PAGE_PACKAGES=
in_release make -C /src -j"$(nproc)" all
in_release make -C /src OPTIMIZED=0 deb
cp "$(ls -t "$root"/src/build/wherry_*.deb | head -1)" "$out"
