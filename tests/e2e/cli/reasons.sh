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
last_error_is() { # last_error_is "REASON OBJECT" COMMAND...
    local got
    got=$("${@:2}" 2>&1 | tail -n 1)
    [ "$(jq -r '.error | "\(.reason) \(.object)"' <<<"$got")" = "$1" ] || { echo "got: $got"; return 1; }
}
with_variable() { WHERRY_JSON_ERRORS=1 w "$node" "$@"; }
get() { in_host "$node" curl -s -m 40 -H "Authorization: Bearer ${bearer:-$token}" "${@:2}" "http://127.0.0.1:7480/v1/$1"; }
plan_error_is() { error_is "$1" plan -f "$(compose other <<<"$2")"; }
json_has() { w "$node" "${@:2}" --json | jq -e "[.. | objects | select($1)] | length > 0"; }
exits_with() { w "$node" "${@:2}"; [ $? = "$1" ]; }
token=$(w 1 token create -q --ttl 1h --role admin 2>/dev/null | tail -1)

test_case "an error under --json has its reason and object" error_is "no_such_service nope.web" ps nope.web
test_case "an error under --json leaves standard output empty" [ -z "$(w "$node" ps nope.web --json 2>/dev/null)" ]
test_case "an HTTP error has its reason and object" http_error_is "no_such_service a.b" service.inspect '{"name": "a.b"}'
test_case "a change that the leader refuses keeps its reason" http_error_is "no_such_network nope" network.remove '{"name": "nope"}'
test_case "other errors have the reason of their code" http_error_is "invalid_argument " service.inspect '{'
test_case "--json counts after an unknown option" error_is "unknown_option --bogus" ps --bogus
test_case "--json counts after an unknown command" error_is "invalid_argument " bogus
test_case "WHERRY_JSON_ERRORS works for a command without --json" last_error_is "no_such_network nope" with_variable network rm nope
test_case "WHERRY_JSON_ERRORS works with several names" last_error_is "no_such_network b" with_variable network rm a b
test_case "a query may contain raw UTF-8" last_error_is "unknown_field café" get "task.list?café=1"
test_case "a missing Host header is named" says "missing Host header" get task.list -H Host: --fail-with-body
test_case "an unknown field in a request body is named" http_error_is "unknown_field replica" service.scale '{"name": "a.b", "replica": 2}'
test_case "a closed port is reported as refused" error_is "connection_refused " -H 127.0.0.1:7499 --token "$token" ps
bearer=bad test_case "a malformed token is invalid over HTTP" last_error_is "invalid_token " get task.list
test_case "a malformed token is invalid in the CLI" error_is "invalid_token " -H 127.0.0.1 --token bad ps
echo secret | w 1 secret create pw - >/dev/null

w 1 deploy -d -f "$(compose app <<'END'
services:
  good: {image: demo/busybox:1, command: sleep 1000, init: true, ports: ["8080:80"], secrets: [pw], volumes: ["data:/data"]}
  missing: {image: demo/busybox:1, entrypoint: no-such-program, restart: "no"}
  unpulled: {image: "127.0.0.1:1/none:1"}
  lost: {image: "demo/none:1", pull_policy: never}
  stranger: {image: demo/busybox:1, user: stranger}
  nowhere: {image: demo/busybox:1, deploy: {placement: {constraints: [node.labels.zone == none]}}}
secrets: {pw: {external: true}}
volumes: {data: {}}
END
)" >/dev/null
test_case "a task that cannot start has a reason" wait_for 60 "the reason" json_has '.name == "app.missing.1" and .reason == "command_not_found"' ps
test_case "a failed pull has a reason" wait_for 60 "the reason" json_has '.object == "app.unpulled.1" and .reason == "pull_failed"' why
test_case "a slot without a node has a reason" json_has '.name == "app.nowhere.1" and .reason == "unschedulable"' ps
test_case "an item of why has a reason" json_has '.object == "app.missing.1" and .reason == "command_not_found"' why
test_case "why names an image that no node has" wait_for 30 "the image" json_has '.cause // "" | test("demo/none:1")' why app.lost
advised() { w "$node" why | grep "^app.stranger: check its"; }
test_case "the advice of why names its service" wait_for 30 "the advice" advised
findings_have_reasons() {
    w "$node" status --json | jq -e '[.. | .findings? // empty | .[]] | any(.about == "app.missing" and .reason == "tasks_failing") and all(.reason != "")'
}
test_case "every finding of status has a reason" findings_have_reasons
checks_have_reasons() { in_host 1 "$WHERRY" check-host --json | jq -e '[.. | objects | select(.what)] | length > 0 and all(.reason != "")'; }
test_case "every check of a host has a reason" checks_have_reasons
wait_for 60 "app.good" running_is 1 app.good 1 >/dev/null
test_case "why fails for a task that does not exist" error_is "no_such_task app.good.7" why app.good.7
test_case "why explains a slot that has no task yet" json_has '.reason == "unschedulable"' why app.nowhere.1
test_case "a secret of a service is in use" last_error_is "in_use pw" with_variable secret rm pw
test_case "a network of a stack is in use" last_error_is "in_use app_default" with_variable network rm app_default
home=$(w 1 ps app.good --format '{node}')
test_case "a volume of a task is in use" last_error_is "in_use app_data" with_variable volume rm --node "$home" app_data
test_case "an image of a task is in use" last_error_is "in_use docker.io/demo/busybox:1" with_variable image rm --node "$home" demo/busybox:1
test_case "a port of another service is in use" plan_error_is "port_in_use 8080/tcp" 'services: {a: {image: demo/busybox:1, ports: ["8080:80"]}}'
with_network() { echo "{services: {a: {image: demo/busybox:1, networks: [net]}}, networks: {net: $1}}"; }
test_case "a missing external network is named" plan_error_is "no_such_network net" "$(with_network '{external: true}')"
pool=$(w 1 network ls --json | jq -r '.[] | select(.name == "app_default") | .prefix // .subnet')
lan=$(w 1 node ls --json | jq -r '.[0].address | sub("[0-9]+:[0-9]+$"; "0/24")')
test_case "a subnet in the address pool overlaps" plan_error_is "subnet_overlap other_net" "$(with_network "{ipam: {config: [{subnet: $pool}]}}")"
test_case "a subnet on the LAN overlaps" plan_error_is "subnet_overlap other_net" "$(with_network "{ipam: {config: [{subnet: $lan}]}}")"
test_case "exec of a missing command exits with 127" exits_with 127 exec app.good no-such-program
test_case "exec of a file that is not executable exits with 126" exits_with 126 exec app.good /proc/version
test_case "run of a missing command exits with 127" exits_with 127 run --rm demo/busybox:1 no-such-program
test_case "run of a file that is not executable exits with 126" exits_with 126 run --rm demo/busybox:1 /proc/version
test_case "container run of a missing command exits with 127" exits_with 127 container run --rm demo/busybox:1 no-such-program
test_case "events can be filtered by the kind certificate" exits_with 0 events --filter kind=certificate
daemon_kill $((3 - node))
test_case "a change without quorum has no leader" wait_for 90 "the reason" error_is "no_leader " scale app.good=2
finish
