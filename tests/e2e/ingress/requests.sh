#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A request runs once and is answered: when its task fails, when its task is replaced, and when most
# nodes are lost. With LONG: the limit of a drain, and a reboot without a majority.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/ingress/lib.sh
. "$top/tests/e2e/lib/ingress/lib.sh"
PATH=$top/tests/e2e/lib/init:$PATH
export LAB_RUN
begin requests 3
load busybox 1 2 3
gates=$LAB_RUN/gates
mkdir "$gates"
libraries=$(for folder in /usr /lib /lib64; do [ ! -e $folder ] || echo -n "$folder:$folder:ro, "; done)

shop() { # shop VERSION REPLICAS [DEPLOY-OPTION...]
    w 1 deploy "${@:3}" -f "$(compose shop <<YAML
services:
  web:
    image: demo/busybox:1
    init: true
    command: /usr/bin/python3 -S /app.py
    environment: {VERSION: v$1}
    volumes: [$libraries "$top/tests/e2e/lib/ingress/app.py:/app.py:ro", "$gates:/gates:ro"]
    ports: ["8080:80"]
    deploy: {replicas: $2, update_config: {order: start-first, monitor: 100ms}}
    x-wherry:
      probe: {tcp: {port: 80}}
      ${drain:+drain: $drain}
      ingress:
        - {host: shop.test, port: 80, allow-http: true}
        - {host: sticky.test, port: 80, sticky: true}
        - {host: lan.test, allow-http: true, port: 80, allow: $PREFIX.0/24}
        - {host: far.test, allow-http: true, port: 80, allow: 192.0.2.0/24}
  client: {image: demo/busybox:1, init: true, command: sleep 9999, deploy: {placement: {constraints: [node.hostname == n3]}}}
YAML
)"
}
serves() { shows "^wherry_ingress_tasks.route=.shop.test.. $2\$" in_host "$1" curl -s http://127.0.0.1:7480/metrics 2>/dev/null; } # serves N TASKS
runs() { w 1 logs shop.web | grep -c "ran [A-Z]* $1\$"; }
ran() { echo "it ran $(runs "$2") times"; [ "$(runs "$2")" = "$1" ]; } # ran TIMES PATH

# --- a task fails ---------------------------------------------------------------------------------

test_case "a site with three tasks is deployed" shop 1 3
soon serves 1 3
soon status_is 200 1 https://shop.test/
soon status_is 200 1 https://sticky.test/
# fails RUNS HOST PATH WARM-UP-REQUESTS CURL-OPTION...: the last request on a connection gets a 502
fails() {
    local urls=()
    [ "$4" = 0 ] || urls=("https://$2/ok[1-$4]")
    shows "^502$" ask 1 -w '\n%{http_code}\n' "${@:5}" "${urls[@]}" "https://$2$3" && soon ran "$1" "$3" &&
        shows "$2$3 502 .* shop.web.[123]( .the task sent no valid response.*)?$" w 1 ingress log "$2"
}
for version in http1.1 http2; do
    for before in 0 6; do
        for how in die reset; do
            what="by $version, after $before others, that gets no response ($how)"
            test_case "a POST $what runs once" fails 1 shop.test "/$how/post-$version-$before" $before --$version -d pay=1
            test_case "a GET $what runs twice" fails 2 shop.test "/$how/get-$version-$before" $before --$version
        done
    done
done
# On a busy site, a POST takes a connection from the pool. A slow machine may need several attempts to make it busy.
refusals() { tell_proxy 1 "show stat" | awk -F, '$2 == "refusal" {n += $8} END {print n + 0}'; }
backend=$(tell_proxy 1 "show map routes.map" | awk '$2 == "shop.test/" {sub(/\|.*/, "", $3); print $3}')
end_pause() { tell_proxy 1 "experimental-mode on; set var proc.p${backend#r} int(0)" >/dev/null; }
fails_when_busy() { # fails_when_busy PATH COMMAND...: the command is given the path, and checks the result
    local before attempt
    before=$(refusals)
    end_pause
    for attempt in $(seq 10); do
        "${@:2}" "$1-$attempt" || return 1
        [ "$(refusals)" = "$before" ] || return 0
    done
    echo "no POST took a pooled connection"
    return 1
}
after_many() { fails 1 shop.test "$2" 100 "--$1" -d pay=1; }
for version in http1.1 http2; do
    for how in die reset; do
        test_case "a POST by $version to a busy site that gets no response ($how) runs once" fails_when_busy "/$how/busy-$version" after_many $version
    done
done
test_case "the log names the causes of such a failure" \
    shows "POST shop.test/reset/busy-.* 502 .*closed an idle connection.*--max-header-size" w 1 ingress log shop.test
fails_unpooled() { before=$(refusals) && after_many http2 /die/paused && equal "$(refusals)" "$before"; }
test_case "after such a failure, POSTs get new connections" fails_unpooled
# HAProxy 2.6 answers 500 then.
after_hint() { end_pause && ask 1 "https://shop.test/ok[1-100]" >/dev/null && shows "^50[02]$" ask 1 -w '\n%{http_code}\n' -d pay=1 "--$1" https://shop.test/{ok,"hint/$1"} && soon ran 1 "/hint/$1"; }
for version in http1.1 http2; do test_case "so does one by $version that gets only an early hint" after_hint $version; done
# Python can take so long to start that the site is no longer busy. So it starts first, and then waits for the other requests.
ends_late() {
    outputs 502 python3 "$top/tests/e2e/lib/ingress/late_end.py" "$PREFIX.1" shop.test "$1" "$LAB_RUN/started" \
        < <(wait_for 30 "the client" rm "$LAB_RUN/started" && ask 1 "https://shop.test/ok[1-100]" >/dev/null) && soon ran 1 "$1"
}
test_case "so does one whose end comes in a frame of its own" fails_when_busy /die/late ends_late
test_case "a GET to a busy site that gets no response runs twice" fails 2 shop.test /die/busy 100
test_case "a GET with a body runs once" fails 1 shop.test /die/body 3 -X GET -d query
test_case "a GET without a sticky cookie runs twice" fails 2 sticky.test /die/new 0
test_case "a GET with a sticky cookie runs twice" fails 2 sticky.test /die/known 2 -b ''
test_case "a POST with a sticky cookie runs once" fails 1 sticky.test /die/order 2 -b '' -d pay=1
head -c 3000000 /dev/zero >"$LAB_RUN/upload"
test_case "an upload that the task has read runs once" fails 1 shop.test /die/upload 0 -T "$LAB_RUN/upload"
head -c 30000000 /dev/zero >"$LAB_RUN/upload"
# HTTP/2 may end with a reset after the response, which some versions of curl report instead.
cut_short() { # cut_short PATH STATUS-PATTERN CURL-OPTION...
    local i
    for i in 1 2 3; do
        ask 1 -T "$LAB_RUN/upload" -H Expect: "${@:3}" "https://shop.test$1-$i"
        soon ran 1 "$1-$i" && soon logged_once "PUT shop.test$1-$i " && logged_once "PUT shop.test$1-$i $2 " || return 1
    done
}
logged_once() { [ "$(w 1 ingress log shop.test | tee /dev/stderr | grep -cE "$1")" = 1 ]; }
errors() { in_host 1 curl -s http://127.0.0.1:7480/metrics | awk '/^wherry_ingress_requests_total.route="shop.test",code="5xx"/ {print $2}'; }
before=$(errors)
for version in http1.1 http2; do
    test_case "an upload by $version that the task aborts runs once and gets a 502" cut_short /abort/$version 502 --$version
done
test_case "aborted uploads count in the metrics" soon eval "[ \$(errors) = $((before + 6)) ]"
# HAProxy notices the abort in a write first for about one upload in a hundred.
many_aborted() {
    local client i
    for client in 1 2 3 4; do
        for i in $(seq 250); do ask 1 -T "$LAB_RUN/upload" -H Expect: --http2 "https://shop.test/abort/many-$client-$i"; done >/dev/null 2>&1 &
    done
    wait
    soon ran 1000 '/abort/many-.*'
}
[ -z "${LONG:-}" ] || test_case "none of 1,000 aborted uploads runs twice" many_aborted
test_case "an upload that the task refuses early runs once" cut_short /refuse/http2 "(413|502)" --http2
test_case "a POST that only looks like gRPC runs once" fails 1 shop.test /die/grpc 0 -H "Content-Type: application/grpc" -d x
for version in http1.1 http2; do
    test_case "20 kB of cookies reach the task by $version" status_is 200 1 https://shop.test/ --$version -H "Cookie: c=$(printf %020000d 0)"
    test_case "110 cookies reach the client by $version" answers "^set-cookie: c109=" 1 https://shop.test/cookies --$version
done
large=(-H "Cookie: a=$(printf %040000d 0)")
logged() { soon shows "$1.*--max-header-size" w 1 ingress log; }
# Newer versions of HAProxy answer 431.
test_case "a request with too many bytes of headers is refused" status_is "(400|431)" 1 https://shop.test/ --http1.1 "${large[@]}"
test_case "the log names the limit for such a request" logged "(400|431) .*the request is malformed"
for method in GET POST; do
    test_case "too large a response to a $method is a 502" status_is 502 1 https://shop.test/cookies/400 -X $method
    test_case "the log names the limit for the response to a $method" logged "$method shop.test/cookies/400 502 .* shop.web.[123] "
done
test_case "a response that repeats Transfer-Encoding is a 502" status_is 502 1 https://shop.test/chunked-twice/1
test_case "the log names that header" logged "GET shop.test/chunked-twice/1 502 .*Transfer-Encoding"
test_case "a header limit that is too low is refused" says "from 15k to 1024k" w 1 ingress set --max-header-size 1k
test_case "the header limit can be raised" shows "^max-header-size 1024k" w 1 ingress set --max-header-size 1m
test_case "other settings leave the header limit" shows "^max-header-size 1024k" w 1 ingress set --trust none
for version in http1.1 http2; do
    test_case "40 kB of cookies then reach the task by $version" soon status_is 200 1 https://shop.test/ --$version "${large[@]}" -d x
    test_case "44 kB of cookies then reach the client by $version" answers "^set-cookie: c109=" 1 https://shop.test/cookies/400 --$version
done

from_task() { w 1 exec shop.client wget -qO- --header "Host: $2" "${@:3}" "http://$PREFIX.$1/"; } # from_task N HOST [OPTION...]
for n in 2 3; do
    test_case "allow admits a task on n3 as that node, through n$n" soon shows "^v1 for=" from_task $n lan.test
    test_case "allow refuses a task whose node it refuses, through n$n" says 403 from_task $n far.test
done
test_case "allow does not admit a proxy's clients as its node" says 403 from_task 3 lan.test --header "X-Forwarded-For: 203.0.113.1"
in_host 2 ip address add 10.212.134.200/32 dev lo
in_host 1 ip route add 10.212.134.200 via "$PREFIX.2"
test_case "allow does not take a client in the unused part of the pool for a task" outputs 403 \
    in_host 2 curl -s -o /dev/null -w '%{http_code}' --interface 10.212.134.200 -H "Host: lan.test" "http://$PREFIX.1/"
in_host 1 ip route del 10.212.134.200
in_host 2 ip address del 10.212.134.200/32 dev lo
reloads=$(grep -c "HAProxy reloaded" "$LAB_RUN/3.log")
w 1 deploy -f "$(compose late <<<'services: {client: {image: demo/busybox:1, init: true, command: sleep 9999, deploy: {placement: {constraints: [node.hostname == n3]}}}}')" >/dev/null
test_case "allow admits a task of a new stack" soon shows "^v1 for=" w 1 exec late.client wget -qO- --header "Host: lan.test" "http://$PREFIX.3/"
test_case "a new stack does not reload HAProxy" equal "$(grep -c "HAProxy reloaded" "$LAB_RUN/3.log")" "$reloads"
test_case "a task sees the client of a POST" answers "for=$PREFIX.254$" 1 https://shop.test/ -d x
test_case "the client of a POST does not learn the task's name" lacks '[Ww]herry-[Tt]ask' ask 1 https://shop.test/ -d x -i --fail
test_case "a GET that crashes tasks leaves one of three" fails 2 shop.test /crash 0
test_case "the next POST finds the task that is left" status_is 200 1 https://shop.test/ -d x
soon serves 1 3
# A crashed task is soon taken out, so a wrong port stands in for it.
all_posts_served() { outputs 200 eval "ask 1 -d x -w '%{stderr}%{http_code}\n' 'https://shop.test/ok[1-200]' 2>&1 >/dev/null | sort -u"; }
read -r server address < <(tell_proxy 1 "show servers state $backend" | awk '$4 ~ /:/ {print $4, $5}')
end_pause
retries() { tell_proxy 1 "show stat" | awk -F, -v b="$backend" -v s="$server" '$1 == b && $2 == s {print $17}'; }
before=$(retries)
tell_proxy 1 "set server $backend/$server addr $address port 9" >/dev/null
test_case "POSTs to a busy site go to another task if one refuses the connection" all_posts_served
test_case "some of them were refused first" test "$(retries)" -gt "$before"
tell_proxy 1 "set server $backend/$server addr $address port 80" >/dev/null

# --- a task is replaced ---------------------------------------------------------------------------

shop 1 1 >/dev/null
version=1
# survives NAME COMMAND...: the command's request to /hold/NAME is answered by a task that is being replaced
survives() {
    "${@:2}" >"$LAB_RUN/held" 2>&1 &
    soon ran 1 "/hold/$1" && shop $((version + 1)) 1 -d && soon shows "finishing its requests" w 1 ps shop.web
    touch "$gates/$1"
    wait $!
    shows "^v$version " cat "$LAB_RUN/held"
}
settled() { shop "$version" 1 && [ "$(tasks 1 shop.web | jq '[.[] | select(.state == "running")] | length')" = 1 ] && serves 1 1 && serves 2 1; }
update_case() {
    soon settled >/dev/null
    test_case "an update waits for $1" survives "${@:2}"
    version=$((version + 1))
}
update_case "a POST through the ingress" post ask 2 https://shop.test/hold/post -d pay=1
update_case "a request to a published port" port curl -sS --noproxy '*' "http://$PREFIX.2:8080/hold/port"
update_case "a request to the service's address" name w 1 exec shop.client wget -qO- http://web/hold/name

soon settled >/dev/null
waits() { cat "$LAB_RUN"/[123].log | grep -c "finishing its requests"; }
before=$(waits)
exec {idle}<>"/dev/tcp/$PREFIX.2/8080" {socket}<>"/dev/tcp/$PREFIX.2/80"
# The shell's printf sends each line in a segment of its own.
printf 'GET / HTTP/1.1\r\nHost: shop.test\r\n\r\n' >&$idle
printf 'GET /socket HTTP/1.1\r\nHost: shop.test\r\nConnection: upgrade\r\nUpgrade: test\r\n\r\n' >&$socket
test_case "a client keeps a connection open" timeout 60 grep -m1 for= <&$idle
test_case "another has a websocket" timeout 60 grep -m1 "^HTTP/1.1 101" <&$socket
sleep 0.1 # the kernel must see that the client spoke last, as it does with a pong
echo pong >&$socket
ask 1 https://shop.test/ >/dev/null
version=$((version + 1))
soon settled >/dev/null
test_case "an update does not wait for idle connections or websockets" test "$(waits)" = "$before"
exec {idle}>&- {socket}>&-

# A stopped HAProxy keeps its node from taking the old task out, as a slow reload does.
drain=100ms
soon settled >/dev/null
old_runs() { tasks 1 shop.web | jq -e 'any(.desired != "run" and .state == "running")'; }
slow=$(proxy_pid 2)
kill -STOP "$slow"
version=$((version + 1))
shop $version 1 -d >/dev/null
soon old_runs >/dev/null
sleep 4 # longer than the drain time, and than a silent node is waited for
test_case "a fixed drain time does not end while a node still sends" old_runs
kill -CONT "$slow"
test_case "the update ends once that node has stopped sending" soon settled
drain=

if [ -n "${LONG:-}" ]; then
    ask 2 https://shop.test/hold/never -i -d pay=1 >"$LAB_RUN/never" &
    never=$!
    soon ran 1 /hold/never >/dev/null
    version=$((version + 1))
    test_case "an update ends although a request does not" shop $version 1
    wait $never
    test_case "the request that outlasts the drain gets a 502" grep "^HTTP/2 502" "$LAB_RUN/never"
fi

# --- a task is stopped ----------------------------------------------------------------------------

answered_despite() { # answered_despite NAME COMMAND...: the task answers /hold/NAME before that stops it
    local client
    ask 3 "https://shop.test/hold/$1" -d pay=1 >"$LAB_RUN/held" 2>&1 &
    client=$!
    soon ran 1 "/hold/$1" && "${@:2}" && soon shows "finishing its requests" w 3 ps shop.web && soon serves 3 0
    local status=$?
    touch "$gates/$1"
    wait "$client"
    [ "$status" = 0 ] && shows "^v$version " cat "$LAB_RUN/held"
}
soon settled >/dev/null
soon serves 3 1 >/dev/null
test_case "'wherry stop' waits for a request" answered_despite stop w 1 stop -d shop.web
w 1 start shop.web >/dev/null
w 1 move shop.web.1 n2 >/dev/null 2>&1
on_n2() { tasks 1 shop.web | jq -e 'all(.node == "n2")' && settled && serves 3 1; }
soon on_n2 >/dev/null
echo stopping >"$LAB_RUN/system-state"
test_case "a shutdown waits for a request" answered_despite shutdown kill -TERM "$(daemon_pid 2)"
test_case "and then the daemon exits" soon not daemon_alive 2
rm "$LAB_RUN/system-state"
host_kill 2
host_boot 2
soon members_up 1 3 >/dev/null

# --- most nodes are lost --------------------------------------------------------------------------

shop $version 3 >/dev/null
soon serves 3 3
on_n3() { tasks 3 shop.web | jq -e 'any(.node == "n3" and .state == "running")'; }
test_case "n3 has one of the tasks" on_n3
client=$(pids_in 3 "t$(tasks 3 shop.client | jq '.[0].id')" | head -1)
in_client() { nsenter -t "$client" -n "$@"; }
names_are() { [ "$(in_client busybox nslookup -type=a tasks.web 169.254.1.1 | grep -c '^Name:')" = "$1" ]; }
all_answered() { [ "$("$@" -sS -m 20 --noproxy '*' -H 'Connection: close' --fail-early | grep -c "^v$version ")" = 12 ]; }
web_address=$(in_client busybox nslookup -type=a web 169.254.1.1 | awk '/^Address/ {last = $2} END {print last}')
test_case "the name lists three tasks" soon names_are 3
host_cut 1
host_cut 2
test_case "without a leader, the ingress leaves out silent nodes" soon serves 3 1
test_case "without a leader, the name lists only the task that answers" names_are 1
test_case "without a leader, the published port answers every connection" all_answered curl "http://$PREFIX.3:8080/[1-12]"
test_case "without a leader, the service's address answers every connection" all_answered in_client curl "http://$web_address/[1-12]"
if [ -n "${LONG:-}" ]; then
    host_kill 3
    host_boot 3
    test_case "after a reboot without a majority, the site answers" soon status_is 200 3 http://shop.test/
    test_case "after that reboot, the ingress leaves out silent nodes" soon serves 3 1
    test_case "after that reboot, the port answers every connection" all_answered curl "http://$PREFIX.3:8080/[1-12]"
fi
daemon_kill 1
daemon_kill 2
host_heal 1
host_heal 2
test_case "nodes that answer again get requests, even without their daemons" soon serves 3 3
test_case "HAProxy took every command" exits 1 grep "HAProxy rejected" "$LAB_RUN"/[123].log
finish
