#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Idle tasks sleep, frozen or stopped, and the first request is answered whichever way it comes.
# shellcheck disable=SC2016 # for eval
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/sleep/lib.sh
. "$top/tests/e2e/lib/sleep/lib.sh"
begin sleep 2
load busybox 2
load redis 2

shop() {
    w 1 deploy -f "$(compose shop <<YAML
x-wherry: {sleep: 1s}
x-app: &app {$sleep_app, $(on 2)}
services:
  web:
    <<: *app
    ports: ["8080:80", "9090:9090", "7001:7/udp"]
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/health"], interval: 700ms, retries: 1}
    x-wherry:
      ingress: http://shop.test:80
      sleep: {after: 1s, ignore-ports: [9090]}
  db: {image: "demo/redis:1", $(on 2)}
  cold:
    <<: *app
    environment: {WARM_UP: 1}
    restart: "no"
    ports: ["8081:80", "7002:7/udp"]
    x-wherry:
      ingress: http://cold.test:80
      probe: {http: {port: 80, path: /health}}
      sleep: {after: 1s, mode: stop}
  worker: {image: "demo/busybox:1", command: sleep 9999, stop_signal: KILL, $(on 2)}
YAML
)"
}
site() { answers "$1" 1 -H "Host: $2.test" "http://$PREFIX.1${3:-/}"; } # site PATTERN NAME [PATH]
reported() { w 1 ps shop --json | jq -c 'map([.name, .state, .state_ms, .run])'; }

test_case "a stack with sleep is deployed" shop
inner=$(compose inner <<<"{x-wherry: {sleep: 1m}, services: {web: {image: demo/busybox:1}}}")
plan_warns() { w 1 plan -f "$2" 2>&1 | grep "$1"; } # plan_warns PATTERN FILE
test_case "the sleep of an included file gets a warning" plan_warns "sleep is ignored at the top" "$(compose outer <<<"include: [$inner]")"
test_case "a job cannot sleep" says "compose.yaml:1:.*a job cannot sleep" w 1 plan -f \
    "$(compose job <<<"services: {j: {image: demo/busybox:1, deploy: {mode: replicated-job}, x-wherry: {sleep: 1m}}}")"
wait_for 30 "the ingress" site "^v1 1 " shop >/dev/null
wait_for 30 "the ingress" site "^v1 " cold >/dev/null
before=$(reported)

test_case "a task sleeps in spite of its health check" sleeps shop.web
test_case "it is frozen" is_frozen 2 shop.web
test_case "ps says so" eval 'w 1 ps shop.web | grep -E "n2 +sleeping" && w 2 ls shop.web | grep sleeping'
test_case "the ingress wakes it, with its memory" site "^v1 1 ([2-9]|[1-9][0-9])" shop
sleeps shop.web >/dev/null
test_case "so does a published port on another node" answers "^v1 1 " 1 "http://$PREFIX.1:8080/"
sleeps shop.web >/dev/null
test_case "and a datagram" echoes 1 "$PREFIX.1" 7001
sleeps shop.web >/dev/null
test_case "and exec" w 1 exec shop.web true
sleeps shop.web >/dev/null
test_case "an ignored port does not" exits 28 in_host 1 curl -sS --max-time 1 "http://$PREFIX.1:9090/"
test_case "nor do metrics and stats" eval 'in_host 2 curl -fsS http://127.0.0.1:7480/metrics >/dev/null && is_frozen 2 shop.web'

sleeps shop.db >/dev/null
test_case "a web app wakes its database" site "^visit 1$" shop /db
test_case "which sleeps in spite of the pooled connection" sleeps shop.db
test_case "and is woken through it" site "^visit 2$" shop /db
test_case "a slow request keeps a task awake" site "^v1 1 " shop /slow/3
test_case "a task that nothing could wake stays awake" explains shop.worker "listens on no port"

sleeps shop.web >/dev/null
w 1 container pause shop.web.1 >/dev/null
test_case "a request does not end a pause" exits 28 in_host 1 curl -sS --max-time 1 "http://$PREFIX.1:8080/"
test_case "resume does" eval 'w 1 container resume shop.web.1 && site "^v1 1 " shop'

stopped() { sleeps shop.cold && wait_for 20 "its end" has_no_process 2 shop.cold; }
test_case "in stop mode, no process is left" stopped
test_case "the first request waits until the health check passes" site "^v1 [0-9]+ 1$" cold
stopped >/dev/null
test_case "a datagram is kept for it" echoes 1 "$PREFIX.1" 7002
stopped >/dev/null
test_case "exec starts it" w 1 exec shop.cold true
test_case "its log goes on" eval 'w 1 logs shop.cold | grep "start 1$" && w 1 logs shop.cold | grep "start 4$"'
test_case "waking is no restart" task_of shop.cold '.restarts == 0 and .health == "healthy"'
test_case "nothing was written about it" test "$(jq -c 'map(select(.[0] != "shop.web.1"))' <<<"$before")" = \
    "$(reported | jq -c 'map(select(.[0] != "shop.web.1"))')"

sleeps shop.web >/dev/null
sleeps shop.db >/dev/null
stopped >/dev/null
daemon_kill 2
test_case "a frozen task wakes without its daemon" answers "^v1 1 " 1 "http://$PREFIX.1:8080/"
daemon_start 2
test_case "the others sleep on under the next daemon" eval 'sleeps shop.db && wait_for 20 that is_frozen 2 shop.db && stopped'
test_case "and wake" eval 'site "^visit 3$" shop /db && answers "^v1 [0-9]+ 1$" 1 "http://$PREFIX.1:8081/"'
test_case "a task in stop mode connects to its database" site "^visit 4$" cold /db
test_case "and is then only frozen" explains shop.cold "not stopped, because it has open connections"
test_case "all is well" wait_for 20 "that" w 1 status
sleeps shop.db >/dev/null
sleeps shop.web >/dev/null
test_case "sleepers are removed" w 1 rm shop
test_case "and have heard their stop signal" exits 1 grep "did not exit" "$LAB_RUN/2.log"
finish
