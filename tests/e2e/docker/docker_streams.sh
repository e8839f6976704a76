#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Docker's client calls n1 about containers on n2: logs, exec, attach, cp, stats and events.
. "$(dirname "$0")/../lib.sh"
begin docker-streams 2
export DOCKER_HOST=unix://$LAB_RUN/1/docker.sock DOCKER_CONFIG=$LAB_RUN/config DOCKER_CLI_HINTS=false
dir=$LAB_RUN/files c=app.box.1
mkdir "$dir"
head -c 3000000 /dev/urandom >"$dir/noise"
load busybox 2

d() { timeout 120 docker "$@"; }
api() { curl -sS -m 120 --expect100-timeout 120 --unix-socket "$LAB_RUN/1/docker.sock" "http://localhost$1" "${@:2}"; }
is() { diff <(echo "$1") <("${@:2}"); }
status() { api "$@" -o /dev/null -w '%{http_code}\n'; }
late() { sleep 1 && cat; }
# Its input stays open until the command has ended.
terminal() { timeout 120 script -qec "stty rows 33 cols 99; docker $*" /dev/null <>"$dir/keys"; }
mkfifo "$dir/keys"

d events --until 1 # begins the journal
w 1 deploy -f "$(compose app <<'YAML'
services:
  box:
    image: demo/busybox:1
    pull_policy: never
    command: [sh, -c, "echo one; echo two; echo bad >&2; exec cat"]
    stdin_open: true
    init: true
    volumes: [data:/data]
    deploy: {placement: {constraints: [node.hostname == n2]}}
volumes: {data: {}}
YAML
)" app >/dev/null

logs() {
    wait_for 10 "both streams" is $'bad\none\ntwo' eval 'd logs $c 2>&1 | sort' &&
        is $'one\ntwo' d logs $c && is 1 eval 'd logs --tail 1 $c 2>&1 | wc -l' &&
        d logs -t $c | grep -E '^[0-9-]+T[0-9:.]+Z one$' &&
        [ -z "$(d logs --until 1000 $c 2>&1; d logs --since 4000000000 $c 2>&1)" ]
}
test_case "logs keep the streams apart, and take tail and times" logs

follows() {
    timeout 120 docker logs -f $c >"$dir/log" 2>&1 &
    wait_for 10 "old lines" grep two "$dir/log" &&
        d exec $c sh -c 'echo three >/proc/1/fd/1' && wait_for 10 "the new line" grep three "$dir/log"
}
test_case "logs -f shows new lines" follows

test_case "exec: environment, user and folder" is "b 7 /bin" d exec -e A=b -u 7 -w /bin $c sh -c 'echo $A $(id -u) $PWD'
test_case "exec: the exit status" exits 42 d exec $c sh -c 'exit 42'
test_case "exec: a missing program" exits 127 d exec $c nothing
through() { d "$@" <"$dir/noise" | late | cmp - "$dir/noise"; }
test_case "exec: input that ends, and a slow reader" through exec -i $c cat
sized="sh -c 'until stty size | grep -q 33.99; do sleep 0.1; done; echo ready; read n; exit \$n'"
typed() {
    : >"$dir/screen"
    terminal "$@" "$sized" >"$dir/screen" &
    wait_for 20 "the terminal's size" grep ready "$dir/screen" && echo 7 >"$dir/keys"
    exits 7 wait $!
}
test_case "exec -it has the terminal's size and its keys" typed exec -it $c
detached() { d exec -d $c sh -c 'seq 100000; touch /done' && wait_for 20 "its file" d exec $c ls /done; }
test_case "exec -d runs on" detached
exec_id() { api /containers/$c/exec -d "$1" | jq -r .Id; }
plain() {
    local id
    id=$(exec_id '{"Cmd": ["echo", "hi"], "AttachStdout": true}')
    api "/exec/$id/start" -d '{}' -o - | cmp - <(printf '\1\0\0\0\0\0\0\3hi\n') && is 409 status "/exec/$id/start" -d '{}'
}
test_case "exec without an upgrade, and only once" plain
detaches() {
    printf 'POST /exec/%s/start HTTP/1.1\r\nHost: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n\1x\1d' \
        "$(exec_id '{"Cmd": ["cat"], "Tty": true, "AttachStdin": true, "DetachKeys": "ctrl-a,d"}')" |
        timeout 100 socat -t 200 - "unix:$LAB_RUN/1/docker.sock" >"$dir/answer" && grep ' 101 ' "$dir/answer"
}
test_case "the detach keys end a connection" detaches
has_process() { d top $c | grep "$1"; }
hung_up() {
    curl -s --unix-socket "$LAB_RUN/1/docker.sock" -d '{}' >/dev/null 2>&1 \
        "http://localhost/exec/$(exec_id '{"Cmd": ["sleep", "777"], "Tty": true, "AttachStdin": true}')/start" &
    wait_for 10 "the command" has_process 'sleep 777' || return 1
    kill $! && wait_for 10 "its end" not has_process 'sleep 777'
}
test_case "a terminal whose client is killed is hung up" hung_up

copies() {
    mkdir -p "$dir/tree/sub" && cp "$dir/noise" "$dir/tree/sub/a.bin" && ln -s sub/a.bin "$dir/tree/link" &&
        d cp "$dir/tree" $c:/data && d cp $c:/data/tree "$dir/back" && diff -r "$dir/tree" "$dir/back" &&
        d cp $c:/data/tree/. "$dir/content" && diff -r "$dir/tree" "$dir/content" &&
        d cp -L $c:/data/tree/link "$dir/followed" && cmp "$dir/noise" "$dir/followed" &&
        wait_for 10 "no archive left" not compgen -G "$LAB_DATA/2/upload/*"
}
test_case "cp: folders, their content and links" copies
exports() { d export $c | tar t >"$dir/names" && grep -x done "$dir/names" && ! grep -E '^(data|proc)/.' "$dir/names"; }
test_case "export leaves the mounts out" exports
test_case "diff" grep -x 'A /done' <(d diff $c)

test_case "stats" grep -E '^[0-9.]+% [1-9][0-9.]*[KM]iB / ' <(d stats --no-stream --format '{{.CPUPerc}} {{.MemUsage}}' $c)
many_stats() {
    local i pids=()
    for i in $(seq 10); do
        api /containers/$c/stats -N 2>/dev/null | head -3 >"$dir/stats.$i" &
        pids+=($!)
    done
    wait "${pids[@]}"
    jq -se 'length == 30 and all(.memory_stats.usage > 0)' "$dir"/stats.*
}
test_case "many streams of stats" many_stats

refusals() {
    is 400 status /containers/$c/logs && is 400 status "/events?since=soon" && is 404 status /exec/1/json &&
        is 400 status /containers/$c/exec -d '{}' && is 400 status "/containers/$c/resize?h=-1&w=2" -X POST &&
        is 404 status "/containers/$c/archive?path=/none" && is 400 status "/containers/$c/archive?path=/done" -T "$dir/noise" &&
        is 400 status "/containers/$c/archive?path=/" -T "$dir/noise"
}
test_case "bad requests get Docker's status" refusals

there=(--pull never --label wherry.node=n2) box=demo/busybox:1
test_case "run: the first byte of a short run" cmp <(printf x) <(d run --rm "${there[@]}" $box printf x)
test_case "run -i loses nothing to a slow reader" through run -i --rm "${there[@]}" $box cat
test_case "run -it" typed run -it --rm "${there[@]}" $box
before_start() {
    d create --name job "${there[@]}" $box sh -c 'cat /noise; exit 3' && d cp "$dir/noise" job:/ &&
        through start -a job && exits 3 eval 'd start -a job >/dev/null' && d logs -f --tail 0 job &&
        says 'not running' d exec job true && d rm job
}
test_case "cp before the start, and attach to each run" before_start

restarts() {
    d exec $c sh -c 'echo begun; until [ -e /go ]; do sleep 0.2; done; exit 9' >"$dir/begun" &
    local client=$!
    wait_for 10 "the command" grep begun "$dir/begun" && daemon_stop 2 && daemon_start 2 &&
        wait_for 20 "n2" d exec $c touch /go && exits 9 wait $client
}
[ -z "${LONG:-}" ] || test_case "an exec outlives a restart of the other member's daemon" restarts

# The events that are left out depend on how often the cases above polled.
actions() { d events --since 1 --until $(($(date +%s) + 1)) --format '{{.Action}}' "$@" | grep -vE '^(exec_|attach|resize|top)' | xargs; }
has_actions() { wait_for 20 "$1" is "$1" actions "${@:2}" || is "$1" actions "${@:2}"; }
w 1 rm app >/dev/null
test_case "events tell a task's life" has_actions \
    "create start extract-to-dir archive-path archive-path archive-path export kill die stop destroy" -f label=com.docker.swarm.service.name=app_box
test_case "events tell each run" has_actions "create extract-to-dir start die start die destroy" -f container=job

keeps_the_newest() {
    local i
    d run -d --name many --pull never demo/busybox:1 sleep 1000 && d exec many true || return 1
    for i in $(seq 600); do api /containers/many/exec -f --json '{"Cmd": ["n'"$i"'"]}' -o /dev/null || return 1; done
    diff <(seq -f 'exec_create: n%g' 345 600) <(d events --since 1 --until $(($(date +%s) + 1)) --format '{{.Action}}' | sed 's/ *$//')
}
test_case "the last 256 of many events are kept" keeps_the_newest
finish
