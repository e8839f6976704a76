#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Private memory that a daemon takes for each service, running task and other member, once it has
# given back what was busy. Prints a table; nothing is judged.
#
#   memory.sh        BENCH_COUNT=1000 services and as many containers; BENCH_MEMBERS=20
#
# A cluster cannot have a thousand members. What so many would take of the state: memory_bench.c.
here=$(dirname "$0")
. "$here/lib.sh"
. "$top/tests/e2e/lib.sh"
count=${BENCH_COUNT:-1000}
members=${BENCH_MEMBERS:-20}

rows() {
    cat <<ROWS
alone|a member alone|KiB|||
service|each of $count services|KiB|||
task|each of $count tasks that run on it|KiB|||
member|each of $members members, on the leader|KiB|||
ROWS
}

# Memory is given back after two looks at a state that stood still, ten seconds apart.
private() {
    sleep 25
    memory_of "$(daemon_pid 1)" Anonymous
}

grown() { # grown KEY N: by each of N, since the last time
    local kib
    kib=$(private)
    sample "$1" "$(awk "BEGIN {print ($kib - $before) / $2}")"
    before=$kib
}

services() { # services REPLICAS
    {
        echo 'services:'
        for i in $(seq "$count"); do
            echo "  s$i: {image: \"demo/busybox:1\", command: [sleep, \"100000\"], deploy: {replicas: $1}}"
        done
    } | compose many
}

all_run() { sleep 2 && running_is 1 many "$count"; }

begin bench-memory 1
trap lab_down EXIT
samples_begin memory
before=$(private)
sample alone "$before"
say "$members members"
token=$(w 1 token -q)
for n in $(seq 2 "$members"); do host_up "$n" && w "$n" join "$PREFIX.1" --token "$token" >/dev/null || exit 1; done
grown member $((members - 1))
lab_down

begin bench-memory 1
trap lab_down EXIT
load busybox 1
before=$(private)
say "$count services"
w 1 deploy --detach -f "$(services 0)" >/dev/null || exit 1
grown service "$count"
say "$count tasks"
w 1 deploy --detach -f "$(services 1)" >/dev/null && wait_for 300 "tasks" all_run || exit 1
grown task "$count"
echo
echo "$(nproc) processors, $(uname -sr), $(date +%F)"
echo
table
