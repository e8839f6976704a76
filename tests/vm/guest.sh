#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What runs in the virtual machine, as its first process; the stages are check.sh's. Says
# "ok NAME" or "FAIL NAME" per case on the console.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
w=/wherry/build/bin/wherry
group=/sys/fs/cgroup/service

ok() { echo "ok   vm: $1"; }
fail() { echo "FAIL vm: $1${2:+: $2}"; }
test_case() { # test_case NAME COMMAND...
    local name=$1 out
    shift
    if out=$("$@" 2>&1); then ok "$name"; else fail "$name" "$(tail -5 <<<"$out")"; fi
}
wait_for() { # wait_for SECONDS COMMAND...
    local end=$((SECONDS + 4 * $1)) # an emulated machine on a busy one
    shift
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $end ] || { fail "timed out waiting for" "$*" >/proc/$$/fd/1; return 1; }
        sleep 0.2
    done
}
is() { [ "$1" = "$2" ] || { echo "got '$1', wanted '$2'"; return 1; }; }

# As systemd does for a unit with Delegate=yes: a group of its own, with the controllers.
delegate() {
    echo "+cpu +cpuset +io +memory +pids" >/sys/fs/cgroup/cgroup.subtree_control
    mkdir -p $group
    # The first process is not moved: nobody delegates to that one.
}
daemon() {
    ip link set lo up
    ip link add lan type veth peer name lan0
    ip addr add 10.9.9.1/24 dev lan
    ip link set lan up
    ip link set lan0 up
    # shellcheck disable=SC2016
    bash -c 'echo $$ >'$group'/cgroup.procs; exec setsid "$@"' bash \
        $w node --name vm --data /data/wherry --run /run/wherry --address 10.9.9.1 \
        --cgroup-parent "${group#/sys/fs/cgroup}/groups" >>/data/daemon.log 2>&1 &
    daemon_pid=$!
    wait_for 60 test -S /run/wherry/wherry.sock
}
running() { is "$($w ps shop.web --json | jq '[.[] | select(.state == "running" and .desired == "run")] | length')" "$1"; }
container() { # container SERVICE: the group of its task
    find /sys/fs/cgroup -type d -path "*/$($w ps "$1" --json | jq -r '"t\(.[0].id)"')" | grep -v shim | head -1
}

stop() { # off or reboot, as a machine does when it is asked to
    sync
    mount -o remount,ro /data 2>/dev/null
    echo "DONE" # only now: the host cuts the power when it reads this
    sleep 600
}

runtime_tests() {
    local out status
    echo "# runtime tests on cgroup2"
    out=$(EMULATED=1 TMPDIR=/data timeout 1200 /wherry/build/tests/unit/runtime/container_test 2>&1)
    status=$?
    grep -E '^\[ +(OK|FAILED) +\] test_|ERROR|error|Failure|_test\.c|!=' <<<"$out" | awk '
        $2 == "OK" {print "ok   vm: " $4} $2 == "FAILED" {print "FAIL vm: " $4; next} $2 != "OK" {print}'
    grep -E 'container_start|cgroups' <<<"$out"
    test_case "the runtime tests exit with status 0" is $status 0
}

first() {
    runtime_tests
    test_case "the daemon starts in a delegated group" daemon
    test_case "it makes a cluster" $w init
    test_case "cgroups are version 2" is "$($w status --json | jq -r '.[0].cgroups')" v2
    test_case "an image is loaded" $w image load /wherry/image.tar
    cat >/tmp/shop.yaml <<'YAML'
name: shop
services:
  web:
    image: demo/busybox:1
    command: ["sh", "-c", "date >>/data/starts; while :; do sleep 1; done"]
    volumes: ["kept:/data"]
    stop_grace_period: 1s
    deploy: {resources: {limits: {cpus: "0.5", memory: 32M, pids: 20}}}
  small:
    image: demo/busybox:1
    command: ["sh", "-c", "dd if=/dev/zero of=/big bs=1M count=40; stat -c 'wrote %s' /big; sleep 3600"]
    stop_grace_period: 1s
    storage_opt: {size: 16M}
  narrow:
    image: demo/busybox:1
    command: ["sh", "-c", "dd if=/dev/zero of=/full/old bs=1M count=4; dd if=/dev/zero of=/data/big bs=1M count=40; stat -c 'wrote %s' /data/big; sleep 3600"]
    volumes: ["narrow:/data", "full:/full"]
    stop_grace_period: 1s
  glutton:
    image: demo/busybox:1
    command: ["sh", "-c", "until [ -e /data/go ]; do sleep 1; done; tail /dev/zero"]
    volumes: ["kept:/data"]
    deploy: {restart_policy: {condition: none}, resources: {limits: {memory: 24M}}}
volumes:
  kept: {}
  narrow: {driver_opts: {size: 16M}}
  full: {}
YAML
    test_case "a stack runs" $w deploy -f /tmp/shop.yaml
    touch /data/wherry/volumes/shop_kept/go # a task that fails during the deploy would fail that
    test_case "its service runs" wait_for 30 running 1
    local dir
    dir=$(container shop.web)
    test_case "memory limit" is "$(cat "$dir/memory.max")" 33554432
    test_case "processor limit" is "$(cat "$dir/cpu.max")" "50000 100000"
    test_case "limit of processes" is "$(cat "$dir/pids.max")" 20
    test_case "the containers are in the daemon's own group" test "${dir#"$group"/}" != "$dir"
    test_case "container stats reports CPU, memory and processes" stats_reported "$dir"
    test_case "container pause freezes the cgroup" frozen_after pause 1 "$dir"
    test_case "container ls reports the paused state" state_is paused
    test_case "container resume thaws the cgroup" frozen_after resume 0 "$dir"
    test_case "a service out of memory says so" wait_for 40 out_of_memory
    test_case "a writable layer is limited" wait_for 40 limited small
    test_case "a volume is limited" wait_for 40 limited narrow
    test_case "its list says so" bash -c "$w volume ls | grep -q 'narrow.* of 17 MB'"
    test_case "a volume with content gets a limit" grown
    sync
    echo "READY"
    # The host ends the machine now: its power is cut.
    sleep 600
}
stats_reported() { # stats_reported CGROUP: usage is above zero, and CPU time is not above the kernel's count
    local stats usec
    stats=$($w container stats --no-stream --json shop.web) || return 1
    usec=$(sed -n 's/^usage_usec //p' "$1/cpu.stat")
    echo "$stats" | jq -c .
    [ -n "$stats" ] && jq -e --argjson usec "$usec" '.[0] | .cpu_ns > 0 and .cpu_ns <= $usec * 1000 and .memory_bytes > 0 and
        .memory_limit_bytes == 33554432 and .pids > 0' <<<"$stats"
}
frozen_after() { # frozen_after COMMAND 0|1 CGROUP
    $w container "$1" shop.web && is "$(sed -n 's/^frozen //p' "$3/cgroup.events")" "$2"
}
state_is() { is "$($w container ls --json shop.web | jq -r '.[0].state')" "$1"; }
grown() { # what is there counts, too
    sed -i "s/full: {}/full: {driver_opts: {size: 8M}}/; s/of=.full.old bs=1M count=4; .*wrote/of=\/full\/big bs=1M count=40; stat -c 'wrote/; s/%s' .data.big/%s' \/full\/big/" /tmp/shop.yaml
    $w deploy -d -f /tmp/shop.yaml || return 1
    # shellcheck disable=SC2016
    wait_for 60 bash -c '[ "$(stat -c %s /data/wherry/volumes/shop_full/big)" -gt 1000000 ] && [ "$(stat -c %s /data/wherry/volumes/shop_full/big)" -le 4194304 ]'
}
limited() { # limited SERVICE: less than 40 MB were written, and more than none
    local size
    size=$($w logs --no-history "shop.$1" | sed -n 's/.*wrote //p' | head -1)
    [ -n "$size" ] && [ "$size" -gt 1000000 ] && [ "$size" -le 16777216 ] || { $w logs "shop.$1"; return 1; }
}
out_of_memory() { $w ps shop.glutton | grep -qi "out of memory\|oom"; }

again() { # after the power came back
    test_case "the daemon starts $1" daemon
    test_case "its volume was kept, and it runs again $1" wait_for 60 started "$2"
    test_case "and says so" wait_for 20 running 1
    test_case "the images are whole $1" images
}
started() { is "$(find /data/wherry/volumes -name starts -exec cat {} + | wc -l)" "$1"; }
images() { # images: every blob is what its name says
    local file
    for file in /data/wherry/images/blobs/sha256/*; do
        is "$(sha256sum <"$file" | cut -d' ' -f1)" "$(basename "$file")" || return 1
    done
}

build_says() { # build_says PATTERN STEP
    local out
    mkdir -p /tmp/app
    echo 'services: {web: {build: {x-wherry: {memory: 200m}}}}' >/tmp/app/compose.yaml
    printf 'FROM demo/busybox:1\nRUN %s\n' "$2" >/tmp/app/Dockerfile
    out=$($w build -f /tmp/app/compose.yaml 2>&1 && echo succeeded)
    [[ $out =~ $1 ]] || { echo "$out"; return 1; }
}
builds() {
    daemon && $w init >/dev/null && $w image load /wherry/image.tar &>/dev/null
    mount --make-rshared / # as under systemd
    mount -o remount,nosuid,nodev,noexec /run
    test_case "an image is built" build_says 'inet 169.254.*succeeded' 'ip addr && rm -r /etc/passwd /tmp && mkdir /tmp'
    test_case "a build's memory is limited" build_says 'ran out of memory .limit 200 MiB' 'dd if=/dev/zero of=/dev/null bs=300M count=1'
    rm "$(command -v crun)"
    test_case "runc builds too" build_says succeeded 'touch /new'
    test_case "builds leave no cgroup" test ! -e $group/groups/build
    rm "$(command -v buildah)"
    test_case "a member without buildah says so" build_says 'vm is missing buildah .apt install' true
}

quotas() {
    # shellcheck source=tests/e2e/lib/quota_cases.sh
    . /wherry/quota_cases.sh
    cli() { $w "$@"; }
    eventually() { wait_for 60 "$@" || "$@"; }
    restart_daemon() {
        kill -KILL "$daemon_pid"
        wait "$daemon_pid"
        daemon &>/dev/null
        eventually $w node ls
    }
    daemon && $w init >/dev/null && $w image load /wherry/image.tar &>/dev/null
    quota_cases /tmp $group/groups
}

echo "# stage $1, kernel $(uname -r), up $(cut -d' ' -f1 /proc/uptime) s"
delegate
case $1 in
first) first ;;
cgroup2)
    rm "$(command -v runc)" # skips the runc tests, a third of the time; the first stage runs them
    first
    ;;
builds)
    builds
    stop
    ;;
quotas)
    quotas
    stop
    ;;
cut)
    again "after a power cut" 2
    stop
    ;;
reboot)
    again "after a reboot" 3
    test_case "the stack goes" $w rm shop
    # shellcheck disable=SC2016
    test_case "and nothing of it stays in the cgroups" wait_for 30 bash -c '[ -z "$(find /sys/fs/cgroup -type d -path "*t[0-9]*")" ]'
    stop
    ;;
esac
