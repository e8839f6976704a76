#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two copies and what happens around them: a flushed firewall, a slow link, and shutdowns with and without a daemon.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-host
encrypt off # it is too slow under emulation for whole copies
database_begin
test_case "the database commits" settles

rule_returns() { guest 1 nft delete table ip wherry_copies && await 30 "the rule" guest 1 "nft list table ip wherry_copies | grep '17400.*$PREFIX.2 drop'"; }
test_case "the firewall rule of the replication port is restored" rule_returns

is_released() { lacks drbd guest "$1" 'cat /proc/mounts && ls /sys/block && losetup' && guest "$1" "grep sealed \$DATA/volumes/.copies/*/stamp && timeout 60 sync"; }
resume() { guest "$1" rm /usr/bin/systemctl /run/paused; }
p=$(primary) s=$((3 - p))
second_shuts_down() { announce_shutdown "$s" && stop_daemon "$s" && is_released "$s" && commits_go_on; }
test_case "a shutdown detaches the second copy" second_shuts_down

shape() { ip netns exec "$LAB-lan" tc qdisc replace dev "p$s" root tbf rate "$1" burst 32k latency 50ms; }
is_resyncing() { guest "$p" grep SyncSource /proc/drbd; }
left_kib() { guest "$p" "sed -n 's/.* oos://p' /proc/drbd"; }
commits_during_resync() {
    local left commits begin=$SECONDS
    shape "$1" && left=$(left_kib) && commits=$(acknowledged) && sleep 15 && commits_go_on && is_resyncing || return 1
    echo "# $1: $(($(acknowledged) - commits)) commits and $(((left - $(left_kib)) / 1024)) MiB of resync in $((SECONDS - begin)) s" >>"$LAB_RUN/rates"
}
begins_resync() {
    guest "$p" "dd if=/dev/zero of=\$DATA/volumes/shop_db/big bs=1M count=280 conv=fsync && rm \$DATA/volumes/shop_db/big" &&
        shape 10mbit && resume "$s" && await 60 "a resync" is_resyncing
}
test_case "it returns over a slow link" begins_resync
for rate in 10mbit 100mbit; do test_case "the database commits during a resync at $rate" commits_during_resync $rate; done
cat "$LAB_RUN/rates"
ip netns exec "$LAB-lan" tc qdisc del dev "p$s" root
test_case "the second copy catches up" settles

# The guard is started and stopped as systemd would do it (guard.sh).
guard_releases() {
    guest "$p" "setsid wherry release-copies \$DATA \$RUN /\$(ls /sys/fs/cgroup | grep ^wherry) >/dev/console 2>&1 & echo \$! >/run/guard.pid" &&
        stop_daemon "$p" && await 60 "a failover" is_primary "$s" && announce_shutdown "$p" && end_process "$p" /run/guard.pid &&
        is_released "$p" && resume "$p" && settles
}
test_case "a shutdown without a daemon releases a frozen primary" guard_releases
database_end
