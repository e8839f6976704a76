#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A lost leader is replaced although syncs are slow, and the status names the disks. SYNC_MS sets the delay.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/slow_disk.sh"

begin slowdisk 0
slow_disk_prepare || exit 1
for n in 1 2 3; do host_up $n; done
cluster_form 1 2 3 || exit 1
wait_for 30 "three voters" survives_a_loss || exit 1
favour 1 2 3
lost=$(leader 1)
a=$((lost % 3 + 1)) b=$(((lost + 1) % 3 + 1))

write() { echo x | w "$1" secret create "s$EPOCHREALTIME" - >/dev/null; }
is_replaced() {
    w "$a" status >>"$LAB_RUN/statuses" 2>&1
    prints "^[$a$b]\$" leader_now "$a"
}
slow_nodes() { w "$a" status --json | jq -r '.[0].findings[] | select(.reason == "disk_slow") | .about'; }
blames_after_write() { sleep 0.5 && write "$a" && outputs "$1" slow_nodes; }

# By default, a vote blocks a node for longer than the status waits for it.
slow_disk "${SYNC_MS:-700}" 1 2 3
host_kill "$lost"
test_case "a new leader is elected" wait_for 30 "a new leader" is_replaced
test_case "the status meanwhile blames a disk, and does not advise a recovery" \
    has_but_lacks 'disk is slow' 'cluster recover' cat "$LAB_RUN/statuses"
test_case "the cluster accepts a change" soon write $b
slow_disk 0 $a
test_case "the status names only the disk that is still slow" soon blames_after_write "n$b"
slow_disk 0 $b
test_case "and none once that has recovered" soon blames_after_write ""
test_case "only the lost node was counted as down" \
    soon has_but_lacks "node n$lost is down" "node n[$a$b] is down" cat "$LAB_RUN/$a.log" "$LAB_RUN/$b.log"
finish
