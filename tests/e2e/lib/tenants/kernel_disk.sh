#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Disk quotas that the kernel enforces: n1 on ext4, n2 on XFS. Runs in the guest of tests/vm/tenants_disk.sh.
# shellcheck disable=SC2016 # scripts that run in containers
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/e2e/lib/tenants/disk.sh
. "$top/tests/e2e/lib/tenants/disk.sh"

begin kernel-disk 0
mkdir "$LAB_DATA/2"
truncate -s 600M "$LAB_DATA/xfs" && mkfs.xfs -q "$LAB_DATA/xfs" && mount -t xfs -o loop,pquota "$LAB_DATA/xfs" "$LAB_DATA/2" || exit 1
host_up 1
host_up 2
cluster_form 1 2 || exit 1
load busybox 1 2 2>/dev/null

refused() { says 'quota exceeded|No space left' write "$@"; }
is_full() { usage_is "$1" ".disk_bytes > ($2 - 1) * $MIB and .disk_bytes < ($2 + 1) * $MIB"; }

# chattr_in STACK ARGUMENT...: the guest's chattr, which busybox lacks.
chattr_in() {
    local loader=/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 to=$LAB_DATA/$n/volumes/$1_data/tools
    # shellcheck disable=SC2046
    [ -d "$to" ] || { mkdir "$to" && cp -L /usr/bin/chattr /lib64/"${loader##*/}" /lib/x86_64-linux-gnu/lib{c,e2p,com_err}.so.* "$to"; }
    inside "$1" "/data/tools/${loader##*/} --library-path /data/tools /data/tools/chattr ${*:2}"
}

for n in 1 2; do
    s=shop$n fs=$([ $n = 1 ] && echo ext4 || echo XFS)
    test_case "$fs: a stack with data gets a quota" eval 'tenant $s $n && write $s /data/old 4 &&
        w 1 quota set $s disk=20m 2>&1 | not grep prjquota'
    test_case "$fs: status says that its data is not in the kernel's quota yet" wait_for 30 "it" finding disk_quota_watched n$n outside
    test_case "$fs: it is after a stop and a start" eval 'w 1 stop $s && w 1 start $s && wait_for 30 "it" no_finding disk_quota_watched && uses_mib $s 4'
    test_case "$fs: the tenant cannot leave its project" eval 'says "not permitted" chattr_in $s -p 0 /data/old &&
        says "not permitted" chattr_in $s -P /data && inside $s "rm -r /data/tools"'
    test_case "$fs: the volume and the writable layer share the limit" eval 'write $s /layer 8 && refused $s /data/big 100 &&
        wait_for 30 "the next measurement" is_full $s 20'
    test_case "$fs: status says so, and the task runs on" eval 'wait_for 30 "it" finding disk_quota $s && never_restarted $s'
    test_case "$fs: deleting files makes room" eval 'inside $s "rm /data/big /layer" && write $s /data/new 10 && wait_for 30 "it" no_finding disk_quota'
    test_case "$fs: a lower quota deletes nothing, and a new task starts" eval 'w 1 quota set $s disk=5m && wait_for 30 "it" refused $s /data/x 1 &&
        w 1 restart $s && uses_mib $s 14 && refused $s /data/x 1'
    test_case "$fs: removing the quota lifts the limit" eval 'w 1 quota rm $s && wait_for 30 "it" write $s /data/x 30 && inside $s "rm /data/x"'
done

w 1 token create -q --role deployer --stack shop1 --stack shop2 alice >/dev/null
test_case "each node may use what the other leaves" eval 'w 1 quota set --token alice disk=40m &&
    wait_for 30 "the reports" eval "w 1 quota ls | grep \"28.* / 40 MiB\"" && wait_for 30 "the limit" refused shop1 /data/x 20 &&
    wait_for 30 "it" finding disk_quota shop2 && wait_for 30 "the limit" refused shop2 /data/x 2 && inside shop1 "rm /data/x" &&
    wait_for 30 "room" write shop2 /data/x 8'
host_kill 2
host_boot 2
test_case "the limit and the data survive a reboot" eval 'wait_for 60 "the task" inside shop2 "test -s /data/old" && refused shop2 /data/y 100'
test_case "the number of files is limited" eval 'w 1 quota set many disk=100m && tenant many 1 &&
    says "quota exceeded" inside many "cd /data; seq 11000 | xargs touch"'
host_down 2 2>/dev/null
umount -l "$LAB_DATA/2"
finish
