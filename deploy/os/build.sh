#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# build.sh WORK OUT CACHE BINARIES IMAGE TAG KERNEL-OPTIONS: 'wherry machine os build'. Options that were not given are empty.
work=$1 out=$(realpath -m -- "$2") cache=$3 binaries=$4 image=$5 tag=$6 options=$7
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
root=$work/root files="root.erofs linux initrd packages disk.img manifest"

slots() { why=$(sh "$kit/slots/image.sh" "$@" 2>&1) || fail "$(printf '%s\n' "$why" | tail -n 1)"; }

if [ ! -d "$out" ]; then
    mkdir -p "$out" || fail "cannot create the directory $out"
    hand_over "$out"
fi
if [ -e "$out/disk.img" ] && [ "$(sfdisk -d "$out/disk.img" 2>/dev/null | grep -c start=)" != 2 ]; then
    fail "$out/disk.img has been booted or is not from 'wherry machine os build', and may hold data: move it away first"
fi
require_space "$work" 2500 " (set TMPDIR to use another directory)"
require_space "$out" 700 ""

if [ "$image" ]; then
    sh "$kit/from.sh" "$work" "$root" "$cache" "$image"
else
    sh "$kit/base.sh" "$work" "$root" "$cache"
    sh "$kit/trim.sh" "$work" "$root"
fi
built=$(cat "$root/usr/lib/wherry-os/base-built")
kernel=$(find "$root/boot" -name 'vmlinuz-*' | sort -V | tail -n 1)
[ "$kernel" ] || fail "the root has no kernel in /boot"

progress "Adding Wherry and the boot files"
sh "$kit/binaries.sh" "$work" "$root" "$binaries"
[ "$tag" ] || tag=$(sed -n 's/^WHERRY=//p' "$work/release")-$(date -u +%Y%m%d.%H%M%S)
printf 'VERSION=%s\nBUILT=%s\nARCH=amd64\n' "$tag" "$built" | cat - "$work/release" >"$root/usr/lib/wherry-os/release"
sh "$kit/initrd.sh" "$work" "$root" "${kernel##*/vmlinuz-}"

# An earlier build stays complete until this one is.
new=$(mktemp -d "$out/.new.XXXXXX")
trap 'rm -rf "$new"' EXIT
trap 'exit 1' HUP INT TERM
cp "$kernel" "$new/linux"
cp "$work/initrd" "$root/usr/lib/wherry-os/packages" "$new/"
sh "$kit/system.sh" "$work" "$root"

progress "Compressing the root"
mkfs.erofs --quiet -zlz4 -C65536 -T "$built" "$new/root.erofs" "$root"

progress "Writing the disk image"
# With transparent huge pages, the kernel holds back a tenth of a small machine's memory.
options="console=ttyS0,115200 console=tty0 quiet transparent_hugepage=never${options:+ $options}"
slots manifest "$new" "$root/usr/lib/wherry-os/release" "$options"
slots disk "$new" "$(find "$root/usr/lib/systemd/boot/efi" -name 'systemd-bootx64.efi*' | sort | head -n 1)"
rm -f "$out/manifest"
for file in $files; do
    hand_over "$new/$file"
    sync "$new/$file"
    mv "$new/$file" "$out/"
done
sync "$out"
