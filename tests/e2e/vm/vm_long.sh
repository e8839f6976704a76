#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# runtime: vm with real guests. A boot is slow in emulation, so one guest shows many things.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/vm/kernel.sh"
begin vm_long 0
host_up 1
LAB_VM=$vm_kernel host_up 2
cluster_form 1 2 && load busybox 1 2 || exit 1

file=$(compose app <<'YAML'
name: app
x-b: &b {image: "demo/busybox:1", pull_policy: never, networks: [front, back]}
services:
  plain:
    <<: *b
    command: [httpd, -f, -h, /etc]
    hostname: plain
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.hostname == n1]}}
  guest:
    <<: *b
    runtime: vm
    hostname: guest
    command: [sh, -c, "trap 'echo bye >/data/bye; exit' TERM; echo out; echo err >&2; httpd -p 127.0.0.1:81 -h /etc; httpd -f -h /etc & wait"]
    stop_grace_period: 60s
    ports: ["8080:80"]
    volumes: ["data:/data", "data:/locked:ro"]
    secrets: [word]
    read_only: true
    tmpfs: ["/tmp:size=4m"]
    group_add: ["77"]
    cap_drop: [CHOWN]
    ulimits: {nofile: 777, core: -1}
    sysctls: {net.core.somaxconn: 333}
    mem_limit: 64m
    pids_limit: 40
    x-wherry: {probe: {interval: 3s, timeout: 30s, retries: 20, http: {port: 80, path: /hostname}}}
networks: {front: {}, back: {enable_ipv6: true}}
volumes: {data: {}}
secrets: {word: {file: word}}
YAML
)
echo sesame >"${file%/*}/word"
test_case "it deploys, and its probe passes" w 1 deploy -f "$file" --timeout 200s
[ $failed = 0 ] || finish

is() { [ "$1" = "$2" ] || { echo "'$1' is not '$2'"; return 1; }; }
has() { grep -qE -- "$1" <<<"$2" || { echo "no '$1' in: $2"; return 1; }; }
inside() { w 1 exec app.guest sh -c "$1"; }
task() { tasks 1 app.guest | jq -r "[.[] | select(.desired == \"run\")][0].$1"; }
id=t$(task id)
named() { ps -o pid=,comm= -p "$(pids_in 2 "$id" | paste -sd,)" | awk -v c="^$1" '$2 ~ c {print $1}'; }
fetch() { curl -fsS -m "${2:-30}" "http://$1/hostname"; }
stats() { w 1 container stats --no-stream --json app.guest | jq "[.. | .$1? // empty][0]"; }

# --- inside ---------------------------------------------------------------------------------------

test_case "on the member that can" is "$(task node)" n2
test_case "another kernel" inside "[ \$(uname -r) != $(uname -r) ]"
test_case "logs" wait_for 20 "both" eval '[ "$(w 1 logs app.guest 2>&1 | grep -cE "(out|err)$")" = 2 ]'
test_case "secret, ulimits, sysctl" is "$(inside 'cat /run/secrets/word /proc/sys/net/core/somaxconn; ulimit -n; ulimit -c' | xargs)" "sesame 333 777 unlimited"
test_case "read_only" says "Read-only" inside 'touch /x'
test_case "tmpfs, seccomp" inside 'grep " /tmp tmpfs .*size=4096k" /proc/mounts && grep "Seccomp:.2" /proc/1/status'
test_case "capabilities" says "not permitted" inside 'touch /tmp/x && chown 5 /tmp/x'
test_case "users" is "$(w 1 exec -u 12:34 app.guest sh -c 'id -u; id -g' | xargs)" "12 34"
w 1 exec --privileged app.guest sh -c 'mkdir -m 770 /data/ours /data/roots && chgrp 77 /data/ours'
test_case "groups decide who creates files" is "$(w 1 exec -u 12:34 app.guest sh -c 'touch /data/ours/x /data/roots/x' 2>&1)" "touch: /data/roots/x: Permission denied"
test_case "the host keeps a volume read-only" says "touch.*Read-only" w 1 exec --privileged app.guest sh -c 'mount -o remount,rw /locked; touch /locked/x'
test_case "and free of devices" says "not permitted" w 1 exec --privileged app.guest mknod /data/null c 1 3
test_case "an exit code" is "$(inside 'exit 42'; echo $?)" 42
test_case "a missing command" says "/none.*(not found|No such)" w 1 exec app.guest /none
head -c 3000000 /dev/urandom >"$LAB_RUN/noise"
test_case "data both ways" eval 'w 1 exec -i app.guest tee /data/noise <"$LAB_RUN/noise" | cmp - "$LAB_RUN/noise"'
terminal() { script -qec "stty rows 33 cols 99; $WHERRY -H unix://$LAB_RUN/1/wherry.sock exec -t app.guest stty size" /dev/null </dev/null; }
test_case "a terminal" has "33 99" "$(terminal)"
test_case "cp out" eval 'w 1 container cp app.guest:/data/noise "$LAB_RUN/back" && cmp "$LAB_RUN/back" "$LAB_RUN/noise"'
test_case "cp in" eval 'w 1 container cp "${file%/*}/word" app.guest:/data/ && inside "grep sesame /locked/word"'
test_case "cp into a tmpfs is refused, not lost" says "[Rr]ead-only" w 1 container cp "$file" app.guest:/tmp/
test_case "top" has "httpd -f -h /etc" "$(w 1 container top app.guest)"
test_case "stats" is "$(stats memory_limit_bytes) $(stats pids_limit)" "67108864 40"

# --- network --------------------------------------------------------------------------------------

test_case "a published port" wait_for 20 "the port" fetch "$PREFIX.1:8080"
test_case "names, from it" is "$(inside 'wget -qO- http://plain/hostname')" plain
test_case "and to it" is "$(w 1 exec app.plain wget -qO- http://guest/hostname)" guest
six=$(inside 'ip -6 -o address show eth0' | awk '{sub("/.*", "", $4); print $4}')
test_case "IPv6" is "$(w 1 exec app.plain wget -qO- "http://[$six]/hostname")" guest
forwards() {
    nsenter --net="/run/netns/$LAB-1" "$WHERRY" -H "unix://$LAB_RUN/1/wherry.sock" port-forward app.guest 8181:81 >/dev/null 2>&1 &
    wait_for 20 "an answer" in_host 1 curl -fsS -m 30 http://127.0.0.1:8181/hostname
    set -- $?
    kill $!
    return "$1"
}
test_case "port-forward reaches its loopback" forwards
follows() {
    local ip=(nsenter -n -t "$(named qemu)" ip)
    "${ip[@]}" route add 10.1.2.0/24 dev eth0 && wait_for 20 "the route" inside 'ip route | grep 10.1.2.0/24' &&
        "${ip[@]}" route del 10.1.2.0/24 && wait_for 20 "its end" lacks 10.1.2.0/24 inside 'ip route'
}
test_case "it follows changes of its network" follows

# --- limits ---------------------------------------------------------------------------------------

jailed() { is "$(awk '/^(Uid|CapEff|NoNewPrivs|Seccomp):/ {print $2 + 0}' "/proc/$1/status" | xargs)" "$2" && [ ! -e "/proc/$1/root/etc/passwd" ]; }
test_case "QEMU is unprivileged and sandboxed" jailed "$(named qemu)" "65510 0 1 2"
test_case "crun cannot enter the jail by mistake" not crun --root "$LAB_RUN/2/oci" state "$id"
before=$(named wherry-vm)
test_case "endless forks meet the limit" says "can't fork" inside 'trap "kill \$all" EXIT; while :; do sleep 600 & all="$all $!"; done'
test_case "full memory kills the program" is "$(inside 'dd if=/dev/zero of=/dev/null bs=200M count=1' 2>/dev/null; echo $?)" 137
test_case "and is counted" wait_for 20 "the count" eval '[ "$(stats oom_kills)" -ge 1 ]'
test_case "the machine lives on" is "$(named wherry-vm) $(fetch "$PREFIX.2:8080")" "$before guest"
metrics() { in_host 2 curl -fsS -H "Authorization: Bearer $(w 1 token create -q --role viewer)" http://127.0.0.1:7480/metrics; }
test_case "metrics have the guest's limit" has "memory_limit.*guest.* 67108864" "$(metrics)"
test_case "pause" eval 'w 1 container pause app.guest && ! fetch "$PREFIX.2:8080" 2'
test_case "resume" eval 'w 1 container resume app.guest && wait_for 20 "the port" fetch "$PREFIX.2:8080"'

# --- ends -----------------------------------------------------------------------------------------

daemon_kill 2 && daemon_start 2
test_case "it outlives the daemon" wait_for 30 "exec" inside 'test -e /tmp/x'
before=$(pids_in 2 "$id" | paste -sd,)
kill -9 "$(named qemu)"
test_case "QEMU's death leaves no process" wait_for 20 "their end" not ps -p "$before"
test_case "the task starts again, with its network" wait_for 60 "the port" fetch "$PREFIX.1:8080" 5
test_case "and its log says why" has "virtual machine exited" "$(w 1 logs app.guest 2>&1)"
sed -i 's|64m|96m|; s|x-wherry: .*|healthcheck: {test: "touch /tmp/well", interval: 10s, timeout: 30s}|' "$file"
test_case "a new limit and a health check are deployed" w 1 deploy -f "$file" --timeout 200s
test_case "by a new machine, after a clean stop" is "$(inside 'cat /tmp/well && cat /data/bye /sys/fs/cgroup/memory.max' | xargs)" "bye 100663296"

test_case "wherry run, with input" is "$(echo 'grep -c " / virtiofs " /proc/mounts' | w 1 run --rm -i --pull never --runtime vm demo/busybox:1 sh)" 1
run() { w 2 container run --pull never --runtime vm "$@"; }
test_case "run: a program that is not there" says "/none.*(not found|No such)" run --rm demo/busybox:1 /none
run -d --name hog --memory 32m demo/busybox:1 \
    sh -c 'until [ -e /go ]; do sleep 1; done; exec dd if=/dev/zero of=/dev/null bs=200M' >/dev/null
test_case "live limits are refused" says "cannot be resized" w 2 container update --memory 64m hog
w 2 container cp "$file" hog:/go
test_case "running out of memory is told as such" wait_for 30 "its end" eval 'w 2 container inspect hog | jq -e ".[0].state.oom_killed"'
finish
