#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Reason codes of errors, tasks and findings, as a script sees them on a node that is not the leader.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

begin reasons 2
load busybox 1 2
node=$(follower 1 2)

error_is() { # error_is "REASON OBJECT" ARGUMENTS...
    local got
    got=$(w "$node" "${@:2}" --json 2>&1 >/dev/null | tail -n 1 | jq -r '.error | "\(.reason) \(.object)"')
    [ "$got" = "$1" ] || { echo "got: $got"; return 1; }
}
http_error_is() { # http_error_is "REASON OBJECT" METHOD REQUEST
    local got
    got=$(in_host "$node" curl -s -m 40 -H "Authorization: Bearer $token" -d "$3" "http://127.0.0.1:7480/v1/$2")
    [ "$(jq -r '.error | "\(.reason) \(.object)"' <<<"$got")" = "$1" ] || { echo "got: $got"; return 1; }
}
json_has() { w "$node" "${@:2}" --json | jq -e "[.. | objects | select($1)] | length > 0"; }
exits_with() { w "$node" "${@:2}"; [ $? = "$1" ]; }
token=$(w 1 token create -q --ttl 1h --role admin 2>/dev/null | tail -1)

test_case "an error under --json has its reason and object" error_is "no_such_service nope.web" ps nope.web
test_case "an error under --json leaves standard output empty" [ -z "$(w "$node" ps nope.web --json 2>/dev/null)" ]
test_case "an HTTP error has its reason and object" http_error_is "no_such_service a.b" service.inspect '{"name": "a.b"}'
test_case "a change that the leader refuses keeps its reason" http_error_is "no_such_network nope" network.remove '{"name": "nope"}'
test_case "other errors have the reason of their code" http_error_is "invalid_argument " service.inspect '{'

w 1 deploy -d -f "$(compose app <<'END'
services:
  good: {image: demo/busybox:1, command: sleep 1000, init: true}
  missing: {image: demo/busybox:1, entrypoint: no-such-program, restart: "no"}
  nowhere: {image: demo/busybox:1, deploy: {placement: {constraints: [node.labels.zone == none]}}}
END
)" >/dev/null
test_case "a task that cannot start has a reason" wait_for 60 "the reason" json_has '.name == "app.missing.1" and .reason == "command_not_found"' ps
test_case "a slot without a node has a reason" json_has '.name == "app.nowhere.1" and .reason == "unschedulable"' ps
test_case "an item of why has a reason" json_has '.object == "app.missing.1" and .reason == "command_not_found"' why
findings_have_reasons() {
    w "$node" status --json | jq -e '[.. | .findings? // empty | .[]] | any(.about == "app.missing" and .reason == "tasks_failing") and all(.reason != "")'
}
test_case "every finding of status has a reason" findings_have_reasons
checks_have_reasons() { in_host 1 "$WHERRY" check-host --json | jq -e '[.. | objects | select(.what)] | length > 0 and all(.reason != "")'; }
test_case "every check of a host has a reason" checks_have_reasons
wait_for 60 "app.good" running_is 1 app.good 1 >/dev/null
test_case "exec of a missing command exits with 127" exits_with 127 exec app.good no-such-program
test_case "exec of a file that is not executable exits with 126" exits_with 126 exec app.good /proc/version
test_case "run of a missing command exits with 127" exits_with 127 run --rm demo/busybox:1 no-such-program
test_case "run of a file that is not executable exits with 127, as released" exits_with 127 run --rm demo/busybox:1 /proc/version
test_case "container run of a missing command exits with 127" exits_with 127 container run --rm demo/busybox:1 no-such-program
test_case "events can be filtered by the kind certificate" exits_with 0 events --filter kind=certificate
finish
