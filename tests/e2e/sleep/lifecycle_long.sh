#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Sleepers are updated, drained, failed over and rebooted like other tasks, and what is at work stays
# awake.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/sleep/lib.sh
. "$top/tests/e2e/lib/sleep/lib.sh"
begin sleep-life 3
load busybox 1 2 3

# app VERSION [SLEEP-OF-ICE] [SLEEP-OF-COLD]
app() {
    w 1 deploy -f "$(compose app <<YAML
x-app: &app
  {$sleep_app, environment: {VERSION: $1}, deploy: {placement: {constraints: [node.hostname != n1]},
   update_config: {order: start-first, monitor: 100ms}}}
networks: {default: {enable_ipv6: true}}
services:
  ice:
    <<: *app
    ports: ["8080:80", "7001:7/udp"]
    x-wherry: {sleep: ${2:-1s}}
  cold:
    <<: *app
    ports: ["8081:80", "7002:7/udp"]
    post_start: [{command: [sh, -c, "echo up >>/hooks"]}]
    pre_stop: [{command: [sh, -c, "echo down >>/hooks"]}]
    x-wherry: {sleep: {after: ${3:-1s}, mode: stop}}
  client: {$sleep_app, $(on 1)}
YAML
)"
}
ice() { answers "$1" 1 "http://$PREFIX.1:8080${2:-/}"; }
cold() { answers "$1" 1 "http://$PREFIX.1:8081${2:-/}"; }
both() { ice "$1" && cold "$1"; }
both_sleep() { sleeps app.ice && sleeps app.cold; }
node_of() { task_of "$1" .node | tr -d 'n"'; }
none_on() { tasks 1 app | jq -e "map(select(.desired == \"run\")) | all(.node != \"n$1\" and .state == \"running\")"; }
over_ipv6() { # over_ipv6 SERVICE: by its name, over UDP and TCP
    w 1 exec app.client /usr/bin/python3 -S -c '
import socket, sys
for kind in sys.argv[2:]:
    s = socket.socket(socket.AF_INET6, getattr(socket, kind))
    s.settimeout(120)
    s.connect((sys.argv[1], 7))
    s.send(b"x" * 3001 if kind == "SOCK_DGRAM" else b"x")
    assert s.recv(4000)' "$@"
}

test_case "they are deployed, and sleep before the first request" eval 'app v1 && both_sleep'
for kind in SOCK_DGRAM SOCK_STREAM; do
    test_case "IPv6 wakes both, by $kind" eval "both_sleep && over_ipv6 ice $kind && over_ipv6 cold $kind"
done
test_case "hooks run at each stop and start" eval 'sleeps app.cold && w 1 exec app.cold cat /hooks | xargs | grep "^up down up down up down up$"'

w 1 exec app.ice touch /work
ice "^v1" /burn/work >/dev/null
test_case "a task that is at work stays awake" explains app.ice "using the CPU"
w 1 exec app.ice rm /work
w 1 exec app.ice sh -c 'touch /waits; while [ -e /waits ]; do sleep 1; done' &
test_case "so does one with a command in it" explains app.ice "a command is running"
w 1 exec app.ice rm /waits
wait $!
ice "^v1" /slow/40 >"$LAB_RUN/slow" &
test_case "and one that a client waits for" explains app.ice "a client is waiting"
test_case "after half a minute it sleeps all the same" eval 'wait_for 60 "that" is_asleep app.ice'
wait $!
test_case "and still responds" grep "^v1" "$LAB_RUN/slow"

in_host 1 bash -c "exec 3<>/dev/tcp/$PREFIX.1/8081; until [ -e $LAB_RUN/leave ]; do sleep 0.2; done" &
test_case "a stop would break a client's connection, so it is frozen" explains app.cold "not stopped, because it has open connections"
touch "$LAB_RUN/leave"
wait $!
test_case "it stops once the client has left" explains app.cold "sleeping +stopped"

both_sleep >/dev/null
test_case "sleepers are updated" eval 'app v2 && both "^v2 "'
both_sleep >/dev/null
ids=$(tasks 1 app | jq -c 'map(select(.desired == "run") | .id)')
test_case "without the key they wake" eval 'app v2 false false && wait_for 20 "that" eval "tasks 1 app | jq -e \"all(.sleeping | not)\"" && both "^v2 "'
test_case "with it they sleep again" eval 'app v2 && both_sleep'
test_case "neither replaces a task" test "$ids" = "$(tasks 1 app | jq -c 'map(select(.desired == "run") | .id)')"
test_case "stop and start work" eval 'w 1 stop app.ice app.cold && w 1 start app.ice app.cold && wait_for 20 "them" both "^v2 "'

for service in ice cold; do
    both_sleep >/dev/null
    n=$(node_of app.$service)
    test_case "the node of $service is drained" eval "w 1 node drain n$n && wait_for 30 'the move' none_on $n && both_sleep && both '^v2 '"
    w 1 node activate "n$n" >/dev/null
done

both_sleep >/dev/null
n=$(node_of app.cold)
host_kill "$n"
test_case "they fail over" eval "wait_for 60 'the failover' none_on $n && both_sleep && both '^v2 '"
host_boot "$n"
wait_for 30 "three nodes" members_up 1 3

w 1 rm app >/dev/null
w 1 deploy -f "$(compose kept <<YAML
x-app: &app {$sleep_app, $(on 2)}
services:
  ice: {<<: *app, ports: ["8080:80"], x-wherry: {sleep: 1s, failover: never, single: true}}
  cold: {<<: *app, ports: ["8081:80"], restart: on-failure, x-wherry: {sleep: {after: 1s, mode: stop}, failover: never}}
  slow: {<<: *app, environment: {START_DELAY: 8}, x-wherry: {sleep: {after: 1s, mode: stop}, failover: never, ingress: "http://slow.test:80"}}
  broken: {<<: *app, environment: {BREAKS: 1}, ports: ["8082:80"], x-wherry: {sleep: {after: 1s, mode: stop}}}
  unix: {<<: *app, environment: {UNIX: /var/run/app/socket}, volumes: [$sleep_mounts, "sockets:/var/run/app"], x-wherry: {sleep: 1s}}
  proxy: {<<: *app, volumes: [$sleep_mounts, "sockets:/sockets"]}
  vpn: {<<: *app, x-wherry: {sleep: 1s}}
  inside: {image: "demo/busybox:1", command: sleep 9999, stop_signal: KILL, network_mode: "service:vpn"}
volumes: {sockets: }
YAML
)" >/dev/null
test_case "a server on a shared Unix socket stays awake" explains kept.unix "Unix socket"
test_case "so does a task that shares its network" explains kept.vpn "shares its network"
sleeps kept.slow >/dev/null
test_case "the ingress waits for a slow start, also with a POST" answers "^v1 2 1$" 1 -X POST -H "Host: slow.test" "http://$PREFIX.1/"
sleeps kept.broken >/dev/null
test_case "a task that fails to wake gives no answer" \
    says '^curl: \((7|28|52|55|56)\)' in_host 1 curl -fsS --max-time 120 "http://$PREFIX.1:8082/"
test_case "and status reports it" wait_for 60 "that" unwell "kept.broken" 1
w 1 rm kept.broken kept.unix >/dev/null

sleeps kept.slow >/dev/null
answers "^v1 3 1$" 1 -H "Host: slow.test" "http://$PREFIX.1/" >"$LAB_RUN/slow" &
client=$!
explains kept.slow "waking" >/dev/null
wait_for 20 "its start" eval 'w 1 logs --no-history kept.slow | grep "start 3"' >/dev/null
daemon_kill 2
daemon_start 2
test_case "a daemon that is killed during a wake-up loses no connection" wait_for 60 "the answer" grep "^v1 3 1$" "$LAB_RUN/slow"
wait $client

sleeps kept.ice >/dev/null
sleeps kept.cold >/dev/null
daemon_stop 2
test_case "a sleeper's lease runs out without its daemon" wait_for 60 "its end" has_no_process 2 kept.ice
daemon_start 2
test_case "it starts again" wait_for 60 "that" ice "^v1 2 "

sleeps kept.cold >/dev/null
starts=$(w 1 logs --no-history kept.cold | grep -c "start [0-9]")
host_kill 2
host_boot 2
wait_for 60 "the other task" ice "^v1 3 " >/dev/null
test_case "a stopped sleeper sleeps through a reboot" eval 'sleeps kept.cold && has_no_process 2 kept.cold'
test_case "and wakes" cold "^v1 $((starts + 1)) 1$"
finish
