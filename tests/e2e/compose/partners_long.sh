#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# pid: service: and ipc: service: between services that keep their own networks, through restarts, updates, moves and reboots.
# shellcheck source=/dev/null
. "$(dirname "$0")/../lib.sh"
begin partners 3
load busybox 1 2 3
w 1 cluster set rebalance=off >/dev/null
idle='image: demo/busybox:1, stop_signal: SIGKILL, restart: always, scale: 2'

compose_app() { # compose_app [MORE OF DB]
    compose app <<YAML
name: app
services:
  db: {$idle, command: [sleep, "7001"], ipc: shareable, ${1:-}}
  debug: {$idle, command: [sh, -c, "(sleep 7002 &); exec sleep 7003"], pid: "service:db"}
  cache: {$idle, command: [httpd, -f, -h, /dev/shm], ipc: "service:db", ports: ["8080:80"]}
YAML
}

is() { local out && out=$("${@:2}" 2>&1) && [ "$out" = "$1" ]; } # is TEXT COMMAND...
prints() { local out && out=$("${@:2}" 2>&1) && grep -F "$1" <<<"$out"; } # prints TEXT COMMAND...

via=1 # the node that is asked
task() { w "$via" ps app --json | jq -r --arg n "app.$1" ".[] | select(.name == \$n and .desired == \"run\") | .$2"; }
host_of() { task "$1" node | tr -dc 0-9; }
namespace() { w "$via" exec "app.$1" readlink "/proc/self/ns/$2"; }
shares() { # shares TASK TASK KIND
    local own
    own=$(namespace "$1" "$3") && [ -n "$own" ] && [ "$own" = "$(namespace "$2" "$3")" ] && [ "$(host_of "$1")" = "$(host_of "$2")" ]
}
differs() { namespace "$1" "$3" >/dev/null && namespace "$2" "$3" >/dev/null && ! shares "$@"; }
paired() { shares db.1 debug.1 pid && shares db.1 cache.1 ipc && shares db.2 debug.2 pid && shares db.2 cache.2 ipc; }
settles() { wait_for 120 "the pairs" paired; }
sleeps() { w "$via" exec app.db.1 ps -o stat,args | awk '$1 !~ /Z/ && $2 == "sleep" {print $3}' | sort | xargs; }
kill_task() { # kill_task TASK ARGUMENT: kill its 'sleep ARGUMENT'
    local pid
    for pid in $(pids_in "$(host_of "$1")" "t$(task "$1" id)"); do
        ! grep -qa "^sleep.$2" "/proc/$pid/cmdline" || kill -9 "$pid"
    done
}
restarted() { [ "$(task "$1" restarts)" -ge 1 ] && [ "$(task "$1" state)" = running ]; }

file=$(compose_app)
test_case "deploy" w 1 deploy -f "$file"
test_case "replicas are paired by slot" paired
others_stay() { differs db.1 debug.1 net && differs db.1 debug.1 ipc && differs db.1 cache.1 pid && differs db.1 db.2 pid; }
test_case "nothing else is shared" others_stay
test_case "db sees the other's processes" wait_for 20 "three processes" is "7001 7002 7003" sleeps
serves_shm() {
    w 1 exec app.db.1 sh -c 'echo shared >/dev/shm/file' && w 1 exec app.db.2 sh -c 'echo shared >/dev/shm/file' &&
        is shared in_host 1 curl -fs -m 3 "http://$PREFIX.1:8080/file"
}
test_case "/dev/shm is shared, and the service has a port of its own" wait_for 30 "the file" serves_shm
test_case "it cannot be moved alone" says "move that task instead" w 1 move app.debug.1 "n$(($(host_of db.1) % 3 + 1))"

kill_task debug.1 7003
test_case "a killed task starts again" wait_for 60 "a restart" restarted debug.1
test_case "it left no process behind" wait_for 20 "three processes" is "7001 7002 7003" sleeps
test_case "and db was not restarted" is 0 task db.1 restarts

kill_task db.1 7001
test_case "db is killed and starts again" wait_for 60 "a restart" restarted db.1
test_case "both follow into its new namespaces" settles
test_case "the other slot was left alone" is 0 task cache.2 restarts

at=$(host_of db.2)
daemon_kill "$at"
daemon_start "$at"
test_case "the pairs survive a killed daemon" settles
test_case "without a restart" is 0 task cache.2 restarts

for order in stop-first start-first; do
    before=$(task debug.1 id)
    test_case "db is updated with $order" w 1 deploy -f "$(compose_app "labels: {a: $order}, deploy: {update_config: {order: $order}}")"
    test_case "the others follow" settles
    test_case "as new tasks" [ "$(task debug.1 id)" != "$before" ]
done

to=$(($(host_of db.1) % 3 + 1))
test_case "db moves" w 1 move app.db.1 "n$to"
test_case "and the others with it" wait_for 120 "the move" is "$to" host_of debug.1
test_case "into its namespaces" settles

via=$((to % 3 + 1))
host_kill "$to"
has_left() { [ "$(host_of debug.1)" != "$to" ] && paired; }
test_case "all three leave a lost node" wait_for 180 "new tasks" has_left
host_boot "$to"
wait_for 60 "all nodes" members_up "$via" 3
w "$via" stop app.db >/dev/null
test_case "without db they wait, and say why" wait_for 60 "the reason" prints "whose namespace it shares" w "$via" why app.debug
w "$via" start app.db >/dev/null
test_case "they come back with it" settles
test_case "the stack is removed" w "$via" rm app

via=1
# db has to listen on its port, or else that is why it stays awake.
file=$(compose app <<'YAML'
name: app
x-wherry: {sleep: {after: 1s}}
x-idle: &idle {image: "demo/busybox:1", stop_signal: SIGKILL, command: [sleep, "7001"]}
services:
  db: {<<: *idle, command: [httpd, -f], userns_mode: auto, ports: ["8081:80"]}
  debug: {<<: *idle, pid: "service:db", ipc: "service:db", network_mode: host}
YAML
)
test_case "deploying one service brings its partner" w 1 deploy -f "$file" --service debug
test_case "a service in the host's network joins one with a user namespace" shares db.1 debug.1 pid
test_case "which stays awake for it" wait_for 60 "the reason" prints "PID or IPC namespace" w 1 why app.db
w 1 rm app >/dev/null

token=$(w 1 token create -q --role deployer ci)
as_deployer() { in_host 1 env WHERRY_TOKEN="$token" "$WHERRY" -H "$PREFIX.1" "$@"; }
test_case "a deployer gets a warning" prints "requires the admin role" as_deployer deploy -f "$(compose_app)"
test_case "and no shared namespace" differs db.1 debug.1 pid
finish
