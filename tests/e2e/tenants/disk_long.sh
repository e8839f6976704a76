#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Disk quotas without project quotas: every way to use space, two nodes, a token's quota, restarts.
# shellcheck disable=SC2016,SC2034,SC2154 # scripts that run in containers or through eval
# shellcheck source=tests/fault/lib.sh
. "$(dirname "$0")/../../fault/lib.sh"
# shellcheck source=tests/e2e/lib/tenants/disk.sh
. "$top/tests/e2e/lib/tenants/disk.sh"

begin_disks tenant-disk-long 2 1024
load busybox 1 2
tenant neighbor 1 >/dev/null
limited_tenant() { w 1 quota set "$1" disk=5m && tenant "$@"; }
chunk="head -c $MIB /dev/zero"

# --- ways to use space ----------------------------------------------------------------------------

test_case "a writable layer counts" eval 'limited_tenant layer 1 && flood layer "$chunk >/f\$i" && gets_stopped layer'
declines_restart() { echo n | script -qec "$WHERRY -H unix://$LAB_RUN/1/wherry.sock restart layer.app" /dev/null; }
test_case "a restart asks before it deletes the layer" says "a restart deletes all files that layer.app" declines_restart
test_case "a script is warned, and frees it" eval 'prints "a restart deletes" w 1 restart layer.app && wait_for 30 "it" uses_mib layer 0'
test_case "and says so" soon prints "deleted to free its disk quota" w 1 events
test_case "within the quota it keeps the files" eval 'inside layer "echo mine >/note" && lacks deletes w 1 restart layer.app &&
    soon prints _layer.app.1.other w 1 volume old ls'
test_case "logs count" eval 'limited_tenant logs 1 "logging: {options: {max-size: 500m}}" &&
    flood logs "yes 0123456789012345678901234567890123456789 | head -c $MIB >/proc/1/fd/1" && gets_stopped logs'
test_case "a deleted file that is still open counts" eval 'limited_tenant hidden 1 &&
    inside hidden "(exec 3>/data/f; rm /data/f; while $chunk >&3; do usleep 100000; done) </dev/null >/dev/null 2>&1 &" &&
    wait_for 30 "the stop" eval "tasks 1 hidden.app | jq -e \".[0].restarts > 0\""'
test_case "empty files count" eval 'limited_tenant files 1 &&
    flood files "mkdir /data/\$i; (cd /data/\$i; seq 1000 | xargs touch)" && gets_stopped files &&
    wait_for 30 "it" finding disk_quota files "files, and its disk quota allows 10000"'
anonymous() {
    w 1 quota set anon disk=5m && w 1 deploy -f "$(compose anon <<YAML
services:
  app: {image: "demo/busybox:1", pull_policy: never, command: [sleep, "100000"], volumes: [/data], stop_grace_period: 1h}
  web: {image: "demo/busybox:1", pull_policy: never, command: [sleep, "100000"], stop_grace_period: 0s}
YAML
    )"
}
test_case "an anonymous volume counts, and ignoring the stop signal does not help" \
    eval 'anonymous && flood anon "$chunk >/data/f\$i" && gets_stopped anon'
test_case "the stack's other service runs on" running_is 1 anon.web 1
test_case "the neighbor noticed nothing" eval 'never_restarted neighbor && write neighbor /data/a 100'

# --- a stopped task -------------------------------------------------------------------------------

test_case "a task that must not restart is stopped" \
    eval 'limited_tenant shop 2 "restart: \"no\"" && flood shop "$chunk >/data/f\$i" && gets_stopped shop'
daemon_kill 2
daemon_start 2
caught_up 2
test_case "it stays stopped when the daemon restarts" eval 'wait_for 30 "n2" eval "w 1 usage 2>&1 | not grep missing" && gets_stopped shop'
test_case "it starts by itself when the quota is raised" eval 'w 1 quota set shop disk=500m && runs shop && inside shop "test -s /data/f1"'
w 1 quota set shop disk=5m >/dev/null 2>&1
for _ in 1 2 3 4; do
    flood shop "$chunk >>/data/more" && gets_stopped shop && w 1 restart shop.app
done >/dev/null
test_case "after five stops no task starts" eval 'flood shop "$chunk >>/data/more" && gets_stopped shop &&
    w 1 restart -d shop.app && wait_for 30 "it" finding disk_quota shop "stopped too often" && gets_stopped shop'
test_case "removing the quota starts it" eval 'w 1 quota rm shop && runs shop'

# --- several nodes and stacks ---------------------------------------------------------------------

w 1 token create -q --role deployer --stack one --stack two alice >/dev/null
test_case "a token's stacks on two nodes share its quota" eval 'w 1 quota set --token alice disk=40m && tenant one 1 && tenant two 2 &&
    write one /data/a 12 && write two /data/a 12 && w 1 quota set --token alice disk=20m &&
    wait_for 30 "it" finding disk_quota two "token alice uses 24"'
test_case "usage and quota ls have their sum" \
    eval 'w 1 usage | grep -E "^token alice .* 24(\.[0-9])? MiB / 20 MiB" && w 1 quota ls | grep -E "^token alice .* 24(\.[0-9])? MiB / 20 MiB"'
test_case "only the one that writes on is stopped" eval 'flood two "$chunk >/data/f\$i" && gets_stopped two && never_restarted one'
test_case "space freed on another node starts it again" eval 'w 1 quota set --token alice disk=$(($(w 1 usage --json two |
    jq ".[0].stacks[0].disk_bytes") / MIB + 6))m && is_stopped two && inside one "rm /data/a" && runs two'
test_case "a removed stack's volume still counts" eval 'write one /data/a 2 && w 1 rm one && wait_for 30 "it" uses_mib one 2'
test_case "metrics have each stack's disk space" \
    wait_for 30 "it" eval 'in_host 1 curl -s 127.0.0.1:7480/metrics | grep "^wherry_stack_disk_bytes{stack=\"neighbor\"} 10"'

# --- usage ----------------------------------------------------------------------------------------

test_case "usage measures CPU time" eval 'inside neighbor "timeout 60 sh -c \"while :; do :; done\" </dev/null >/dev/null 2>&1 &" &&
    wait_for 30 "it" usage_is neighbor ".cpu_milli > 50" && w 1 restart neighbor.app'
pair() {
    w 1 deploy -f "$(compose pair <<YAML
services:
  app: &app {image: "demo/busybox:1", pull_policy: never, command: [sleep, "100000"], stop_grace_period: 0s}
  sink: {<<: *app, command: [sh, -c, "sleep 100000 | nc -l -p 9 >/dev/null"]}
YAML
    )"
}
# Busy connections take the fast path, where the kernel has it.
test_case "usage counts a busy connection between containers at both ends" eval 'pair &&
    inside pair "(head -c 200000000 /dev/zero | nc sink 9) </dev/null >/dev/null 2>&1 &" &&
    wait_for 60 "it" usage_is pair ".sent_bytes > 2e8 and .received_bytes > 2e8"'
container=t$(tasks 1 neighbor.app | jq '.[] | select(.desired == "run") | .id')
test_case "usage leaves a frozen task frozen" eval 'w 1 container pause "$container" && usage_is neighbor ".memory_bytes > 0" &&
    w 1 container ls | grep "$container.*paused" && w 1 container resume "$container"'
is_asleep() { w 1 ps nap.app | grep sleeping; }
test_case "neither usage nor a quota wakes a sleeping task" eval 'limited_tenant nap 1 "x-wherry: {sleep: 5s}" && wait_for 60 "sleep" is_asleep &&
    write neighbor /data/b 20 && usage_is nap ".tasks == 1" && is_asleep'
test_case "a removed node's data no longer counts" eval 'host_kill 2 && usage_is two ".disk_bytes > 12 * $MIB" &&
    wait_for 60 "its removal" w 1 node rm --force --yes n2 && usage_is two ".disk_bytes == 0"'
disks_finish
