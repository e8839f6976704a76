#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An hour of deploys, Docker API calls, web UI calls and lost nodes leaves no descriptor, mount or file
# behind. A minute later each daemon's memory is within 1.5 times its idle size.
# MINUTES sets the duration, and PAUSE the seconds between rounds.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin churn 3
load busybox 1 2 3
load redis 1 2 3
w 1 cluster set rebalance=off >/dev/null
token=$(w 1 token create -q browser)
image=demo/busybox:1

standing=$(compose standing <<YAML
services:
  web: {image: $image, command: [httpd, -f, -p, "80"], ports: ["8080:80"], stop_grace_period: 0s, deploy: {mode: global}}
YAML
)
shop=$(compose shop <<YAML
services:
  web:
    image: $image
    command: [sh, -c, "echo started; exec httpd -f -p 80 -h /www"]
    environment: {ROUND: "\${ROUND}"}
    volumes: ["./www:/www:ro"]
    ports: ["8081:80"]
    stop_grace_period: 0s
    healthcheck: {test: [CMD, "true"], interval: 10s}
    deploy: {replicas: 2, update_config: {parallelism: 0, monitor: 1ms}}
  cache: {image: demo/redis:1, stop_grace_period: 0s, deploy: {update_config: {monitor: 1ms}}}
YAML
)
mkdir "${shop%/*}/www"

# --- the activities -------------------------------------------------------------------------------

deploys() {
    echo "$round" >"${shop%/*}/www/index.html"
    ROUND=$round w 1 deploy -f "$shop" && w 2 scale shop.web=3 && w 1 exec shop.web.1 true && w 2 logs shop &&
        w 1 restart shop.cache && { [ $((round % 4)) != 0 ] || w 1 rm shop; }
}

engine() { curl -fsS -m 100 --unix-socket "$LAB_RUN/1/docker.sock" -X "$1" "http://docker$2" "${@:3}"; }
post() { engine POST "$1" -H 'Content-Type: application/json' -d "$2"; }

docker_calls() {
    local exec
    engine GET /events -m 1 # a client that goes away in the middle of a stream
    post "/containers/create?name=c$round" '{"Image": "'"$image"'", "Cmd": ["sh", "-c", "echo up; exec sleep 1000"], "Volumes": {"/data": {}}}' &&
        engine POST "/containers/c$round/start" &&
        exec=$(post "/containers/c$round/exec" '{"Cmd": ["echo", "hello"], "AttachStdout": true}' | jq -er .Id) &&
        post "/exec/$exec/start" '{}' && engine GET "/containers/c$round/stats?stream=0&one-shot=1" &&
        engine GET "/containers/c$round/archive?path=/etc/passwd" -o /dev/null && engine GET '/containers/json?all=1' &&
        engine GET /images/json || return 1
    engine GET "/containers/c$round/logs?stdout=1&follow=1" -m 1
    engine DELETE "/containers/c$round?force=1&v=1"
}

api() { in_host 1 curl -fsS -m 100 -H "Authorization: Bearer $token" -d "$2" "http://127.0.0.1:7480/v1/$1" "${@:3}"; }
is_deployed() { running_is 1 browser 1; }

web_ui() {
    local method text="name: browser
services: {app: {image: '$image', command: [sleep, '${round}000'], stop_grace_period: 0s}}"
    in_host 1 curl -fsS -o /dev/null http://127.0.0.1:7480/ || return 1
    for method in page.rights service.list task.list node.list cluster.health event.list usage.list volume.list image.list; do
        api "$method" '{}' || return 1
    done
    api cluster.wait '{"after": 1000000000, "wait_ms": 20000}' -m 1 # a closed tab
    api compose.start "$(jq -n --arg text "$text" '{text: $text, deploy: true}')" && wait_for 30 "its task" is_deployed && w 1 rm browser
}

is_down() { w 1 node ls --format '{name} {status}' | grep -qx "n$1 down"; }
is_settled() { members_up 1 3 && running_is 1 standing 3 && w 2 node ls && w 3 node ls; }

# Node 3 loses power and node 2 its link, so that two daemons live through the whole run.
lost_node() {
    case $((round % 10)) in
    3) host_kill 3 && wait_for 30 "n3 down" is_down 3 && host_boot 3 ;;
    8) host_cut 2 && wait_for 30 "n2 down" is_down 2 && host_heal 2 ;;
    *) return 0 ;;
    esac && wait_for 60 "all nodes" is_settled
}

churn() {
    local end=$((SECONDS + ${MINUTES:-60} * 60)) activity
    for ((round = 1; SECONDS < end; round++)); do
        for activity in deploys docker_calls web_ui lost_node; do
            $activity >"$LAB_RUN/activity" 2>&1 || { echo "round $round, $activity:"; tail -c 1000 "$LAB_RUN/activity"; return 1; }
        done
        sleep "${PAUSE:-0}"
    done
    echo $((round - 1)) >"$LAB_RUN/rounds"
}

clean_up() {
    local n
    lacks '^shop' w 1 ls -q >/dev/null || w 1 rm shop || return 1
    sleep 3 # until the nodes have noted that no service needs its files
    # Like images, files that were sent with a deploy stay in a cache until they are pruned.
    for n in 1 2 3; do w "$n" volume prune --all --node "n$n" && w "$n" image prune --all && load redis "$n" || return 1; done
}

# --- what a node holds ----------------------------------------------------------------------------

# Lists, with numbers and digests masked, since task IDs change. The Raft log, the usage history and the logs of running
# containers have their own limits.
descriptors() { find "/proc/$(daemon_pid "$1")/fd" -type l -printf '%l\n' | grep -v /raft/; }
mounts() { awk '{print $5}' /proc/self/mountinfo | grep -E "^($LAB_DATA|$LAB_RUN)/$1/"; }
files() { find "$LAB_DATA/$1" "$LAB_RUN/$1" -xdev \( -name raft -o -name rootfs -o -name log -o -name usage \) -prune -o ! -type d -print; }
directories() { find "$LAB_DATA/$1" "$LAB_RUN/$1" -xdev -mindepth 2 -name rootfs -prune -o -type d -print; }
cgroups() { host_cgroup_dirs "$1" | grep '/container/'; }
links() { in_host "$1" ip -br link | cut -d' ' -f1; }
HELD=(descriptors mounts files directories cgroups links)

held() { "$1" "$2" | sed -E "s|$LAB_DATA|DATA|; s|$LAB_RUN|RUN|; s/[0-9a-f]{12,}|[0-9]+/N/g" | sort; }
resident_kb() { awk '$1 == "VmRSS:" {print $2}' "/proc/$(daemon_pid "$1")/status"; }

nothing_left() { # nothing_left WHAT
    local n
    for n in 1 2 3; do
        comm -13 "$LAB_RUN/idle.$1.$n" <(held "$1" "$n") | uniq -c | sed "s/^/n$n/"
    done | { ! grep .; }
}

is_small() { [ $(($(resident_kb "$1") * 2)) -le $((idle_kb[$1] * 3)) ]; }

# --- the run --------------------------------------------------------------------------------------

test_case "a service runs on every node" w 1 deploy -f "$standing"
sleep 60
idle_kb=()
for n in 1 2 3; do
    idle_kb[n]=$(resident_kb $n)
    for what in "${HELD[@]}"; do held "$what" $n >"$LAB_RUN/idle.$what.$n"; done
done

# A pool of threads opens one descriptor at its first job, and keeps it.
use_all_pools() {
    local round=4 n idle
    deploys && docker_calls >/dev/null && web_ui && clean_up && sleep 10 || return 1
    for n in 1 2 3; do
        idle=$LAB_RUN/idle.descriptors.$n
        { grep -v eventfd "$idle" && held descriptors "$n" | grep eventfd; } | sort -o "$idle"
    done
}
test_case "each activity has run once" use_all_pools

test_case "no command fails in ${MINUTES:-60} minutes of churn" churn
test_case "what the churn created is removed" clean_up
sleep 60

echo "     $(cat "$LAB_RUN/rounds") rounds"
for n in 1 2 3; do
    echo "     n$n: ${idle_kb[n]} kB idle, $(resident_kb $n) kB afterwards"
    test_case "the memory of n$n is within 1.5 times its idle size" is_small $n
done
for what in "${HELD[@]}"; do test_case "no $what are left behind" nothing_left "$what"; done
[ $failed = 0 ] || grep -rao '[[:print:]]\{8,\}' "$LAB_DATA"/*/storage | sed 's/^/     | /' # these files are named by a digest
test_case "status says that all is well" w 1 status
finish
