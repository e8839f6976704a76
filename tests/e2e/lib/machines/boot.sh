#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# boot.sh N NAME [BASE]: the first process of a machine of lib.sh. Its root is in memory, with /usr, /etc and /var laid
# over those of BASE. What it wrote to them is in /layers. Only a machine without a BASE sees the binaries of this checkout.
set -e
[ $$ = 1 ] || { echo "boot.sh is started by machine_up" >&2; exit 2; }
n=$1 base=${3-} root=$LAB_RUN/$1
umask 022
hostname "$2"
mount -t tmpfs -o mode=755 root "$root"
cd "$root"
# Whiteouts hide a Wherry that this machine may have, and its ways to the outside.
hidden=(var/lib/wherry{,-machine} etc/{resolv.conf,hosts,ssh,sudoers} etc/apt/{sources.list,sources.list.d,apt.conf.d} var/lib/apt/lists)
[ "$base" ] || hidden+=({usr,usr/local}/{lib,bin}/wherry etc/default/wherry)
for path in "${hidden[@]}"; do
    mkdir -p "layers/${path%/*}"
    [ ! -e "$base/$path" ] && [ ! -L "$base/$path" ] || mknod "layers/$path" c 0 0
done
for dir in usr etc var; do
    mkdir -p $dir {layers,work,sshd}/$dir "$top/build/sshd/$dir"
    cp -a "$top/build/sshd/$dir" sshd # a layer must not lie in another, as it would for a clone in /var or /usr/src
    mount -t overlay -o "lowerdir=$base/$dir:sshd/$dir,upperdir=layers/$dir,workdir=work/$dir" $dir $dir
done
ln -s usr/{bin,sbin,lib,lib64} .
mkdir -p proc sys dev old root run/{sshd,lock} ".$LAB_DATA"
mkdir -m 1777 tmp
mount -t proc proc proc
mount --rbind /sys sys
mount --rbind /dev dev
mount --bind "$LAB_DATA" ".$LAB_DATA"
mount --bind "$LAB_DATA/home/$2" root
[ "$base" ] || for dir in "$top/build" "${WHERRY%/*}"; do
    mkdir -p ".$dir"
    mount --bind -o ro "$dir" ".$dir"
done
pivot_root . old
cd /
umount -l /old

# Overlays cannot be made on an overlay, and this path gives the daemon control groups of its own.
ln -s "$LAB_DATA/$n" /var/lib/wherry
echo "127.0.0.1 localhost $2" >/etc/hosts
: >/etc/resolv.conf
sed -i '/^\(root\|sshd\|ops\):/d' /etc/passwd /etc/shadow
printf '%s\n' root:x:0:0::/root:/bin/sh sshd:x:64001:65534::/run/sshd:/bin/false ops:x:64002:65534::/tmp:/bin/sh >>/etc/passwd
printf '%s:*:::::::\n' root ops >>/etc/shadow
echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers
mkdir -p /etc/ssh /etc/apt/{sources.list.d,apt.conf.d} /var/lib/apt/lists/partial
cat "$LAB_DATA/home/laptop/.ssh/id_ed25519.pub" >/etc/ssh/keys
/usr/sbin/sshd -D -e -f /dev/null -h "$LAB_DATA/host_key" -o AuthorizedKeysFile=/etc/ssh/keys -o PasswordAuthentication=no &
wait
