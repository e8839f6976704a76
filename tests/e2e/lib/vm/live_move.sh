#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tasks move with their memory, through the real CRIU. tests/vm/criu.sh runs this on a kernel on which CRIU works.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/e2e/lib/slot_volumes.sh
. "$top/tests/e2e/lib/slot_volumes.sh"
WAIT_FACTOR=10
begin live 2
load redis 1 2 2>/dev/null

file=$(compose app <<'YAML'
name: app
services:
  cache:
    image: demo/redis:1
    command: [--save, "", --enable-debug-command, local]
    ports: ["6379:6379"]
    deploy: {resources: {limits: {memory: 300M}}}
    x-wherry: {rebalance: false}
YAML
)

redis() { cli exec app.cache.1 redis-cli "$@"; }
other_node() { echo $((3 - $(node_of app.cache.1))); }
fingerprint() { inside app.cache.1 'redis-cli dbsize; redis-cli debug digest; redis-cli info server | grep run_id'; }
fill() {
    cli deploy -f "$file" && redis debug populate 100000 key 1000 &&
        inside app.cache.1 'echo layer >/note; echo volume >/data/note; rm /bin/vi; rm -r /var; mkdir /var; echo memory >/dev/shm/note'
}
test_case "Redis has 100 MB in memory" fill
before=$(fingerprint)
is_intact() {
    equal "$(fingerprint)" "$before" && grep -qx 100000 <<<"$before" &&
        equal "$(inside app.cache.1 'cat /note /data/note /dev/shm/note; ls /var /bin/vi 2>/dev/null; true' | xargs)" "layer volume memory /var:"
}
answers() { exec 3<>"/dev/tcp/$PREFIX.1/6379" && echo PING >&3 && read -rt 20 <&3 && [[ $REPLY = +PONG* ]]; }
has_one_server() { equal "$(pgrep -c redis-server)" 1; }
is_on() { equal "$(node_of app.cache.1)" "$1" && wait_for 10 "one server" has_one_server && is_intact && wait_for 10 "an answer" eval '(answers)'; }

moves() { # with a client that is connected
    local to
    to=$(other_node)
    wait_for 10 "an answer" eval '(answers)' && answers && cli service move --live app.cache.1 "n$to" && is_on "$to"
}
test_case "it moves with every key, its files and its volume" moves
cli cluster events --json | jq -rs 'flatten | map(select(.text | test("with its memory"))) | "# the pause was \(.[1].at_ms - .[0].at_ms) ms"'
is_contained() {
    local pid
    pid=$(pgrep redis-server)
    grep "/t$(field_of app.cache.1 id)$" "/proc/$pid/cgroup" && grep -E '^Seccomp:\s2' "/proc/$pid/status" &&
        equal "$(inside app.cache.1 'cat /sys/fs/cgroup/memory.max')" $((300 << 20))
}
test_case "it has the cgroup and the limits of its new task" is_contained
logs_go_on() { redis debug log still-here && wait_for 10 "the line" prints still-here cli logs app.cache.1; }
test_case "its output is logged" logs_go_on
has_no_checkpoint() { equal "$(find "$LAB_DATA" -name 'pages-*.img')" ""; }
test_case "no checkpoint stays on disk" soon has_no_checkpoint

stays() { # stays PATTERN
    local from
    from=$(node_of app.cache.1)
    prints "stays on n$from: $1" cli service move --live app.cache.1 && is_on "$from"
}
mkdir -p /etc/criu
echo 'page-server' >/etc/criu/default.conf # without the address of one
test_case "after a failed checkpoint it goes on where it was" stays "the checkpoint failed on n.: "
rm -r /etc/criu
program=$(find "$LAB_DATA/$(other_node)/images/layers" -name redis-check-rdb)
size=$(stat -c %s "$program")
printf x >>"$program"
test_case "and after a failed restore" stays "the restore failed on n.: CRIU: .*bad size"
truncate -s "$size" "$program"

drains() {
    local to
    to=$(other_node)
    cli node drain --live "n$((3 - to))" && is_on "$to" && cli node activate "n$((3 - to))"
}
test_case "a drain takes it back" drains
restarts() { replaced_by app.cache.1 cli restart app && equal "$(redis dbsize) $(inside app.cache.1 'cat /data/note')" "0 volume"; }
test_case "a restart gives it new memory, and keeps the volume" restarts

# In cluster mode, Redis holds a lock on a file of the volume.
sed -i 's|local]|local, --cluster-enabled, "yes"]|; s|^    ports:.*|&\n    volumes: ["data:/data"]|; $a volumes: {data: {}}' "$file"
test_case "Redis gets a named volume" fill
before=$(fingerprint)
program=$(find "$LAB_DATA/$(other_node)/images/layers" -name redis-check-rdb)
printf x >>"$program"
stays_with_volume() {
    local from
    from=$(node_of app.cache.1)
    prints "stays on n$from: the restore failed" cli service move --live app.cache.1 "n$(other_node)" && is_on "$from"
}
test_case "which stays with it after a failed restore" stays_with_volume
truncate -s "$size" "$program"
test_case "and otherwise moves with it" moves
test_case "and is there after a restart" restarts
finish
