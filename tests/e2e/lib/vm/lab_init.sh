#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The first process of the guest of run_in_guest (tests/vm/lib.sh).
export PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root IN_GUEST=1 WHERRY_WIREGUARD=kernel
ln -s /proc/self/fd /dev/fd
ln -s /proc/self/fd/0 /dev/stdin
ln -s /proc/self/fd/1 /dev/stdout
ln -s /proc/self/fd/2 /dev/stderr
mount --make-rshared /
mount --bind /data /var/lib
mkdir /run/netns
ip link set lo up
cd /wherry || exit
bash /data/command || echo "FAIL vm: the command exited with status $?"
echo READY
sleep 60
