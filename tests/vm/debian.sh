#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Make a disk with a small Debian: systemd, and what a package of ours depends on.
#
#   debian.sh OUT.img PACKAGE.deb IMAGE.tar [RELEASE]          RELEASE: bookworm
#
# Its first boots run debian_guest.sh. The base, of Debian's packages alone, is kept beside OUT.img.
# PACKAGES lists more of them, and MODULES is a directory with the modules of the kernel.
# FILES is a directory to copy over the root. With INSTALL=no the package is only put there, as /wherry.deb.
set -euo pipefail

[ $# = 3 ] || [ $# = 4 ] || { sed -n '3,10s/^# \{0,1\}//p' "$0"; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
out=$(realpath "$1") package=$2 image=$3 release=${4:-bookworm}
work=$(mktemp -d "$(dirname "$out")/.debian.XXXXXX")
trap 'umount "$work" 2>/dev/null || true; rmdir "$work"' EXIT
mount -t tmpfs -o size=2G wherry-debian "$work"
root=$work/root

needs=$(dpkg-deb -f "$package" Depends | sed 's/([^)]*)//g; s/|[^,]*//g; s/ //g')${PACKAGES:+,$PACKAGES}
base=$(dirname "$out")/debian-$release-$(cksum <<<"$needs" | cut -d' ' -f1).tar
if [ ! -e "$base" ]; then
    # Nothing of it must survive a power cut yet, and waiting for disks would take most of the time.
    eatmydata debootstrap --variant=minbase \
        --include="systemd,systemd-sysv,iproute2,nftables,procps,$needs" "$release" "$root" >"$work/log" 2>&1 ||
        { tail -20 "$work/log" >&2; exit 1; }
    rm -rf "$root"/var/cache/apt/* "$root"/var/lib/apt/lists/* "$root"/usr/share/{doc,locale,man}
    tar -C "$root" --one-file-system -cf "$base.new" .
    mv "$base.new" "$base"
else
    mkdir "$root"
    tar -C "$root" -xf "$base"
fi

cp "$package" "$root/wherry.deb"
cp "$image" "$root/image.tar"
cp "$here/debian_guest.sh" "$root/check.sh"
[ -z "${MODULES:-}" ] || cp -a "$MODULES" "$root/usr/lib/"
[ -z "${FILES:-}" ] || tar -C "$FILES" -cf - . | tar -C "$root" --keep-directory-symlink --no-overwrite-dir -xf -
echo vm >"$root/etc/hostname"
echo '127.0.0.1 localhost vm' >"$root/etc/hosts"
if [ "${INSTALL:-}" != no ]; then
    # As images of machines are made: no systemd runs.
    chroot "$root" dpkg -i /wherry.deb >"$work/log" 2>&1 || { tail -20 "$work/log" >&2; exit 1; }
    echo 'WHERRY_NODE_OPTIONS="--address 10.9.9.1"' >"$root/etc/default/wherry"
fi
units=$root/etc/systemd/system
cat >"$units/lan.service" <<'UNIT'
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'ip link add lan type veth peer name lan0; ip addr add 10.9.9.1/24 dev lan; ip link set lan up; ip link set lan0 up'
UNIT
cat >"$units/check.service" <<'UNIT'
[Service]
ExecStart=/bin/bash /check.sh
UNIT
mkdir -p "$units/multi-user.target.wants"
ln -s ../check.service "$units/multi-user.target.wants/"
# There is nobody at the console, and nobody to ask what devices there are.
for unit in getty.target apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer \
    fstrim.timer systemd-firstboot.service; do
    ln -sf /dev/null "$units/$unit"
done
rm -f "$out"
truncate -s 4G "$out"
mke2fs -q -F -t ext4 -O ^has_journal -d "$root" "$out"
