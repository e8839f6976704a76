#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The HTTP API by curl: verbs, tokens, errors, long polls, metrics (checked by promtool), TLS, a unix
# socket, and what is hostile.
. "$(dirname "$0")/../lib.sh"

# Prometheus' own judge of metrics, out of Debian's package, which is not installed: it would start.
promtool=$top/build/prometheus/usr/bin/promtool
[ -x "$promtool" ] || {
    mkdir -p "$top/build/prometheus"
    (cd "$top/build/prometheus" && apt-get -qq -o APT::Sandbox::User=root download prometheus && dpkg-deb -x prometheus_*.deb .)
}

begin http 3
load busybox 1 2 3
w 1 cluster set rebalance=off >/dev/null
app=$(compose shop <<'YAML'
name: shop
services:
  web: {image: "demo/busybox:1", command: [sleep, "100000"], stop_grace_period: 0s, deploy: {replicas: 3}}
YAML
)
other=$(compose blog <<'YAML'
name: blog
services:
  web: {image: "demo/busybox:1", command: [sleep, "100000"], stop_grace_period: 0s}
YAML
)
w 1 deploy -f "$app" >/dev/null
w 1 deploy -f "$other" >/dev/null
token() { w 1 token create -q --ttl 1h "$@" 2>/dev/null | tail -1; }
admin=$(token --role admin)
viewer=$(token --role viewer)
scoped=$(token --role viewer --stack shop)
caught_up 2 3

url=http://127.0.0.1:7480
# get MEMBER TOKEN PATH [CURL-OPTION...]: the body; ask: the status
get() { in_host "$1" curl -s -m 40 ${2:+-H "Authorization: Bearer $2"} "${@:4}" "$url$3"; }
ask() { get "$@" -o /dev/null -w '%{http_code}'; }
is() { [ "$1" = "$2" ] || { echo "got '$1', wanted '$2'"; return 1; }; }

test_case "it is alive" is "$(get 1 "" /healthz)" ok
test_case "and ready" wait_for 20 "it" eval 'is "$(get 2 "" /readyz)" ok'
test_case "a verb by POST" is "$(get 1 "$viewer" /v1/task.list -d '{"name": "shop"}' | jq '.tasks | length')" 3
test_case "by GET" is "$(get 1 "$viewer" '/v1/task.list?name=shop.web.1' | jq -r '.tasks[0].name')" shop.web.1
test_case "as a member has it, without the leader" is "$(get 3 "$viewer" '/v1/service.list?stale=1' | jq '.services | length')" 2
test_case "a change" is "$(ask 2 "$admin" /v1/service.scale -d '{"name": "shop.web", "replicas": 2}')" 200
scaled() { [ "$(get 3 "$viewer" '/v1/task.list?name=shop' | jq '[.tasks[] | select(.desired == "run")] | length')" = 2 ]; }
test_case "is made" wait_for 10 "two tasks" scaled

# A change by GET, as programs of release 0.8.0 may send it; a browser sends such for any page.
scale='/v1/service.scale?name=shop.web&replicas'
headers() { get 2 "$admin" "$scale=$1" -o /dev/null -D - "${@:2}" | tr -d '\r'; }
test_case "a new cluster refuses a change by GET" is "$(headers 1 | grep -E '^(HTTP|Allow)' | cut -d" " -f2 | xargs)" "405 POST"
test_case "that can be turned off" w 2 cluster set require_post=off
test_case "a change by GET is made, and deprecated" eval 'headers 3 | grep "^Deprecation: @"'
for header in "Sec-Fetch-Site: cross-site" "Origin: null" "Referer: http://page.example/"; do
    test_case "none with ${header%%:*}" is "$(headers 1 -H "$header" | head -1 | cut -d" " -f2)" 403
done
test_case "a cookie is no token" is "$(ask 2 "" "$scale=1" -b "token=$admin")" 401
test_case "scaling by GET without a number is refused" is "$(ask 2 "$admin" '/v1/service.scale?name=shop.web')" 400
while read -r method body; do
    test_case "$method refuses $body for its missing number" \
        grep "a number is required" <(get 2 "$admin" "/v1/$method" -d "$body")
done <<'END'
service.scale {"name": "shop.web"}
service.scale {"name": "shop.web", "replicas": null}
ingress.weight {"weights": [{"service": "shop.web"}]}
stack.deploy {"name": "shop", "adopt": true, "services": [{"name": "web", "spec": {"image": "demo/busybox:1"}}]}
END
test_case "so it is as it was" is "$(get 2 "$viewer" "/v1/service.list?name=shop.web" | jq '.services[0].replicas')" 3
test_case "a browser may read" is "$(ask 1 "$viewer" /v1/task.list -H "Sec-Fetch-Site: none")" 200
test_case "and change by POST" is "$(ask 2 "$admin" /v1/service.scale -H "Sec-Fetch-Site: none" -d '{"name": "shop.web", "replicas": 2}')" 200

# Pages of other sites: by a name of theirs that points here, or across origins.
page=(-H "Accept-Language: en")
foreign=(-H "Host: page.example:7480")
test_case "a browser gets no metrics by a foreign name" is "$(ask 1 "" /metrics "${page[@]}" "${foreign[@]}")" 403
test_case "nor with a made-up token" is "$(ask 1 x /metrics "${page[@]}" "${foreign[@]}")" 403
for host in 127.0.0.1:7480 '[::1]:9' LocalHost.:7480 n1; do
    test_case "but as $host" is "$(ask 1 "" /metrics "${page[@]}" -H "Host: $host")" 200
done
test_case "a program may use any name" is "$(ask 1 "" /metrics "${foreign[@]}")" 200
test_case "and, with a token, any headers" is "$(ask 1 "$viewer" /v1/task.list -d {} "${foreign[@]}" -H "Origin: http://x.example")" 200
for from in cross-site same-site; do
    test_case "no POST that is $from" is "$(ask 1 "$admin" /v1/task.list -d {} -H "Sec-Fetch-Site: $from")" 403
done
upgrade() { ask 1 "" /healthz -H "Connection: Upgrade" -H "Upgrade: websocket" -H "Origin: $1"; }
test_case "websockets pass from this origin alone" is "$(upgrade $url) $(upgrade http://127.0.0.1:8080) $(upgrade null)" "200 403 403"

test_case "nobody is refused" is "$(ask 1 "" /v1/task.list)" 401
test_case "and told what is needed" is "$(get 1 "" /v1/task.list | jq -r .error.code)" ERR_DENIED
test_case "a bad token" is "$(ask 1 wherry1-c-bad /v1/task.list)" 403
test_case "a viewer who would change" is "$(ask 1 "$viewer" /v1/service.scale -d '{"name": "shop.web", "replicas": 1}')" 403
test_case "a viewer of one stack sees that" is "$(get 1 "$scoped" /v1/service.list | jq -r '.services[].stack' | sort -u)" shop
test_case "what only the machine may" is "$(ask 1 "$admin" /v1/node.repair -d '{}')" 403
w 1 token create -q --role viewer --ttl 1h gone >"$LAB_RUN/gone" 2>/dev/null
w 1 token rm gone >/dev/null
test_case "a token that was taken back" is "$(ask 1 "$(tail -1 "$LAB_RUN/gone")" /v1/task.list)" 403

message() { jq -r .error.message; }
test_case "no such path" is "$(ask 1 "$viewer" /v2/x)" 404
test_case "no such verb" is "$(ask 1 "$viewer" /v1/task.fly)" 404
test_case "no such field" is "$(get 1 "$viewer" /v1/task.list -d '{"nme": 1}' | message)" "nme: unknown field in filter_request"
test_case "a value of another kind" is "$(get 1 "$admin" /v1/service.scale -d '{"name": "a.b", "replicas": "2"}' | message)" "replicas: expected an integer"
test_case "no JSON" is "$(get 1 "$viewer" /v1/task.list -d '{"name": ' | message | cut -c1-31)" "invalid JSON: line 1, column 9:"
test_case "what is not there" is "$(ask 1 "$viewer" /v1/service.inspect -d '{"name": "shop.none"}')" 404
test_case "another method" is "$(ask 1 "$viewer" /v1/task.list -X DELETE)" 405
test_case "HEAD works for an API method that only reads" is "$(ask 1 "$viewer" /v1/task.list -I)" 200
test_case "HEAD needs a token like GET" is "$(ask 1 "" /v1/task.list -I)" "$(ask 1 "" /v1/task.list)"
test_case "HEAD changes nothing" is "$(ask 1 "$admin" '/v1/stack.remove?name=shop' -I)" 405
head -c 3000000 /dev/zero | tr '\0' x >"$LAB_RUN/large"
test_case "a body that is too large" is "$(ask 1 "$viewer" /v1/task.list --data-binary "@$LAB_RUN/large")" 413
test_case "a path that leads out" is "$(ask 1 "$viewer" /v1/../../etc/passwd --path-as-is)" 404
garbage() { head -c 100000 /dev/urandom | in_host 1 timeout 5 bash -c 'cat >/dev/tcp/127.0.0.1/7480' 2>/dev/null; get 1 "" /healthz | grep -q ok; }
test_case "bytes that are no HTTP" garbage

# Once only: a retry with the same key.
key=$(head -c 16 /dev/urandom | od -An -tx1 | tr -d ' \n')
get 1 "$admin" /v1/service.act -H "Idempotency-Key: $key" -d '{"name": "shop.web", "action": "restart"}' >/dev/null
get 2 "$admin" /v1/service.act -H "Idempotency-Key: $key" -d '{"name": "shop.web", "action": "restart"}' >/dev/null
restarts() { get 1 "$viewer" '/v1/service.inspect?name=shop.web' | jq .spec.restarts; }
test_case "a retry is done once" is "$(restarts)" 1
test_case "a key that is none" is "$(ask 1 "$admin" /v1/service.act -H "Idempotency-Key: x" -d '{}')" 400

# Events as they happen.
last=$(get 1 "$viewer" '/v1/event.list' | jq .last)
get 2 "$viewer" "/v1/event.list?after=$last&wait_ms=20000&kinds=stack" >"$LAB_RUN/poll" &
poll=$!
sleep 1
w 3 rm blog >/dev/null
wait $poll
test_case "a long poll ends with the event" is "$(jq -r '.events[0].text' "$LAB_RUN/poll")" "is being removed"

# The description of all of it.
get 1 "" /v1/openapi.json >"$LAB_RUN/openapi.json"
test_case "it is described" jq -e '.openapi == "3.0.3" and (.paths | length > 100)' "$LAB_RUN/openapi.json"
dangling() { [ "$(jq -r '[.. | objects | select(has("$ref")) | .["$ref"]] | unique | .[]' "$LAB_RUN/openapi.json" | grep schemas | sed 's,.*/,,' | while read -r name; do jq -e --arg n "$name" '.components.schemas | has($n)' "$LAB_RUN/openapi.json" >/dev/null || echo "$name"; done)" = "" ]; }
test_case "and nothing in it leads nowhere" dangling

# Metrics.
metrics() { get "$1" "" /metrics; }
test_case "metrics" wait_for 10 "them" eval 'metrics 1 | "$promtool" check metrics'
known() { # what the manual and the dashboard name is there
    local name all
    all=$(metrics "$node")
    for name in $(grep -ohE '\b(wherry|process)_[a-z_]+[a-z]' "$top/docs/operate/monitoring.md" "$top/deploy/grafana/wherry.json" | sort -u); do
        grep -q "^# TYPE $name" <<<"$all" || { echo "there is no $name"; return 1; }
    done
}
of() { metrics "$1" | awk -v k="$2" '$1 == k {print $2}'; }
one_leads() { is "$(for n in 1 2 3; do of $n wherry_raft_is_leader; done | sort | tr -d '\n')" 001; }
two_run() { is "$(of 2 'wherry_tasks{state="running"}')" 2; }
w 1 scale shop.web=2 >/dev/null # waits for the restart above
test_case "who leads" wait_for 20 "one leader" one_leads
test_case "tasks by their state" wait_for 20 "two tasks" two_run
node=$(get 1 "$viewer" '/v1/task.list?name=shop.web.1' | jq -r '.tasks[0].node' | tr -d n)
memory() { [ "$(of "$node" 'wherry_container_memory_bytes{stack="shop",service="web",task="shop.web.1"}')" -gt 10000 ]; }
test_case "what a container takes" wait_for 10 "its memory" memory
test_case "all that the manual and the dashboard name" known
# A successor runs beside the task that it follows.
successor() { # successor VERSION HEALTH
    compose first <<YAML
name: first
services:
  web:
    image: demo/busybox:1
    command: [sleep, "100000"]
    environment: {VERSION: "$1"}
    stop_grace_period: 0s
    healthcheck: {test: [CMD, "$2"], interval: 1s, retries: 100}
    deploy: {placement: {constraints: [node.hostname == n1]}, update_config: {order: start-first}}
YAML
}
w 1 deploy -f "$(successor 1 true)" >/dev/null
w 1 deploy --detach -f "$(successor 2 false)" >/dev/null
both() { [ "$(metrics 1 | grep -c '^wherry_container_memory_bytes.*task="first.web.1"')" = 2 ]; }
test_case "both tasks of an update are measured" wait_for 30 "them" both
doubles() { [ -z "$(for n in 1 2 3; do metrics $n | sed -n 's/ [^ ]*$//; /^#/!p' | sort | uniq -d; done | tee /dev/stderr)" ]; }
test_case "and no series is there twice" doubles
w 1 rm first >/dev/null
daemon_kill 3
down() { [ "$(of 1 'wherry_node_up{node="n3"}')" = 0 ]; }
test_case "a member that is down" wait_for 20 "it" down
daemon_kill 2
unready() { [ "$(ask 1 "" /readyz)" = 503 ]; }
test_case "without a quorum it is not ready" wait_for 20 "that" unready
test_case "but alive" is "$(ask 1 "" /healthz)" 200
daemon_start 2
daemon_start 3
wait_for 30 "a leader" has_leader 1

# Elsewhere than on the loopback: TLS, and a token for all.
daemon_stop 2
daemon_start 2 --http "$PREFIX.2:7480" --http-name box.example
encrypted() { [ "$(in_host 3 curl -sk -m 10 "https://$PREFIX.2:7480/healthz")" = ok ]; }
test_case "from elsewhere by TLS" wait_for 40 "it" encrypted
test_case "not without" says '^curl: \((22|52|56)\)' in_host 3 curl -sSf -m 5 "http://$PREFIX.2:7480/healthz"
three() { [ "$(in_host 3 curl -sk -m 10 -H "Authorization: Bearer $viewer" "https://$PREFIX.2:7480/v1/node.list" | jq '.nodes | length')" = 3 ]; }
test_case "a verb" wait_for 20 "three members" three
test_case "metrics take a token there" is "$(in_host 3 curl -sk -m 10 -o /dev/null -w '%{http_code}' "https://$PREFIX.2:7480/metrics")" 401
test_case "and with one they come" is "$(in_host 3 curl -sk -m 10 -H "Authorization: Bearer $viewer" -o /dev/null -w '%{http_code}' "https://$PREFIX.2:7480/metrics")" 200
trusted() { # trusted CA NAME: a browser that calls member 2 so gets as far as the token
    is "$(in_host 3 curl -sS -m 10 -o /dev/null -w '%{http_code}' "${page[@]}" --cacert "$1" --connect-to "::$PREFIX.2:" "https://$2:7480/metrics")" 401
}
ca=$LAB_DATA/2/identity/ca.crt
for host in "$PREFIX.2" box.example wherry; do
    test_case "the certificate names $host" wait_for 10 "it" trusted "$ca" "$host"
done
test_case "and no stranger" says 'subject name' trusted "$ca" page.example
test_case "plain HTTP is told what to do" is "$(in_host 3 curl -s -m 10 "http://$PREFIX.2:7480/" | message)" "this port requires TLS: use https://"
serial() { in_host 3 openssl s_client -connect "$PREFIX.2:7480" </dev/null 2>/dev/null | openssl x509 -noout -serial; }
before=$(serial)
daemon_stop 2
daemon_start 2 --http "$PREFIX.2:7480" --http-name box.example
test_case "a restart keeps the certificate" wait_for 10 "it" eval 'is "$(serial)" "${before:-none}"'
own=(--http-cert "$LAB_RUN/own.crt" --http-key "$LAB_RUN/own.key")
certify() { openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=$1" -addext "subjectAltName=DNS:$1" -out "${own[1]}" -keyout "${own[3]}" 2>/dev/null; }
certify own.example
sed 's/^/ /; s/$/\r/' "${own[3]}" | iconv -t UTF-16 >"${own[3]}.saved" && mv "${own[3]}"{.saved,} # as from Windows
daemon_stop 2
daemon_start 2 --http "$PREFIX.2:7480" "${own[@]}"
test_case "a certificate of one's own" wait_for 10 "it" trusted "${own[1]}" own.example
certify renewed.example
test_case "is read again when it is renewed" wait_for 10 "it" trusted "${own[1]}" renewed.example
test_case "a key that does not fit" says "does not match the certificate" in_host 3 timeout 20 "$WHERRY" node --data "$LAB_RUN/x" --run "$LAB_RUN/x" --http-cert "$ca" --http-key "${own[3]}"

# A unix socket, whose owner is the check; and none at all.
daemon_stop 2
daemon_start 2 --http "unix:$LAB_RUN/2/api.sock"
test_case "a unix socket" wait_for 20 "it" eval '[ "$(curl -s --unix-socket "$LAB_RUN/2/api.sock" http://x/v1/node.list | jq ".nodes | length")" = 3 ]'
test_case "for root and the group alone" is "$(stat -c %a "$LAB_RUN/2/api.sock")" 660
daemon_stop 2
daemon_start 2 --http off
test_case "none at all" exits 7 ask 2 "" /healthz
daemon_stop 3
in_host 3 python3 -c "
import os, socket, time
open('$LAB_RUN/server', 'w').write(str(os.getpid()))
s = socket.socket(); s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
s.bind(('127.0.0.1', 7480)); s.listen(1); time.sleep(60)" >/dev/null 2>&1 &
wait_for 20 "another server" in_host 3 python3 -c "import socket; socket.create_connection(('127.0.0.1', 7480))"
daemon_start 3
test_case "a port that is taken is no reason not to start" wait_for 20 "it" grep -q '127.0.0.1:7480 is in use' "$LAB_RUN/3.log"
kill "$(cat "$LAB_RUN/server")"
test_case "an address that is none" says "invalid --http 'nonsense': expected ADDRESS:PORT" in_host 3 timeout 20 "$WHERRY" node --data "$LAB_RUN/x" --run "$LAB_RUN/x" --http nonsense
test_case "a port that is taken, and was asked for" says "in use" in_host 1 timeout 20 "$WHERRY" node --data "$LAB_RUN/x" --run "$LAB_RUN/x" --http 127.0.0.1:7480
finish
