#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Many sleeping sites on three small nodes, each a stack of its own behind the ingress: random visits, a crowd that
# wakes all sites at once, and what the daemons cost while all sleep.
#
#   sudo tests/bench/sleep_density.sh
#
#   SITES=300 APPS="express django"   the sites take turns among the apps; busybox is a third one, which costs no CPU
#   NODE_MIB=2048                     each node's memory cgroup, which holds its daemon, HAProxy, shims and tasks
#   RESERVE=96m AFTER=5               each site's memory reservation, and the idle seconds until it sleeps
#   RATE=5 VISIT_SECONDS=120          visits a second to all sites together, and for how long
#   BENCH_SECONDS=120                 how long CPU time is watched
#   SWAP_MIB=8192                     for each node; the three share one file. SWAP=off uses the machine's swap
# shellcheck disable=SC2317
# shellcheck source=tests/bench/sleep_lib.sh
. "$(dirname "$0")/sleep_lib.sh"
read -ra apps <<<"${APPS:-express django}"
sites=${SITES:-300} after=${AFTER:-5} node_mib=${NODE_MIB:-2048} swap_mib=${SWAP_MIB:-8192}
seconds=${BENCH_SECONDS:-120}
read -ra built <<<"${apps[*]/busybox/}"

bench_begin sleep-density "${built[@]}"
nodes=("$PREFIX".{1,2,3})
for n in 1 2 3; do host_limit $n $((node_mib << 20)) $((swap_mib << 20)) || exit 1; done
host_up 1 --swap "${SWAP:-$((3 * swap_mib))m}" && host_up 2 && host_up 3 || exit 1
for n in 1 2 3; do host_limit_daemon $n || exit 1; done
cluster_form 1 2 3 || exit 1
for n in 1 2 3; do
    wait_for 30 "swap" has_swap $n || fail "$(w 1 status)"
    load busybox $n
    for app in "${built[@]}"; do w $n image load "$app_images/$app.tar" >/dev/null || exit 1; done
done

# watch_cpu KEY: each daemon's CPU time a minute, once it has come to rest
watch_cpu() {
    local pids before
    mapfile -t pids < <(for n in 1 2 3; do daemon_pid $n; done)
    sleep $((seconds < 45 ? seconds : 45))
    before=$(client cpu "${pids[@]}")
    sleep "$seconds"
    paste <(echo "$before") <(client cpu "${pids[@]}") | awk -v key="$1" -v s="$seconds" '{print key NR, ($2 - $1) * 60 / s}' >>"$samples"
}

deploy_site() {
    local app=${apps[$1 % ${#apps[@]}]} program
    program="image: apps/$app:1"
    [ "$app" != busybox ] || program='image: demo/busybox:1
    command: [sh, -c, "echo visit >/tmp/index.html; exec httpd -f -p 8000 -h /tmp"]'
    w $(($1 % 3 + 1)) deploy -f "$(compose "site$1" <<YAML
name: site$1
services:
  web:
    $program
    deploy: {resources: {reservations: {memory: ${RESERVE:-96m}}}}
    x-wherry: {sleep: ${after}s, ingress: {host: site$1.test, port: 8000}}
YAML
    )" >"$LAB_RUN/deploy$1.out" 2>&1 || fail "site$1: $(<"$LAB_RUN/deploy$1.out")"
}

deploy_all() {
    local lane i pids=()
    for lane in 1 2 3; do
        for i in $(seq $lane 3 "$sites"); do deploy_site "$i"; done &
        pids+=($!)
    done
    for i in "${pids[@]}"; do wait "$i" || exit 1; done
}

all_asleep() { [ $(($(frozen_tasks 1) + $(frozen_tasks 2) + $(frozen_tasks 3))) = "$sites" ] || { sleep 1; false; }; }
until_asleep() { wait_for $((after + 120)) "all sites to sleep" all_asleep && until_still 1 && until_still 2 && until_still 3; }

# take KEY: sample the client's lines. Those of sites that had rested long enough to sleep also count
# for their app, as a site's first visit or a later one.
take() {
    awk -v key="$1" -v rest=$((after + 2)) -v apps=${#apps[@]} '$1 == "failed" {failed++; next}
        {print key, $1} $2 > rest {print key "_asleep", $1; print key ($2 > 1e5 ? "_first" : "_later") substr($3, 5) % apps, $1}
        END {print key "_failed", failed + 0}' >>"$samples"
    sample "$1_p99" "$(percentile "$1" 99)"
}

oom_kills() {
    local n file=memory.oom_control
    ! cgroup_is_v2 || file=memory.events.local
    for n in 1 2 3; do find "$(host_memory_dir $n)" -name $file -exec cat {} +; done | awk '$1 == "oom_kill" {n += $2} END {print n + 0}'
}

say "idle daemons"
watch_cpu idle
say "deploying $sites sites"
begun=$(now)
deploy_all
sample deploy $(($(since_ms "$begun") / 1000))
until_asleep || exit 1
say "all asleep"
watch_cpu asleep
for n in 1 2 3; do
    sample tasks_mib $(($(memory_in "$(host_memory_dir $n)/container") / 1024))
    sample node_mib $(($(memory_in "$(host_memory_dir $n)") / 1024))
    sample daemon_kib "$(memory_of "$(daemon_pid $n)" Rss)"
done
say "random visits"
client visit "$sites" "${RATE:-5}" "${VISIT_SECONDS:-120}" "${nodes[@]}" | take visit
until_asleep || exit 1
say "a crowd"
client crowd "$sites" "${nodes[@]}" | take crowd
sample oom_kills "$(oom_kills)"
sample restarts "$(w 1 ps --json | jq '[.[].run - 1] | add')"
sample nodes_down "$(w 1 events --json | grep -c '"is down"')"
w 1 node ls

rows() {
    cat <<ROWS
visit|a random visit to $sites sites|ms|||
visit_asleep|those that found the site asleep|ms|||
$(for i in "${!apps[@]}"; do
        echo "visit_first$i|${apps[i]}, the first visit to a site|ms|||"
        echo "visit_later$i|${apps[i]}, a later one|ms|||"
    done)
visit_p99|a random visit, p99|ms|< 500 ms||
visit_failed|failed visits|requests|0||
crowd|all sites at once|ms|||
crowd_p99|the same, p99|ms|||
crowd_failed|failed in the crowd|requests|0||
oom_kills|killed for lack of memory|processes|0||
restarts|restarted|tasks|0||
nodes_down|a node was marked down|times|0||
asleep1|CPU time of n1's daemon a minute, all asleep|ms|< 2 x|idle1|without sites
asleep2|the same, n2|ms|< 2 x|idle2|without sites
asleep3|the same, n3|ms|< 2 x|idle3|without sites
tasks_mib|memory of a node's tasks, all asleep|MiB|||
node_mib|of the whole node, with its page cache|MiB|< $node_mib||
daemon_kib|resident, its daemon|KiB|||
deploy|deploying all, three at a time|s|||
ROWS
}
# shellcheck disable=SC2119
table
