#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The daemon is killed, stopped and started under running containers.
. "$(dirname "$0")/../lib.sh"
LAB_PROFILES=${LAB_PROFILES/docker/} # its bridge comes later

begin daemon 1
load busybox 1

file=$(compose app <<'YAML'
name: app
services:
  count:
    image: demo/busybox:1
    command: ["sh", "-c", "i=0; while :; do i=$$((i + 1)); echo line $$i; sleep 0.05; done"]
    stop_grace_period: 1s
  ends:
    image: demo/busybox:1
    command: ["sh", "-c", "while [ ! -e /data/end ]; do sleep 0.1; done; echo last words; exit 42"]
    restart: "no"
    volumes: ["data:/data"]
volumes:
  data:
YAML
)

test_case "deploy" w 1 deploy -f "$file"
id=t$(tasks 1 app.count | jq -r '.[0].id')
pid=$(pids_in 1 "$id" | head -1)
test_case "it has a process" [ -n "$pid" ]
same() { [ "$pid" = "$(pids_in 1 "$id" | head -1)" ]; }

volume=$(find "$LAB_DATA/1/volumes" -maxdepth 1 -name 'app_data*' | head -1)
ends=t$(tasks 1 app.ends | jq -r '.[0].id')
daemon_kill 1
sleep 1
touch "$volume/end"
wait_for 20 "its end" eval '[ -z "$(pids_in 1 "$ends")" ]'
daemon_start 1
test_case "the daemon was killed: the same process runs on" same
failed_with_42() { [ "$(tasks 1 app.ends | jq -r '.[0] | "\(.state) \(.exit_code)"')" = "failed 42" ]; }
test_case "the end that fell into the gap has its true exit code" wait_for 20 "end" failed_with_42
test_case "and its last words" grep -q 'last words' <(w 1 logs app.ends)
no_gap() { # numbers without a hole
    w 1 logs app.count | awk '/line/ {n = $NF; if (last && n != last + 1) {print "gap after " last; bad = 1} last = n} END {exit bad || last < 20}'
}
test_case "no line of the log is lost" wait_for 20 "twenty lines" no_gap

daemon_stop 1
test_case "stopped: the same process runs on" same
daemon_start 1
test_case "started: still the same" same
test_case "it is running and takes commands" wait_for 20 "scale" w 1 scale app.count=2
test_case "the first task was not restarted" [ "$(tasks 1 app.count | jq '[.[] | select(.slot == 1)][0].restarts')" = 0 ]

# As systemd starts it: it says when it answers calls, how it is, and that its loop turns.
daemon_stop 1
socat -u "UNIX-RECV:$LAB_RUN/notify" "CREATE:$LAB_RUN/told" &
manager=$!
wait_for 5 "the service manager" [ -S "$LAB_RUN/notify" ]
NOTIFY_SOCKET=$LAB_RUN/notify WATCHDOG_USEC=2000000 daemon_start 1
told() { grep -aq "$1" "$LAB_RUN/told"; }
test_case "the service manager hears that it is ready" wait_for 10 "READY" told '^READY=1'
test_case "and how the member is" wait_for 10 "the status" told '^STATUS=n1 at .* leader: n1; 2 tasks running here'
beats() { [ "$(grep -ao WATCHDOG=1 "$LAB_RUN/told" | wc -l)" -ge "$1" ]; }
test_case "and that its loop turns" wait_for 10 "the watchdog" beats 5
w 1 scale app.count=3 >/dev/null
nobody_else() { # processes come and go, but some must have been read
    cat /sys/fs/cgroup/*/"$(host_cgroup 1)"/{shim,container/*}/cgroup.procs 2>/dev/null | sed 's,.*,/proc/&/environ,' |
        xargs -r cat >"$LAB_RUN/environments"
    grep -qa PATH= "$LAB_RUN/environments" && exits 1 grep -ao NOTIFY_SOCKET "$LAB_RUN/environments"
}
test_case "no container is told of it" nobody_else
w 1 scale app.count=2 >/dev/null
kill $manager

# The address comes late, as by DHCP. Until then there is a bridge for containers.
late() { # late HOW
    daemon_stop 1
    in_host 1 ip addr flush dev eth0
    daemon_start 1
    test_case "$1: it waits for its address" wait_for 10 "the status" unwell "is waiting for its address" 1
    test_case "$1: and says so to who calls" says "is waiting for its address" w 1 ps
    in_host 1 ip addr add "$PREFIX.1/24" dev eth0
    test_case "$1: and goes on when it comes" wait_for 20 "the member" w 1 ps
    test_case "$1: with that one" [ "$(w 1 node ls --json | jq -r '.[0].address')" = "$PREFIX.1:7400" ]
    test_case "$1: the same process runs on" same
}
late "given by --address"
in_host 1 ip link add docker0 type bridge
in_host 1 ip addr add 172.17.0.1/16 dev docker0
in_host 1 ip link set docker0 up
: >"$LAB_RUN/1.readdressed"
late "found by itself"

# A shim that is killed takes its container along; the task is restarted.
kill -KILL "$(shim_of 1 "$id")"
restarted() { [ "$(tasks 1 app.count | jq '[.[] | select(.slot == 1)][0] | .restarts')" -ge 1 ] && running_is 1 app.count 2; }
test_case "the shim was killed: the task runs again" wait_for 30 "restart" restarted

# A stop under way goes on where it was: one signal, and the end that the task chose.
file=$(compose slow <<'YAML'
name: slow
services:
  bye:
    image: demo/busybox:1
    command: [sh, -c, 'trap "echo told" TERM; echo up; while [ ! -e /data/go ]; do sleep 0.1; done; echo gone']
    stop_grace_period: 5m
    restart: "no"
    volumes: ["data:/data"]
volumes:
  data:
YAML
)
test_case "deploy one that takes its time to end" w 1 deploy -f "$file"
log=$(echo "$LAB_DATA"/1/containers/t"$(tasks 1 slow.bye | jq -r '.[0].id')"/log/1.log)
wait_for 20 "its trap" grep -q 'up$' "$log"
w 1 stop -d slow >/dev/null
test_case "it is told to end" wait_for 20 "signal" grep -q told "$log"
daemon_stop 1
daemon_start 1
stopping() { w 1 why slow | grep -q 'being stopped'; }
test_case "after a restart it is still being stopped" wait_for 20 "stop" stopping
sleep 2 # in which a second signal would come
test_case "and was told once" [ "$(grep -c told "$log")" = 1 ]
touch "$(find "$LAB_DATA/1/volumes" -maxdepth 1 -name 'slow_data*')/go"
none() { [ "$(tasks 1 slow.bye | jq length)" = 0 ]; }
test_case "it ends" wait_for 20 "end" none
finish
