#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What deploys and commands need of a real kernel. Their order and timing are in tests/sim/staged.
. "$(dirname "$0")/../lib.sh"
begin service-kernel 3
load busybox 1 2 3
w 1 cluster set rebalance=off >/dev/null

app() { # app [MORE-OF-THE-SERVICE]
    compose app <<YAML
name: app
services:
  web:
    image: demo/busybox:1
    command: ["sh", "-c", "trap 'echo hup' HUP; trap 'exit 0' TERM; touch /trapped; while :; do sleep 0.1; done"]
    deploy: {replicas: 5, update_config: {monitor: 1s}}
    ${1:-}
YAML
}
test_case "a service is deployed" w 1 deploy -f "$(app)"

# --- limits ---------------------------------------------------------------------------------------
ids() { tasks 1 app.web | jq -c 'map(select(.desired == "run").id) | sort'; }
has_limit() { # has_limit N
    local d
    for d in $(host_cgroup_dirs "$1"); do
        case $d in */container/t*) [ "$(cat "$d/pids.max" 2>/dev/null)" = 77 ] && return 0 ;; esac
    done
    return 1
}
before=$(ids)
test_case "a new limit is deployed" w 1 deploy -f "$(app 'pids_limit: 77')"
test_case "it replaces no task" [ "$(ids)" = "$before" ]
test_case "it holds in the running containers" wait_for 10 "the limit" eval 'has_limit 1 && has_limit 2 && has_limit 3'

# --- signals --------------------------------------------------------------------------------------
for slot in 1 2 3 4 5; do wait_for 20 "its trap" w 1 exec "app.web.$slot" test -e /trapped; done
test_case "a signal is sent to all tasks of a service" w 2 kill -s HUP app.web
hups() { [ "$(w 1 logs app.web | grep -c hup)" = 5 ]; }
test_case "each of them gets it" wait_for 20 "five" hups

# --- a kernel without DRBD, which every simulated node has ----------------------------------------
with_copies() { compose two <<<"{services: {a: {image: 'demo/busybox:1', volumes: ['v:/v']}}, volumes: {v: {x-wherry: {copies: $1}}}}"; }
if w 1 check-host | grep -q 'can only have one copy'; then
    test_case "without DRBD a plan does not advise two copies" \
        grep -E '^To change that: .* once two nodes have DRBD \(n1, n2, n3: ' <(w 1 plan -f "$(with_copies 1)")
    test_case "without DRBD a deploy says what the nodes lack" says 'two nodes with DRBD; n1, n2, n3: ' w 2 deploy -f "$(with_copies 2)"
    test_case "the refused deploy has created nothing" lacks two_v w 1 volume ls
fi
finish
