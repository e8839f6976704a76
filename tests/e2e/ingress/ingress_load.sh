#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Through the ingress: websockets, gRPC, events, uploads, and no failed request while tasks are
# replaced and HAProxy is reloaded. With LONG: 100,000 requests, 500 MB, and a member that dies.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
requests=500 megabytes=20 pause_ms=10 hosts=2
[ -z "${LONG:-}" ] || requests=100100 megabytes=500 pause_ms=0 hosts=3
begin ingress-load $hosts
load nginx $(seq $hosts)
load busybox 2
streams=(/usr/bin/python3 "$top/tests/e2e/lib/ingress/streams.py")

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=streams.test \
    -addext subjectAltName=DNS:streams.test -keyout - >"$LAB_RUN/own.pem" 2>/dev/null

# The machine's own Python serves, in a container.
libraries=$(for folder in /usr /lib /lib64; do [ ! -e $folder ] || echo -n "$folder:$folder:ro, "; done)
w 1 deploy -d -f "$(compose streams <<YAML
services:
  app:
    image: demo/busybox:1
    command: /usr/bin/python3 /streams.py serve
    volumes: [$libraries "${streams[1]}:/streams.py:ro"]
    deploy: {placement: {constraints: [node.hostname == n2]}}
    x-wherry:
      probe: {tcp: {port: 80}}
      ingress:
        - {host: streams.test, certificate: own, port: 80, compress: true}
        - {host: streams.test, certificate: own, port: 80, path: /silent, timeout: 200ms}
        - {host: streams.test, certificate: own, port: 81, path: /socket}
        - {host: streams.test, certificate: own, port: 82, path: /test, protocol: grpc}
secrets: {own: {file: $LAB_RUN/own.pem}}
YAML
)" >/dev/null

# site VERSION ORDER HSTS. Its nginx ends at the signal without finishing anything.
site() {
    w 1 deploy -f "$(compose site <<YAML
services:
  web:
    image: demo/nginx:1
    hostname: v$1
    stop_signal: SIGTERM
    deploy: {replicas: $hosts, update_config: {order: $2, monitor: 100ms}}
    x-wherry: {probe: {tcp: {port: 80}}, drain: 2s, ingress: {host: site.test, port: 80, hsts: $3}}
YAML
)"
}
test_case "the site is deployed" site 1 start-first false
test_case "a silent task runs into the route's time-out" soon status_is 504 1 https://streams.test/silent
soon status_is 200 1 https://site.test/

test_case "gRPC streams, and its status arrives" shows "^one two NOT_FOUND in a trailer" "${streams[@]}" call "$PREFIX.1" "$LAB_RUN/own.pem"
curl -skN --noproxy '*' --connect-to "::$PREFIX.1:" -H "Accept-Encoding: gzip" https://streams.test/events >"$LAB_RUN/events" &
listener=$!
test_case "an event arrives while its answer goes on" soon grep -q "^data: 1" "$LAB_RUN/events"
head -c "${megabytes}000000" /dev/urandom >"$LAB_DATA/upload"
crc=$(python3 -c 'import sys, zlib; print(zlib.crc32(sys.stdin.buffer.read()))' <"$LAB_DATA/upload")
for version in --http1.1 --http2; do
    test_case "$megabytes MB are uploaded by $version" answers "^$crc$" 1 https://streams.test/ -T "$LAB_DATA/upload" -H Expect: -m 600 $version
done
"${streams[@]}" talk "$PREFIX.1" "$LAB_RUN/own.pem" "$LAB_RUN/enough" >"$LAB_RUN/talk" 2>&1 &
talker=$!
test_case "a websocket opens" soon grep -q "^open" "$LAB_RUN/talk"
test_case "the ingress would notice if its client vanished" soon shows "timer:.keepalive" in_host 1 ss -tno state established 'sport = :443'

load_start() { # load_start METHOD
    echo "$(wrk_at 1); wrk.method = '$1'; wrk.body = ''; function delay() return $pause_ms end" >"$LAB_RUN/wrk.lua"
    echo "function response(status, _, body) if status ~= 200 then print(os.date('!%T'), status, body) end end" >>"$LAB_RUN/wrk.lua"
    wrk -t1 -c8 -d1h --timeout 60s -s "$LAB_RUN/wrk.lua" https://site.test/host >"$LAB_RUN/wrk" 2>&1 &
    wrk=$!
}
answered() { tell_proxy 1 "show stat https 1 -1 typed" | awk -F: '/hrsp_2xx/ {print $4}'; }
has_answered() { [ "$(answered)" -ge "$1" ]; }
load_stop() { # load_stop REQUESTS: when this HAProxy has answered so many
    test_case "requests keep being answered" wait_for 120 "$1 requests" has_answered "$1"
    kill -INT $wrk
    wait $wrk
    test_case "none of $(awk '/requests in/ {print $1}' "$LAB_RUN/wrk") failed" none_failed
}
none_failed() { shows "requests in" cat "$LAB_RUN/wrk" && ! grep -qE "Non-2xx|Socket errors" "$LAB_RUN/wrk"; }

pid=$(proxy_pid 1)
load_start POST # which is never repeated
test_case "an update under load, with a new rule" site 2 start-first true
test_case "which took a reload" soon reloaded 1 "$pid"
test_case "an update that stops first" site 3 stop-first true
test_case "the new tasks answer" soon answers "^v3$" 1 https://site.test/host
load_stop $requests
touch "$LAB_RUN/enough"
wait $talker
test_case "the websocket stayed open" shows "^last" cat "$LAB_RUN/talk"
test_case "and so did the events" kill $listener
test_case "a gRPC call that crashes its task gets a 502, not REFUSED_STREAM" \
    shows "^UNAVAILABLE .* 502" "${streams[@]}" call "$PREFIX.1" "$LAB_RUN/own.pem" Crash
test_case "that call is in the log once" test "$(w 1 ingress log streams.test | grep -c "POST streams.test/test/Crash 502 .* streams.app.1$")" = 1

if [ -n "${LONG:-}" ]; then
    load_start GET
    soon has_answered $(($(answered) + 1000))
    host_kill 3
    load_stop $(($(answered) + requests))
fi
finish
