# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What the kernel enforces of a quota on one node. tenants/quota.sh runs these cases on this machine,
# and vm/tenants_quota.sh on cgroup v2. The caller defines cli, test_case, eventually COMMAND... and
# restart_daemon. Every workload is bounded, so a broken limit fails a case and harms nothing.

idle_service="image: 'demo/busybox:1', pull_policy: never, command: [sleep, '100000'], stop_grace_period: 0s"

deploy_text() { # deploy_text STACK SERVICES OPTION...
    mkdir -p "$projects/$1"
    echo "services: {$2}" >"$projects/$1/compose.yaml"
    cli deploy -f "$projects/$1/compose.yaml" "${@:3}" "$1"
}
shows() { # shows PATTERN COMMAND...: whatever its exit status
    local out
    out=$("${@:2}" 2>&1)
    grep -qE -- "$1" <<<"$out" || { echo "expected '$1' in: $out"; return 1; }
}
takes() { cli exec "$1" dd if=/dev/zero of=/dev/null "bs=$2M" count=1; } # takes TASK MEGABYTES
cannot_take() { takes "$@"; [ $? = 137 ]; }
identity() { cli ps "$1" --json | jq -c 'map([.id, .run, .state])'; }
has_grant() { cli quota ls --json | jq -e --arg name "$1" '.[] | select(.name == $name) | .nodes[0].grant.memory_bytes > 0'; }
quota_groups() { find "$cgroups" -type d -name 'quota.*'; }

running_task_comes_under_it() {
    local before
    before=$(identity old)
    cli quota set old memory=64m && eventually has_grant old &&
        cannot_take old.app 150 && takes old.app 30 && [ "$(identity old)" = "$before" ]
}

fills_memory() {
    cannot_take hog.app 150 && takes hog.app 30 && takes neighbour.app 150 &&
        eventually shows 'out of memory.*the quota of stack hog' cli ps hog
}

# Neither service has a limit, and each amount fits by itself.
shares_memory_with_shm() {
    cli exec hog.other dd if=/dev/zero of=/dev/shm/file bs=1M count=40 && cannot_take hog.app 30 &&
        cli exec hog.other rm /dev/shm/file && takes hog.app 30
}

forks() { cli exec "$1" sh -c "for i in \$(seq $2); do sleep 1000 >/dev/null 2>&1 & done"; } # forks TASK COUNT

fills_process_table() {
    shows "can't fork" forks hog.app 150 &&
        eventually shows 'at the process limit of the quota of stack hog' cli ps hog &&
        eventually shows 'stack hog.*process limit' cli status &&
        [ "$(cat "$(find "$cgroups" -path '*/quota.stack-hog/pids.current')")" -le 60 ] &&
        forks neighbour.app 70
}

fills_cpu() {
    cli quota set old cpus=0.05 && cli restart old &&
        cli exec old.app sh -c 'timeout 300 sh -c "while :; do :; done" >/dev/null 2>&1 &' &&
        eventually shows 'CPU throttled by the quota of stack old' cli ps old &&
        eventually shows "throttled at this quota's CPU limit" cli why old
}

removal_frees_them() {
    cli quota rm hog stray && eventually takes hog.app 150 && eventually takes stray.app 150
}

no_groups() { [ -z "$(quota_groups)" ]; }

quota_cases() { # quota_cases DIRECTORY CGROUP-DIRECTORY
    local stack before other=$idle_service
    projects=$1 cgroups=$2
    ! command -v runc >/dev/null || other+=", runtime: runc"
    for stack in neighbour old stray; do deploy_text $stack "app: {$idle_service}" >/dev/null; done
    before=$(identity neighbour)
    cli quota set hog memory=64m processes=60 >/dev/null
    cli quota set stray memory=64m >/dev/null
    test_case "a stack starts under a quota that was set before" \
        deploy_text hog "app: {$idle_service}, other: {$other}"
    test_case "a running task comes under a new quota without a restart" running_task_comes_under_it
    test_case "a tenant that fills memory is stopped, and its neighbour is not" fills_memory
    if [ -e "$cgroups/cgroup.controllers" ] && grep -q '^/' /proc/swaps; then
        echo "skip its tasks share the memory: cgroup v2 would swap the file out"
    else
        test_case "its tasks share the memory, and /dev/shm counts" shares_memory_with_shm
    fi
    restart_daemon
    test_case "the limits outlive the daemon" eval 'eventually cannot_take hog.app 150 && cannot_take stray.app 150'
    test_case "a tenant that fills the process table is stopped, and its neighbour is not" fills_process_table
    test_case "a tenant that fills the CPU is throttled, and is told so" fills_cpu
    test_case "removing a quota frees running tasks" removal_frees_them
    test_case "the neighbour ran all along" test "$(identity neighbour)" = "$before"
    for stack in hog old; do cli rm $stack >/dev/null; done
    test_case "no quota's cgroup is left" eventually no_groups
}
