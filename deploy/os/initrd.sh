#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# initrd.sh WORK ROOT KERNEL-VERSION: writes WORK/initrd, which has only what finds and mounts the root.
work=$1 root=$2 version=$3
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
modules=/usr/lib/modules/$version tree=$root/tmp/initrd

disk_drivers() (
    cd "$root$modules/kernel/drivers"
    for path in $(sed 's/#.*//' "$kit/initrd/drivers" | xargs); do find "$path" "$path".ko* -name '*.ko*' 2>/dev/null || true; done |
        sed 's,.*/,,; s/\.ko.*//'
)

mkdir -p "$tree/usr/bin" "$tree/usr/lib" "$tree/usr/lib64" "$tree/dev" "$tree/proc" "$tree/sys" "$tree/run" "$tree/root" "$tree/etc"
for link in bin lib lib64; do ln -s usr/$link "$tree/$link"; done
ln -s usr/bin "$tree/sbin"
ln -s bin "$tree/usr/sbin"
install -m 755 "$kit/initrd/init" "$tree/init"
install -m 644 "$kit/root/usr/lib/wherry-os/show.sh" "$tree/"

# Debian's own list of modules for the initrd is how a Dockerfile adds a disk driver.
sed 's/#.*//' "$root/etc/initramfs-tools/modules" | awk 'NF {print $1}' >"$tree/etc/modules"
# shellcheck disable=SC2046
inside "$root" modprobe --set-version "$version" --all --show-depends erofs efivarfs $(disk_drivers) $(cat "$tree/etc/modules") >"$work/modules" ||
    fail "a module that /etc/initramfs-tools/modules lists does not exist in kernel $version"
{
    awk '$1 == "insmod" {print $2}' "$work/modules"
    printf '%s\n' "$modules/modules.order" "$modules/modules.builtin" "$modules/modules.builtin.modinfo"
    printf '%s\n' /usr/bin/busybox /usr/sbin/blkid
    inside "$root" ldd /usr/bin/busybox /usr/sbin/blkid | grep -o '/lib[^ ]*'
} | sort -u | inside "$root" xargs cp -L --parents -t /tmp/initrd
inside "$root" depmod --basedir /tmp/initrd "$version"
rm "$tree$modules"/modules.*.bin "$tree$modules/modules.order"
for applet in $(inside "$root" busybox --list); do [ -e "$tree/usr/bin/$applet" ] || ln -s busybox "$tree/usr/bin/$applet"; done

# The modules are compressed already, and only those that the machine needs get unpacked.
inside "$root" sh -c 'cd /tmp/initrd && find . | sort | cpio --quiet -o -H newc -R 0:0' >"$work/initrd"
rm -r "$tree"
