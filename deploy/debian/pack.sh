#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# pack.sh FOLDER OUT.deb packs a folder that has DEBIAN/control. With $SOURCE_DATE_EPOCH the same files give the same
# bytes, whatever the clock, the umask and the file system are.
set -e
export LC_ALL=C
root=$1
size=$(find "$root/usr" -printf '%y %s\n' | awk '{kib += $1 == "f" ? int(($2 + 1023) / 1024) : 1} END {print kib}')
sed -i "/^Description:/i Installed-Size: $size" "$root/DEBIAN/control"
(cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$root/DEBIAN/md5sums"
chmod -R u+w,go=rX,g-s "$root"
find "$root" -exec touch -hd "@${SOURCE_DATE_EPOCH:-$(date +%s)}" {} +
dpkg-deb --root-owner-group -Zxz --build "$root" "$2" >/dev/null
echo "$2"
