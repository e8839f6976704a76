#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# sshd.sh UNPACKED KEYS: the SFTP server of lib.sh, for the user 'backup', in its own mount and PID namespaces.
set -e
[ $$ = 1 ] || { echo "sshd.sh is started by offsite_start" >&2; exit 2; }
mount -t tmpfs -o mode=755 run /run
mkdir /run/sshd
cp -a "$1/usr" /run/usr # a layer must not lie in another
mount -t overlay -o lowerdir=/usr:/run/usr usr /usr
printf '%s\n' 'root:*:0:0::/root:/bin/false' 'sshd:*:64001:65534::/run/sshd:/bin/false' 'backup:*:64003:65534::/:/bin/sh' >/run/passwd
mount --bind /run/passwd /etc/passwd
install -m 644 "$2/ssh_key.pub" /run/keys
# The default key exchange takes most of a login's time.
exec /usr/sbin/sshd -D -e -f /dev/null -h "$2/host_key" -o AuthorizedKeysFile=/run/keys -o PasswordAuthentication=no \
    -o KexAlgorithms=curve25519-sha256 -o LogLevel=ERROR -o 'Subsystem=sftp internal-sftp'
