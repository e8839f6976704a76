#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the usage history costs a node with 100 services, each with a site that gets requests, beside the same node with
# the history off. The daemon's wall clock is set so that a day ends, and in a second run an hour. Writes are those of
# the block device below its ext4. Prints a table; nothing is judged.
# shellcheck source=tests/fault/lib.sh
. "$(dirname "$0")/../fault/lib.sh"
services=${BENCH_SERVICES:-100}
faketime=$(find /usr/lib -name libfaketime.so.1 | head -1)
begin_disks usagebench 1 600
load busybox 1
w 1 deploy -f "$(
    {
        echo "services:"
        for i in $(seq "$services"); do
            echo "  web$i: {image: 'demo/busybox:1', command: [httpd, -f, -p, '80'], x-wherry: {ingress: 'http://site$i.test:80'}}"
        done
    } | compose sites
)" >/dev/null || exit 1

written_kib() { sync -f "$LAB_DATA/1" && awk '{printf "%d", $7 / 2}' "/sys/block/$(basename "$(findmnt -no SOURCE "$LAB_DATA/1")")/stat"; }
cpu_ms() { awk -v hz="$(getconf CLK_TCK)" '{printf "%d", ($14 + $15) * 1000 / hz}' "/proc/$(daemon_pid 1)/stat"; }
visit_all() { for i in $(seq "$services"); do in_host 1 curl -s -o /dev/null -H "Host: site$i.test" "$PREFIX.1"; done; }
sleep_until() { while ((SECONDS < $1)); do sleep 1; done; }

# fill_archive DAYS: as after a month, when each new file pushes an old one out. Only the names of the copies matter.
fill_archive() {
    local dir=$LAB_DATA/1/usage today=$(($(date +%s) / 86400 + $1))
    for i in $(seq 2 49); do cp "$dir/hour-$((today * 24 - 1))" "$dir/hour-$((today * 24 - i))" || exit 1; done
    for i in $(seq 2 30); do cp "$dir/day-$((today - 1))" "$dir/day-$((today - i))" || exit 1; done
}

# row SETTING DAYS HOUR: the daemon starts 100 s before that hour (UTC), so many days from now.
row() {
    local offset began before cpu
    w 1 cluster set usage_history="$1" >/dev/null && daemon_stop 1 || exit 1
    offset=$(($(date +%s) / 86400 * 86400 + $2 * 86400 + $3 * 3600 - 100 - $(date +%s))) began=$SECONDS
    LD_PRELOAD=$faketime FAKETIME=+$offset DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 daemon_start 1
    sleep_until $((began + 20)) && visit_all && sleep_until $((began + 80))
    before=$(written_kib) cpu=$(cpu_ms)
    sleep_until $((began + 110)) && visit_all && sleep_until $((began + 200))
    echo "| $1 | $3:00 | $(awk '/^RssAnon/ {print $2}' "/proc/$(daemon_pid 1)/status") | $(($(written_kib) - before)) | $((($(cpu_ms) - cpu) / 2)) |"
}
echo "| history | two minutes around | anonymous memory in KiB | KiB written | ms of CPU a minute |"
echo "| --- | --- | --: | --: | --: |"
row off 1 12
row on 2 0
fill_archive 2
row on 2 14
disks_finish
