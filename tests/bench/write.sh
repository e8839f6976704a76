#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Changes through three members, in a minute: one caller beside the disk's own sync and beside the
# hops and syncs that safety needs (floor_bench.c), and 64 callers. Prints a table; nothing is judged.
here=$(dirname "$0")
. "$here/lib.sh"
. "$top/tests/e2e/lib.sh"
programs=$top/build/release/tests/bench
writes=300 load_seconds=3 warm_up=0.5

rows() {
    cat <<'ROWS'
sync|4 KiB synced to the disk|ms|||
floor_leader|bare hops and syncs, by the leader|ms||sync|the disk's sync
floor_follower|the same by another member|ms||sync|the disk's sync
leader|one change, by the leader|ms|2 x|sync|the disk's sync
follower|the same by another member|ms|2 x|sync|the disk's sync
rate|64 callers|changes/s|20000||
cpu|processor time of all three members a change|us|||
ROWS
}

socket() { echo "$LAB_RUN/$1/wherry.sock"; }

median() { sort -n | sed -n "$((writes / 2))p"; }

members_cpu() { for n in 1 2 3; do cpu_of "$(daemon_pid $n)"; done | awk '{ms += $1} END {print ms}'; }

begin bench-write 3
trap lab_down EXIT
samples_begin write
w 1 deploy --detach -f "$(nowhere)" >/dev/null
for _ in $(seq "$rounds"); do
    roles 1 2 3
    "$programs/probe" sync "$LAB_DATA/sync" $writes | median | sample_each sync
    for role in leader follower; do
        "$programs/floor_bench" "$LAB_DATA" $writes $role | median | sample_each floor_$role
    done
    "$programs/probe" writes "$(socket "$l")" none.where $writes | median | sample_each leader
    "$programs/probe" writes "$(socket "$f")" none.where $writes | median | sample_each follower
    before=$(members_cpu)
    read -r rate _ < <("$programs/load" wherry none.where 64 $load_seconds "$(socket 1)" "$(socket 2)" "$(socket 3)")
    sample rate "$rate"
    sample cpu "$(awk "BEGIN {print ($(members_cpu) - $before) * 1000 / $rate / ($load_seconds + $warm_up)}")"
done
echo
echo "$(nproc) processors, $(uname -sr), load $(cut -d' ' -f1-3 /proc/loadavg), $(date +%F)"
echo
table
