#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL on two copies keeps every commit through an upgrade, memory pressure, a full volume, a
# shutdown, a frozen volume, and the loss of both nodes.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-incidents
database_begin

started_at() { sql 'select pg_postmaster_start_time()'; }
test_case "the database commits" settles

# --- an upgrade -----------------------------------------------------------------------------------

start_sshd() {
    local n
    ssh-keygen -q -t ed25519 -N '' -f "$LAB_RUN/key"
    printf '%s\n' "IdentityFile $LAB_RUN/key" "UserKnownHostsFile $LAB_RUN/known_hosts" 'StrictHostKeyChecking accept-new' \
        'KexAlgorithms curve25519-sha256' >"$LAB_RUN/ssh_config"
    for n in 1 2; do
        guest "$n" "umask 077; echo '$(<"$LAB_RUN/key")' >/run/key; echo '$(<"$LAB_RUN/key.pub")' >/run/key.pub
            /usr/sbin/sshd -f /dev/null -h /run/key -o AuthorizedKeysFile=/run/key.pub -o StrictModes=no" || return 1
    done
}

# The guests have the same build with symbols, which counts as another one. The witness is left out.
upgrades() {
    local before n
    start_sshd && before=$(started_at) || return 1
    for n in 1 2; do guest "$n" touch /run/paused; done
    prints 'upgraded to' w 3 upgrade --minimal -F "$LAB_RUN/ssh_config" -u root --timeout 5m n1 n2 && settles &&
        [ "$(started_at)" = "$before" ]
}
test_case "'wherry machine upgrade' does not restart the database" upgrades

# --- memory and space -----------------------------------------------------------------------------

in_db() { w 3 exec shop.db sh -c "cd /var/lib/postgresql/data && $1"; }

# Writeback goes through XFS, DRBD, a loop device and ext4, all of which need memory themselves.
writes_without_memory() {
    local n
    for n in 1 2; do
        guest "$n" "mount -t tmpfs -o size=100% ballast /mnt &&
            fallocate -l \$(awk '/MemAvailable/ {print \$2 - 60000}' /proc/meminfo)K /mnt/ballast" || return 1
    done
    # A node that stalls under this may be failed over, which ends the command.
    for _ in 1 2; do await 60 "the writes" in_db 'dd if=/dev/zero of=big bs=1M count=200 && sync big && rm big' || return 1; done
    settles && guest 1 umount /mnt && guest 2 umount /mnt
}
test_case "400 MB are written with 60 MB of memory left on each node" writes_without_memory

fills_up() {
    says 'No space left' in_db 'fallocate -l 250M a; cat /dev/zero >b' &&
        guest "$(primary)" "rm \$DATA/volumes/shop_db/[ab]" && settles
}
test_case "a full volume gives ENOSPC, and the database goes on once there is room" fills_up

# --- a shutdown -----------------------------------------------------------------------------------

stop_for_shutdown() {
    announce_shutdown "$1" && stop_daemon "$1" &&
        lacks drbd guest "$1" 'cat /proc/mounts && ls /sys/block' && guest "$1" timeout 60 sync
}
shuts_down() {
    local old
    old=$(primary)
    stop_for_shutdown "$old" && await 30 "a failover" is_primary $((3 - old)) && commits_go_on &&
        w 3 logs --no-history shop.db 2>/dev/null | tail -n 3 | grep 'database system was shut down' &&
        power_off "$old" && power_on "$old" && settles
}
test_case "at a shutdown, the database stops cleanly and starts on the other node" shuts_down

# --- a frozen volume ------------------------------------------------------------------------------

is_frozen() { guest "$1" "grep ' s-' /proc/drbd"; }
answers() { guest "$1" timeout 20 wherry node ls --stale; }

# Without a majority and a peer, the primary stays frozen. Reading the volume then hangs.
restarts_while_frozen() {
    local p=$1 s=$((3 - $1))
    host_cut 3 && host_cut "$s" && await 30 "a frozen volume" is_frozen "$p" || return 1
    guest "$p" "echo 3 >/proc/sys/vm/drop_caches; timeout 60 wherry volume ls --node n$p" || return 1
    guest "$p" "timeout 10 wherry volume backup --node n$p shop_db /tmp/hangs"
    answers "$p" && guest "$p" "pid=\$(</run/wherry.pid); kill \$pid; while [ -e /proc/\$pid/fd/0 ]; do sleep 0.5; done
        . /etc/default/wherry; setsid wherry node \$WHERRY_NODE_OPTIONS >/dev/console 2>&1 &" &&
        await 60 "the new daemon" answers "$p" && is_frozen "$p"
}
p=$(primary)
guest "$p" touch /run/paused
test_case "a frozen volume does not keep its daemon from answering or restarting" restarts_while_frozen "$p"
host_heal 3
test_case "the database goes on when the majority is back" commits_go_on
host_heal $((3 - p))
test_case "the second copy catches up" settles

# --- both nodes -----------------------------------------------------------------------------------

loses_both() { # loses_both FIRST-TO-RETURN
    local p
    p=$(primary)
    power_off 1 2 && power_on "$1" || return 1
    if [ "$1" = "$p" ]; then
        commits_go_on
    else
        await 120 "a finding" unwell "volume promote shop_db n$1" 3 && is_primary "$p"
    fi && power_on $((3 - $1)) && settles
}
test_case "both nodes lose power, and the primary returns first" loses_both "$(primary)"
test_case "both nodes lose power, and the second copy returns first" loses_both $((3 - $(primary)))
database_end
