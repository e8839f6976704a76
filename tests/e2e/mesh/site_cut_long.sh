#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A site of two nodes behind a weak link is cut off. It keeps serving, and returns without a flood,
# also when the link flaps.
# shellcheck disable=SC2016 # conditions for eval
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/network/weak_link.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
begin site-cut 5
load web 1 2 3 4 5
load busybox 1 2 3 4 5
favour 1 2 3 4 5
for n in 1 2 3; do w 1 node label "n$n" site=main >/dev/null; done
for n in 4 5; do w 1 node label "n$n" site=edge >/dev/null; done
host_net 9 # a client at the edge
weak_link edge 4 5 9 || exit 1

file=$(compose app <<'YAML'
name: app
services:
  near:
    image: demo/web:1
    stop_grace_period: 0s
    ports: ["8080:80"]
    deploy: {replicas: 5}
    x-wherry: {prefer: site, ingress: "near.test:80"}
  any:
    image: demo/web:1
    stop_grace_period: 0s
    ports: ["8081:80"]
    deploy: {replicas: 5}
    x-wherry: {ingress: "any.test:80"}
  pinned:
    image: demo/busybox:1
    command: [sleep, "100000"]
    stop_grace_period: 0s
    deploy: {replicas: 2, placement: {constraints: [node.labels.site == edge]}}
YAML
)
test_case "deploy" w 1 deploy -f "$file"
weak_link_set edge delay=150 loss=2 rate=10000

is_far() { grep "round trip to n$2 .*longer timeouts" "$LAB_RUN/$1.log"; }
all_far() {
    local n
    for n in 1 2 3; do is_far "$n" 4 && is_far "$n" 5 || return 1; done
}
main_leads() { [ "$(leader 1)" -le 3 ]; }
# at_edge SERVICE: its tasks that are to run there
at_edge() {
    w 1 ps "app.$1" --json | jq -c '[.[] | select(.desired == "run" and (.node == "n4" or .node == "n5")) | .id] | sort'
}
placed() { w 1 ps app --json | jq -c '[.[] | select(.desired == "run" and .id != 0) | .id] | sort'; }
edge_is() { [ "$(w 1 node ls --json | jq -r '[.[] | select(.name > "n3") | .status] | unique | join(" ")')" = "$1" ]; }
sleeper() { # the process of n4's task of 'pinned'
    local pid
    sort -un /sys/fs/cgroup/*/"$(host_cgroup 4)"/container/*/cgroup.procs | while read -r pid; do
        [ "$(tr '\0' ' ' <"/proc/$pid/cmdline")" != "sleep 100000 " ] || echo "$pid"
    done | grep .
}
inside() { nsenter --net="/proc/$(sleeper)/ns/net" "$@"; }
ten() { for _ in $(seq 10); do "$@" || return 1; done; }
get() { in_host 9 curl -fsSkL -m 2 --noproxy '*' -o /dev/null "$@"; }
by_name() {
    local address
    address=$(inside busybox nslookup -type=a "$1" 169.254.1.1 | awk '/^Address/ && !/169.254.1.1/ {print $2; exit}')
    inside curl -fsS -m 2 --noproxy '*' -o /dev/null "http://$address/"
}
serves() { # serves SERVICE PORT
    ten get "http://$PREFIX.4:$2/" && ten get --connect-to "::$PREFIX.5:" "http://$1.test/" &&
        ten by_name "$1" && ten by_name "tasks.$1"
}
restarts() {
    local old
    old=$(sleeper) && kill -KILL "$old" || return 1
    wait_for 20 "a new process" eval '[ "$(sleeper)" ] && [ "$(sleeper)" != "$old" ]'
}
crossed() { echo $(($(weak_link_bytes edge in) + $(weak_link_bytes edge out))); }
elections() { cat "$LAB_RUN"/[1-5].log | grep -c 'this node is the leader'; }

test_case "the edge is far" wait_for 60 "longer timeouts" all_far
test_case "the main site leads" wait_for 60 "a leader there" main_leads
near=$(at_edge near) pinned=$(at_edge pinned) terms=$(elections)
test_case "every service has two tasks at the edge" \
    [ "$(printf '%s\n' "$near" "$pinned" "$(at_edge any)" | jq length | sort -u)" = 2 ]

weak_link_cut edge
test_case "the cluster marks the edge down" wait_for 30 "down" edge_is down
test_case "the edge serves by published ports, ingress, service addresses and names" wait_for 20 "service" serves any 8081
test_case "also a service that prefers its site" serves near 8080
test_case "a crashed container restarts there" restarts
moved_away() { [ "$(at_edge any)" = '[]' ] && running_is 1 app.any 5; }
test_case "an ordinary service is brought back to its size" wait_for 30 "replacements" moved_away
kept() { [ "$(at_edge near) $(at_edge pinned)" = "$near $pinned" ]; }
test_case "tasks that belong to the edge are not replaced" kept
test_case "the edge still serves" serves any 8081
change() { for i in $(seq 100); do w 1 dns add "r$i.test" TXT "$(head -c 100 /dev/urandom | xxd -p -c 100)" || return 1; done; }
test_case "the state changes meanwhile" change

tasks_before=$(placed) bytes=$(crossed)
weak_link_heal edge
test_case "the edge returns" wait_for 60 "up" edge_is up
test_case "and catches up" caught_up 4 5
bytes=$(($(crossed) - bytes))
echo "     $bytes bytes crossed the link"
test_case "with less than a megabyte" [ "$bytes" -lt 1000000 ]
test_case "its tasks run on" kept
test_case "and serve" serves near 8080

for round in 1 2; do
    sleep 15 # rebalancing on a LAN begins after ten seconds
    weak_link_cut edge
    test_case "flap $round: down" wait_for 30 "down" edge_is down
    test_case "flap $round: the edge serves" wait_for 20 "service" serves near 8080
    weak_link_heal edge
    test_case "flap $round: up" wait_for 60 "up" edge_is up
done
test_case "no task has moved since the first return" diff <(echo "$tasks_before") <(placed)
test_case "there was no election" [ "$(elections)" = "$terms" ]
finish
