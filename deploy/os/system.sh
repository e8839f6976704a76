#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# system.sh WORK ROOT: turns a Debian root into the image's system.
work=$1 root=${2:?}
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
units=$root/etc/systemd/system

tar -C "$kit/root" -cf - . | tar -C "$root" --keep-directory-symlink --no-overwrite-dir -xof -
sh "$kit/slots/image.sh" install "$root"
why=$(inside "$root" systemctl enable wherry wherry-settings wherry-join wherry-console wherry-containers \
    systemd-networkd systemd-networkd-wait-online 2>&1) || fail "cannot enable the units: $why"
for unit in $(sed 's/#.*//' "$kit/masked-units" | xargs); do ln -sf /dev/null "$units/$unit"; done
find "$root/usr/lib/systemd/system-generators" \( -name 'systemd-*' ! -name '*fstab*' ! -name '*debug*' \) -delete

# The daemon loads drbd, which takes 36 MiB, when a volume needs it.
ln -sf /dev/null "$root/etc/modules-load.d/drbd.conf"
# It lists the name servers themselves: containers cannot reach a stub on the node's loopback address.
ln -sf ../run/systemd/resolve/resolv.conf "$root/etc/resolv.conf"
ln -sf /var/lib/wherry-os/default "$root/etc/default/wherry"
rm -f "$root"/etc/ssh/ssh_host_* "$root/etc/hostname" "$root/var/lib/dbus/machine-id" "$root/var/lib/systemd/random-seed"
: >"$root/etc/machine-id"
[ -e "$root/etc/locale.conf" ] || echo LANG=C.UTF-8 >"$root/etc/locale.conf"
# systemd sets a clock that is behind this file's time.
: >"$root/usr/lib/clock-epoch"

# The data partition hides these directories, so their files are copied to it at boot, unless it has them.
factory=$root/usr/share/factory
rm -rf "$root/var/cache"/* "$root/var/log"/* "$root/var/lib/apt" "$root/var/lib/dpkg" "${factory:?}/var"
mkdir -p "$factory"
mv "$root/var" "$factory/"
mv "$root/root" "$root/srv" "$factory/var/"
mkdir -p "$root/var" "$root/root" "$root/srv" "$factory/var/log/journal" "$factory/var/lib/wherry-os"
find "$root/boot" "$root/run" "$root/tmp" -mindepth 1 -delete
