#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An autoscaled service meets its max, a quota, an update, Docker's API, a node that does not
# answer, a stop, and the loss of the leader.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/autoscale/lib.sh
. "$top/tests/e2e/lib/autoscale/lib.sh"
begin autoscale-faults 3
load nginx 1 2 3

deploy() { w "$via" deploy -f "$(site shop "requests: 3, up-delay: 2s, $1")"; } # deploy MORE-KEYS
is_well() { w "$via" status; }
has_reason() { w "$via" why --json | jq -e "any(.reason == \"$1\")"; }
call() { in_host 1 curl -fsS --noproxy '*' -H "Authorization: Bearer $1" -d '{}' "http://127.0.0.1:7480/v1/$2"; } # call TOKEN METHOD
metrics() { in_host 1 curl -sS --noproxy '*' http://127.0.0.1:7480/metrics; }

test_case "the site is deployed" deploy "max: 2, down-delay: 1h"
load_start 20 shop 1 2 3
test_case "status says that it is stuck at max" eventually unwell "needs more tasks than autoscale.max allows: 2 tasks at .* but max is 2" 2
test_case "and so do its events" shows "needs more tasks" w 3 events
test_case "a rollout still finishes" w 1 restart shop.web
test_case "the metrics have its range" shows '^wherry_autoscale_max_replicas\{stack="shop",service="web"\} 2' metrics

loads_for() { # loads_for STACK COUNT: a follower shows so many services to a viewer of STACK
    "$WHERRY" -H "$PREFIX.$(follower 1 2 3)" --token "$(w 1 token create -q --role viewer --stack "$1")" why --json |
        jq -e "map(select(.state == \"load\")) | length == $2"
}
foreign_load() { call "$(w 1 token create -q --role viewer --stack other)" service.load | jq -e '.items == []'; }
test_case "a viewer of the stack sees its load" eventually loads_for shop 1
test_case "a viewer of another stack does not" foreign_load

test_case "it gets a quota" w 1 quota set shop tasks=4 memory=1g cpus=2
test_case "and a higher max" deploy "max: 6, down-delay: 1h, cpu: 70"
test_case "it grows up to the quota" eventually has_count shop 4 4
test_case "why says so" why_says shop "scaled from . to 4 tasks .* the quota allows only 4"
test_case "and so does status" eventually has_reason autoscale_at_quota
test_case "CPU use is read inside the quota's cgroup too" eventually why_says shop "load .* CPU .*\(target 3\); [0-9]+ are needed"
w 1 quota rm shop >/dev/null
test_case "without the quota it grows on" eventually has_count shop 6 6
rate 2
test_case "all is well when the load has fallen" eventually is_well

version=v2
test_case "an update keeps the count" shows "6/6" deploy "max: 6, down-delay: 1h"
test_case "so does a rollback" shows "6/6" w 1 rollback shop.web
test_case "and a restart" shows "6/6" w 1 restart shop.web
load_stop

docker_scale() { # sets the replicas as `docker service scale` does
    local api=(curl -sS --unix-socket "$LAB_RUN/1/docker.sock") service
    service=$("${api[@]}" http://docker/services/shop_web)
    "${api[@]}" -H "Content-Type: application/json" -d "$(jq '.Spec | .Mode.Replicated.Replicas = 2' <<<"$service")" \
        "http://docker/services/shop_web/update?version=$(jq .Version.Index <<<"$service")"
}
test_case "Docker's API warns that it keeps the count" shows "autoscaled and keeps its 6 replicas" docker_scale
test_case "which it does" eventually has_count shop 6 6
test_case "and it stays autoscaled" shows "autoscale 1-6" w 1 ls
w 1 stop shop.web >/dev/null
test_case "a stopped service starts with its count" shows "6/6" w 1 start shop.web

# A frozen HAProxy leaves its node up, but without counters.
frozen=$(follower 1 2 3)
pid=$(proxy_pid "$frozen")
kill -STOP "$pid"
w 1 deploy -d -f "$(site shop "requests: 3, up-delay: 2s, max: 6, down-delay: 2s")" >/dev/null
test_case "status says that the load cannot be measured" eventually unwell "cannot be measured: n$frozen " 1
test_case "the idle service has kept its tasks" has_count shop 6 6
kill -CONT "$pid"
test_case "it scales down once the node answers" eventually has_count shop 1 1
test_case "and all is well" eventually is_well

restarted=$(leader 1)
test_case "the leader's daemon stops while it samples" daemon_stop "$restarted"
daemon_start "$restarted"
test_case "all is well when it is back" eventually is_well

lost=$(leader 1)
via=$(follower 1 1 2 3)
host_kill "$lost"
wait_for 60 "a new leader" w "$via" node ls >/dev/null
eventually has_count shop 1 1
load_start 10 shop "$via"
test_case "a new leader scales up" eventually has_count shop 4 6
rate 1
test_case "and down, without the lost node" eventually has_count shop 1 1
load_stop
exit 0
