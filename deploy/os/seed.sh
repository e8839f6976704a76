#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# seed.sh WORK FILE NAME [DISK]: writes FILE, a copy of DISK or else a NoCloud volume, with the settings on standard input.
# The last line on standard error says why it failed.
set -eu
export LC_ALL=C MTOOLS_SKIP_CHECK=1
work=$1 name=$3 disk=${4:-}
cat >"$work/settings"

# mtools would take "@@" in a path for an offset.
file=$work/image
ln -s "$(realpath -- "$2")" "$file"

if [ ! "$disk" ]; then
    echo "instance-id: wherry-$name" >"$work/meta-data"
    mformat -i "$file" -C -f 1440 -v CIDATA ::
    mcopy -i "$file" "$work/meta-data" ::/meta-data
    mcopy -i "$file" "$work/settings" ::/user-data
    exit
fi

refuse() {
    echo "$disk $*" >&2
    exit 1
}
ln -s "$(realpath -- "$disk")" "$work/disk"
mtype -i "$work/disk@@1M" ::/a/manifest >/dev/null 2>&1 || refuse "is not a disk image from 'wherry machine os build'"
end=$(sfdisk -d "$work/disk" 2>/dev/null | sed -n 's/.*start= *\([0-9]*\), size= *\([0-9]*\).*/\1+\2/p')
[ "$(echo "$end" | wc -l)" -le 2 ] || refuse "has been booted already: use the disk.img of 'wherry machine os build'"
end=$(echo "$end" | sed -n 2p)
[ "$(stat -Lc %s "$work/disk")" -gt $(((${end:-1 << 50}) * 512)) ] || refuse "is truncated: copy or build it again"
! mtype -i "$work/disk@@1M" ::/wherry.conf >/dev/null 2>&1 || refuse "is seeded already: use the disk.img of 'wherry machine os build'"

cp --reflink=auto --sparse=always "$work/disk" "$file"
sh "$(dirname "$0")/root/usr/lib/wherry-os/new-uuids" "$file"
mcopy -i "$file@@1M" "$work/settings" ::/wherry.conf
