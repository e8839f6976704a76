#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The same sources give the same bytes: rebuild.sh FOLDER builds Debian 13's packages and the archives for amd64 from
# nothing, and compares them with those of "make release" in FOLDER. The folder, file system, time and umask differ.
set -e
[ "${REBUILD_UNSHARED:-}" ] || REBUILD_UNSHARED=1 exec unshare --mount "$0" "$@"
first=$(realpath "$1")
cd "$(dirname "$0")/../.."
. deploy/release/root.sh
work=$PWD/build/rebuild root=$PWD/build/rebuild/root
mkdir -p "$work"
mount -t tmpfs rebuild "$work"
mkdir "$root" "$work"/{upper,work}
mount -t overlay -o "lowerdir=$(realpath build/debian13),upperdir=$work/upper,workdir=$work/work" rebuild "$root"
rm -rf "$root/src" && mkdir "$root/src"
umask 077
root_copy_sources
build CCACHE_DISABLE=1 ARCH=amd64 REVISION=deb13 "$(grep ^SOURCE_DATE_EPOCH= "$first/BUILDINFO")" deb deb-client deb-vm deb-cri tarball >/dev/null
for file in "$root"/src/build/*.{deb,tar.?z}; do
    cmp "$file" "$first/${file##*/}"
    echo "ok     the same bytes: ${file##*/}"
done
