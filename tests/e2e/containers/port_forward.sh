#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Ports of tasks on another machine, brought here: real servers that publish nothing, much data, many
# connections, a task that is killed, moved, and who may.
. "$(dirname "$0")/../lib.sh"

begin port_forward 2
load busybox 1 2
load nginx 2
load redis 2

file=$(compose fwd <<'YAML'
name: fwd
services:
  page:
    image: demo/nginx:1
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.hostname == n2]}}
  store:
    image: demo/redis:1
    entrypoint: ["redis-server", "--bind", "127.0.0.1"]
    command: []
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.hostname == n2]}}
  echo:
    image: demo/busybox:1
    command: ["sh", "-c", "nc -ll -p 9001 -e yes & nc -ll -p 9002 -e sha256sum & exec nc -ll -p 9000 -e cat"]
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.hostname == n2]}}
YAML
)
w 2 deploy -f "$file" --timeout "${LAB_DEPLOY:-60s}" >/dev/null || { echo "FAIL port_forward: deploy"; exit 1; }
listens() { w 2 exec "fwd.${1%:*}" netstat -ltn | grep -q ":${1#*:} "; }
for server in page:80 store:6379 echo:900{0,1,2}; do wait_for 20 "$server" listens "$server"; done

is() { [ "$1" = "$2" ] || { echo "'$1' is not '$2'"; return 1; }; }

# forward NAME [VARIABLE=VALUE]... TASK PORT...: on host 1; sets pid, and port to the first local one
forward() {
    local out=$LAB_RUN/$1
    shift
    : >"$out" # now: what one before said there is not this one's
    # Not in_host, so that the program itself is what the shell knows.
    nsenter --net="/run/netns/$LAB-1" env WHERRY_HOST="unix://$LAB_RUN/1/wherry.sock" "$@" >"$out" 2>"$out.err" &
    pid=$!
    wait_for 20 "a line in $out" grep -q -- '->' "$out" || { cat "$out.err"; return 1; }
    port=$(sed -n '1s/^[^ ]*:\([0-9]*\) .*/\1/p' "$out")
}

# pass PORT FILE: send it, say that this was all, and write what comes back
# pass PORT FILE N SILENT: N at once get the same back, beside one of port SILENT, which is read from
# only afterwards
cat >"$LAB_RUN/pass.py" <<'PY'
import socket, sys, threading
def dial(port):
    return socket.create_connection(("127.0.0.1", int(port)), timeout=60)
data = open(sys.argv[2], "rb").read()
def both():
    s, got = dial(sys.argv[1]), bytearray()
    def send():
        if data:  # even an empty send would take a reset away from recv
            s.sendall(data)
        s.shutdown(socket.SHUT_WR)
    t = threading.Thread(target=send)
    t.start()
    while piece := s.recv(65536):
        got += piece
    t.join()
    return got
if len(sys.argv) == 3:
    sys.stdout.buffer.write(both())
    sys.exit()
silent, same = dial(sys.argv[4]), []
threads = [threading.Thread(target=lambda: same.append(both() == data)) for _ in range(int(sys.argv[3]))]
for t in threads: t.start()
for t in threads: t.join()
late = silent.makefile("rb").read(5000000)
print(same.count(True), late == b"y\n" * 2500000)
PY
pass() { in_host 1 python3 "$LAB_RUN/pass.py" "$@"; }
head -c $((20 * MB)) /dev/urandom >"$LAB_RUN/big"
head -c 300000 /dev/urandom >"$LAB_RUN/small"
: >"$LAB_RUN/nothing"

servers() {
    forward servers "$WHERRY" port-forward page :80 || return 1
    in_host 1 curl -fsS -m 10 "http://127.0.0.1:$port/" | grep -q 'It works' || return 1
    kill -INT "$pid"
    wait "$pid" || return 1
    forward servers "$WHERRY" port-forward fwd.store.1 6379 && is "$port" 6379 || return 1
    printf 'SET a forwarded\r\nGET a\r\nQUIT\r\n' >"$LAB_RUN/ask"
    is "$(pass 6379 "$LAB_RUN/ask" | tr -d '\r')" $'+OK\n$9\nforwarded\n+OK'
    local rv=$?
    kill -INT "$pid"
    wait "$pid" && return $rv
}
test_case "nginx, and a redis that listens on 127.0.0.1 alone; ctrl-c" servers

forward echo "$WHERRY" port-forward echo :9000 :9001 :9002 :9009 || exit 1
echo_pid=$pid
wait_for 20 "all four ports" awk 'END {exit NR < 4}' "$LAB_RUN/echo"
read -r all yes sum closed < <(sed 's/^[^ ]*:\([0-9]*\) .*/\1/' "$LAB_RUN/echo" | tr '\n' ' ')

much() {
    pass "$all" "$LAB_RUN/big" | cmp - "$LAB_RUN/big" &&
        is "$(pass "$sum" "$LAB_RUN/big")" "$(sha256sum <"$LAB_RUN/big")"
}
test_case "20 MB both ways at once; an answer after the end of what was sent" much

many() { is "$(pass "$all" "$LAB_RUN/small" 40 "$yes")" "40 True"; }
test_case "40 at once, beside one that is not read from until later" many

refused() {
    says 'reset|Reset' pass "$closed" "$LAB_RUN/nothing" &&
        grep -q 'port 9009 of fwd.echo.1 on n2: nothing is listening' "$LAB_RUN/echo.err"
}
test_case "a port on which nothing listens: reset, and said" refused

answers() { pass "$all" "$LAB_RUN/small" | cmp - "$LAB_RUN/small"; }
restarted() { [ "$(tasks 1 fwd.echo | jq '.[0].restarts')" -gt "$1" ]; }
killed() {
    local before
    before=$(tasks 1 fwd.echo | jq '.[0].restarts')
    w 1 container kill fwd.echo.1 && wait_for 30 "an answer" answers &&
        wait_for 20 "the report" restarted "$before"
}
test_case "the task is killed: what comes then waits for its restart" killed

replaced() {
    w 1 restart fwd.echo >/dev/null && answers && grep -q 'is gone; forwarding new connections to fwd.echo.1' "$LAB_RUN/echo.err"
}
test_case "it is replaced: the next connection goes to its successor" replaced

kill -INT "$echo_pid"
wait "$echo_pid"
test_case "ctrl-c ends it" [ $? = 0 ]

token_of() { w 1 token create "$@" --json | jq -r '.[0].token'; }
rights() {
    local viewer other
    viewer=$(token_of --role viewer) other=$(token_of --role deployer --stack shop)
    forward remote WHERRY_HOST="$PREFIX.1" WHERRY_TOKEN="$(token_of --role deployer --stack fwd)" \
        "$WHERRY" port-forward page :80 &&
        in_host 1 curl -fsS -m 10 "http://127.0.0.1:$port/" >/dev/null || return 1
    kill -INT "$pid"
    wait "$pid" &&
        says 'requires the deployer role' in_host 1 env WHERRY_HOST="$PREFIX.1" WHERRY_TOKEN="$viewer" "$WHERRY" port-forward page :80 &&
        says 'no such task' in_host 1 env WHERRY_HOST="$PREFIX.1" WHERRY_TOKEN="$other" "$WHERRY" port-forward fwd.page :80
}
test_case "with a token: a deployer in its stacks, a viewer nowhere" rights
finish
