#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Events and history name the Unix user or the token that caused them; logs are selected by time.
# For the order and the selection of events, see tests/sim/staged/events.c.
. "$(dirname "$0")/../lib.sh"

begin events 3
load busybox 1 2 3
w 1 deploy -f "$(compose shop <<'YAML'
name: shop
services:
  web: {image: "demo/busybox:1", command: [sleep, "100000"], stop_grace_period: 0s}
YAML
)" >/dev/null

# Who did what.
root='user root( \([^)]+\))? on'
commit=0123456789abcdef0123456789abcdef01234567
by() { w 1 events --json | jq -r '"\(.kind) \(.object) \(.text) <\(.by)>"' | grep -Ex "$1"; }
ci=$(w 2 token create -q --role deployer ci)
as_ci() { in_host 3 curl -sS -m 60 -H "Authorization: Bearer $ci" -H 'Content-Type: application/json' -d "$2" "127.0.0.1:7480/v1/$1"; }
deploy_commit() { as_ci stack.deploy '{"name": "api", "project": "ci", "commit": "'"$1"'", "services": [{"name": "web", "spec": {"image": "demo/busybox:1", "pull_policy": "never", "replicas": 0}}]}'; }
docker_api() { curl -fsS -m 60 --unix-socket "$LAB_RUN/$1/docker.sock" -H 'Content-Type: application/json' -d "$3" "http://docker$2"; }
test_case "a local command names its user" by "stack shop deployed, revision 1 <$root n1>"
test_case "also through another node" by "token ci created .* <$root n2>"
test_case "a join names its token" by 'node n3 joined .* <token [0-9]+>'
test_case "routine work names nobody" by 'task shop.web.1 assigned to n[123] <>'
test_case "an invalid commit is refused" grep 'invalid commit' <(deploy_commit main)
deploy_commit $commit >/dev/null
w 2 token rm ci >/dev/null
w 3 restart -d api.web >/dev/null
test_case "a revoked token and its commit are still named" grep -E 'api.web +created  \(by token ci, commit 0123456\)$' <(w 1 events api)
test_case "history names them" grep -E '^1 .* deployed +token ci +0123456 ' <(w 1 history api.web)
test_case "and who came next" grep -E "^2 .* restarted +$root n3 +- " <(w 1 history api.web)
test_case "history --json has the full hash" [ "$(w 2 history --json api.web | jq -r '.[0] | "\(.by) \(.commit)"')" = "token ci $commit" ]
docker_api 2 '/containers/create?name=box' '{"Image": "demo/busybox:1", "Cmd": ["true"]}' >/dev/null
test_case "the Docker API names its user" by "service docker-run.box-[0-9a-f]+ created <$root n2>"
w 3 volume create --node n2 spare >/dev/null
test_case "a call that another node answers keeps its user" by "volume spare created <$root n3>"
w 2 key rotate >/dev/null
test_case "a key rotation names its user" by "cluster .* cluster key 2 is now in use <$root n2>"

# The audit trail also has what changes no state.
trail() { w 1 events --audit --json | jq -r '"\(.kind) \(.object) \(.text) <\(.by)>"'; }
audited() { trail | grep -Ex "$1"; }
in_trail() { succeeds_within 10 audited "$1"; }
ann=$(w 1 token create -q ann)
link=$("$WHERRY" -H "$PREFIX.1" --token "$ann" ui --ttl 1h -q)
login=$(in_host 1 curl -fsS -m 60 -d '' -H "Authorization: Bearer ${link##*/}" 127.0.0.1:7480/page/login | jq -r .token)
"$WHERRY" -H "$PREFIX.2" --token "$login" restart shop.web >/dev/null
test_case "a login names its maker" grep -E 'restarted +token ann via ui-[0-9a-f]{8} ' <(w 1 history shop.web)
"$WHERRY" -H "$PREFIX.3" --token "$login" exec -e PASSWORD=hunter2 shop.web echo hunter2 >/dev/null
test_case "a command in a container is in the audit trail" in_trail 'task shop.web.1 command started on n[123] <token ann via ui-[0-9a-f]{8}>'
w 2 container cp shop.web.1:/bin/busybox "$LAB_RUN/busybox" >/dev/null
test_case "so is a copied file" in_trail "task shop.web.1 files copied from /bin/busybox on n[123] <$root n2>"
docker_api 3 '/containers/shop-web-1/pause' ''
docker_api 3 '/containers/shop-web-1/unpause' ''
test_case "and an action through the Docker API" in_trail "task shop.web.1 resumed on n[123] <$root n3>"
w 1 volume export --node n2 spare "$LAB_RUN/spare.tar" >/dev/null
test_case "and an export from another node" in_trail "volume spare exported on n2 <$root n1>"
test_case "but no argument or variable" lacks hunter2 trail
test_case "and no routine event" lacks 'assigned to' trail

# Lines of logs by time.
w 1 deploy -f "$(compose talk <<'YAML'
name: talk
services:
  web: {image: "demo/busybox:1", command: ["sh", "-c", "echo first; until [ -e /go ]; do sleep 0.1; done; sleep 2; echo second; sleep 100000"], stop_grace_period: 0s}
YAML
)" >/dev/null
wrote() { w 1 logs talk.web | grep -q "$1"; }
wait_for 15 "its first line" wrote first
w 1 exec talk.web touch /go
wait_for 15 "its second line" wrote second
at=$(w 1 logs -t talk.web.1 | awk '/second/ {print $1}')
test_case "logs since then" [ "$(w 2 logs --since "${at%Z}Z" talk.web.1)" = second ]
test_case "logs until then" [ "$(w 2 logs --until "$(date -d "${at} - 1 second" -u +%Y-%m-%dT%H:%M:%SZ)" talk.web.1)" = first ]
finish
