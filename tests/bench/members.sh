#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# How the cost of a cluster grows with its nodes: joining, resting, running a task on each node, and losing a tenth of them.
# All daemons share this machine's processors, so times grow with the work of all nodes together. Prints a table.
#
#   members.sh        BENCH_MEMBERS=20, watched for BENCH_SECONDS
# shellcheck disable=SC2046,SC2317
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/lib.sh
. "$top/tests/e2e/lib.sh"
members=${BENCH_MEMBERS:-20}
lost=$((members / 10))

rows() {
    cat <<ROWS
formed|$members nodes have joined, one after the other|ms|||
last_join|the last of them|ms||first_join|the second node
rss|resident, each|KiB|< 15 MB||
anon|of its own, each|KiB|||
pss|proportional (PSS), each|KiB|||
rest_written|written by all of them a minute, at rest|B|0||
rest_cpu|processor time of all of them a minute, at rest|ms|||
leader_cpu|the same of the leader|ms|||
leader_bytes|traffic of the leader, at rest|B/s|||
node_bytes|traffic of each other node, at rest|B/s|||
deploy|$members tasks are deployed, until all run|ms|||
deploy_cpu|the leader's processor time for that|ms|||
deploy_all_cpu|that of all daemons|ms|||
recover|$lost nodes are lost, until their tasks run again|ms|||
recover_cpu|the leader's processor time for that|ms|||
wrongly_down|other nodes that were marked down, ever|times|0||
ROWS
}

pids() { for n in $(seq "$members"); do daemon_pid "$n"; done; }
traffic() { for n in $(seq "$members"); do awk '$1 == "eth0:" {printf "%d\n", $2 + $10}' "/proc/$(daemon_pid "$n")/net/dev"; done; }
all_run() { # all_run LAST-NODE: on the nodes up to that one
    w 1 ps app --json | jq -e --argjson last "$1" --argjson n "$members" \
        'map(select(.state == "running" and .desired == "run" and (.node[1:] | tonumber) <= $last)) | length == $n'
}
join() { # join N KEY
    local start
    start=$(now)
    w "$1" join "$PREFIX.1" --token "$token" >/dev/null || exit 1
    [ -z "$2" ] || sample "$2" "$(since_ms "$start")"
}

# All namespaces share one table of neighbours, in which each node has two entries for each other one.
limits=(net.ipv4.neigh.default.gc_thresh{2,3})
mapfile -t old_limits < <(sysctl "${limits[@]}" | tr -d ' ')
begin bench-members 0
trap 'lab_down; sysctl -qw "${old_limits[@]}"' EXIT
[ "${old_limits[0]#*=}" -ge $((4 * members * members)) ] || sysctl -qw "${limits[@]/%/=$((4 * members * members))}"
samples_begin members
for n in $(seq "$members"); do host_up "$n"; done
say "$members daemons run"
w 1 init --encrypt "${LAB_ENCRYPT:-off}" >/dev/null && token=$(w 1 token -q) || exit 1
start=$(now)
join 2 first_join
for n in $(seq 3 $((members - 1))); do join "$n" ""; done
join "$members" last_join
wait_for 120 "all nodes up" members_up 1 "$members" || exit 1
sample formed "$(since_ms "$start")"

say "they are a cluster; watched for $seconds s"
sleep 25
head=$(leader 1) bytes=$(traffic)
watch_idle leader "$(daemon_pid "$head")" &
watch_idle rest $(pids)
wait $!
paste <(echo "$bytes") <(traffic) | awk -v s="$seconds" -v head="$head" '{print NR == head ? "leader_bytes" : "node_bytes", ($2 - $1) / s}' >>"$samples"
for p in $(pids); do
    sample rss "$(memory_of "$p" Rss)"
    sample pss "$(memory_of "$p" Pss)"
    sample anon "$(memory_of "$p" Anonymous)"
done

say "a task on each node"
for n in $(seq "$members"); do load busybox "$n" >/dev/null; done
file=$(compose app <<<"services: {web: {image: 'demo/busybox:1', command: [sleep, '100000'], deploy: {replicas: $members}}}")
cpu=$(cpu_sum "$(daemon_pid "$head")") all_cpu=$(cpu_sum $(pids)) start=$(now)
w 1 deploy -d -f "$file" app >/dev/null && wait_for 300 "the tasks" all_run "$members" || exit 1
sample deploy "$(since_ms "$start")"
sleep 10
sample deploy_cpu $(($(cpu_sum "$(daemon_pid "$head")") - cpu))
sample deploy_all_cpu $(($(cpu_sum $(pids)) - all_cpu))

say "$lost nodes are lost"
left=$((members - lost)) cpu=$(cpu_sum "$(daemon_pid "$head")") start=$(now)
for n in $(seq $((left + 1)) "$members"); do host_cut "$n" && kill -KILL "$(daemon_pid "$n")"; done
wait_for 300 "the tasks" all_run $left || exit 1
sample recover "$(since_ms "$start")"
sample recover_cpu $(($(cpu_sum "$(daemon_pid "$head")") - cpu))
sample wrongly_down "$(cat "$LAB_RUN"/*.log | awk -v left=$left '/leader: node n[0-9]+ is down/ {n += substr($5, 2) + 0 <= left} END {print n + 0}')"
echo
echo "$(nproc) processors, $(uname -sr), load $(cut -d' ' -f1-3 /proc/loadavg), $(date +%F)"
echo
# shellcheck disable=SC2119
table
