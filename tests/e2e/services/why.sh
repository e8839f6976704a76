#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Why something waits, fails or is stopped: each cause in a line.
. "$(dirname "$0")/../lib.sh"
begin why 3
load busybox 1 2 3

file=$(compose app <<'YAML'
name: app
x-b: &b {image: "demo/busybox:1", pull_policy: never, command: ["sleep", "100000"], stop_grace_period: 1s}
services:
  good: {<<: *b}
  big: {<<: *b, deploy: {resources: {reservations: {memory: 1000000g}}}}
  far: {<<: *b, deploy: {placement: {constraints: ["node.labels.zone == moon"]}}}
  other: {<<: *b, runtime: runsc}
  late: {<<: *b, depends_on: [big]}
  crash: {<<: *b, command: ["sh", "-c", "exit 7"]}
  once:
    <<: *b
    command: ["sh", "-c", "mkdir /data/ran && exit 9; sleep 100000"]
    volumes: [/data]
    healthcheck: {test: [CMD, test, -e, /data/well], start_period: 1h}
  lost: {<<: *b, image: "demo/none:1"}
  idle: {<<: *b}
YAML
)
w 1 deploy -d -f "$file" >/dev/null
w 1 stop app.idle >/dev/null
# because OBJECT NODE STATE CAUSE: there is such a line
because() {
    w 1 why app --json | jq -e --arg o "$1" --arg n "$2" --arg s "$3" --arg c "$4" \
        '[.[] | select(.object == $o and .node == $n and .state == $s and (.cause | test($c)))] | length > 0' >/dev/null
}
test_case "memory, node by node" wait_for 20 "the reason" because app.big.1 n2 no "MiB of memory unreserved, 1024000000 MiB requested"
test_case "a constraint" because app.far.1 n1 no "does not meet constraint node.labels.zone == moon"
test_case "an OCI runtime" wait_for 20 "the reason" because app.other.1 n1 no "has no working OCI runtime runsc, only .*run"
test_case "a dependency" because app.late.1 "" waits "waits for app.big to be started"
crashes() { w 1 why app.crash --json | jq -e '[.[] | select(.state == "waiting" and (.cause | test("exited with code 7; restarted")))] | length > 0' >/dev/null; }
test_case "a crash loop" wait_for 30 "a restart" crashes
shows() { # shows PATTERN ARGUMENT...: in the output of wherry, whatever its exit status
    local out
    out=$(w 1 "${@:2}" 2>&1)
    grep -q -- "$1" <<<"$out" || { echo "it said: $out"; return 1; }
}
# The message of its first health check replaces the one of its exit.
checked() { tasks 1 app.once | jq -e 'any(.run == 2 and .reason == "health_check_pending")'; }
test_case "a restarted task fails its first health check" wait_for 30 "the check" checked
both="health check exited with code 1.*; last failure: exited with code 9"
test_case "a restarted task names its last exit code" shows "$both; restarted 1 time" why app.once
test_case "ps names it too" shows "$both" ps app.once
test_case "status names it too" shows "app.once.*last failure: exited with code 9" status
test_case "the task can become healthy" w 1 exec app.once touch /data/well
recovered() { tasks 1 app.once | jq -e 'any(.run == 2 and .health == "healthy" and .last_failure == "" and .summary == "")'; }
test_case "the failure is forgotten when the task has recovered" wait_for 30 "that" recovered
lost() { w 1 why app.lost --json | jq -e '[.[] | select(.cause | test("demo/none:1"))] | length > 0' >/dev/null; }
test_case "an image that is not there" wait_for 30 "the image" lost
test_case "a service that was stopped" because app.idle "" stopped "by hand"
test_case "and what to do" eval 'w 1 why app.idle | grep -q "wherry start app.idle"'
test_case "what runs has no reason" wait_for 20 "it to run" eval '[ "$(w 1 why app.good)" = "No problems found." ]'
test_case "what is not there is said" says "no such stack or service: app.none" w 1 why app.none
w 1 deploy -d -f "$(compose user <<<'services: {app: {image: demo/busybox:1, user: stranger}}')" user >/dev/null
test_case "advice names its service" wait_for 30 "the advice" eval 'w 1 why | grep "^user.app: check its"'
test_case "all in a table" eval 'w 1 why | grep -E "^app.big.1 +n3 +unsuitable "'
finish
