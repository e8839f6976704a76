#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Quotas on three nodes: the nodes' limits add up to the quota, and follow the tasks and their use.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/quota_cases.sh
. "$top/tests/e2e/lib/quota_cases.sh"
begin quota-long 3
# shellcheck source=tests/e2e/lib/docker_client.sh
. "$top/tests/e2e/lib/docker_client.sh"
load busybox 1 2 3
projects=$LAB_RUN/projects
MIB=$((1 << 20))

cli() { w 1 "$@"; }
eventually() { wait_for 40 "$*" "$@" || "$@"; }
on() { echo "$idle_service, shm_size: 300m, deploy: {placement: {constraints: ['node.hostname == n$1']}}"; }

limit_on() { # limit_on NODE GROUP: the kernel's memory limit in MiB
    local dir
    dir=$(host_cgroup "$1")/container/$2
    echo $(($(cat "/sys/fs/cgroup/memory/$dir/memory.limit_in_bytes" "/sys/fs/cgroup/$dir/memory.max" 2>/dev/null || :) / MIB))
}
limit_is() { # limit_is NODE GROUP LEAST MOST
    local limit
    limit=$(limit_on "$1" "$2")
    echo "n$1 allows $limit MiB"
    [ "$limit" -ge "$3" ] && [ "$limit" -le "$4" ]
}
within_quota() { [ $(($(limit_on 1 quota.stack-shop) + $(limit_on 2 quota.stack-shop))) -le 200 ]; }
hold() { cli exec "$1" dd if=/dev/zero "of=/dev/shm/$2" bs=1M "count=$3"; } # hold TASK FILE MEGABYTES

alone() { deploy_text shop "db: {$(on 1)}" && limit_is 1 quota.stack-shop 200 200; }
joined() {
    hold shop.db first 120 && deploy_text shop "db: {$(on 1)}, web: {$(on 2)}" && within_quota &&
        limit_is 1 quota.stack-shop 130 180 && cannot_take shop.web 90 && cli exec shop.db test -s /dev/shm/first
}
follows_use() {
    cli exec shop.db rm /dev/shm/first && eventually limit_is 2 quota.stack-shop 90 110 &&
        hold shop.web first 70 && eventually limit_is 2 quota.stack-shop 120 150 &&
        hold shop.web second 40 && eventually limit_is 2 quota.stack-shop 145 170 && within_quota
}
lowered_below_use() {
    local before
    before=$(identity shop)
    cli quota set shop memory=64m && eventually unwell 'the tasks under this quota use memory 1[0-9]{2} MiB \(quota 64 MiB\)' 1 &&
        eventually limit_is 2 quota.stack-shop 111 130 && cannot_take shop.web 40 &&
        [ "$(identity shop)" = "$before" ] && cli exec shop.web rm /dev/shm/first /dev/shm/second &&
        eventually limit_is 2 quota.stack-shop 16 48 && eventually cli status
}
waits_when_used_up() {
    cli quota set shop memory=200m && eventually limit_is 2 quota.stack-shop 90 110 && hold shop.web first 80 &&
        cli quota set shop memory=64m && eventually limit_is 2 quota.stack-shop 80 95 &&
        deploy_text shop "db: {$(on 1)}, web: {$(on 2)}, late: {$(on 3)}" -d &&
        eventually shows 'waits for free memory in the quota of stack shop' cli why shop.late &&
        cli exec shop.web rm /dev/shm/first && eventually running_is 1 shop.late 1
}
cli quota set shop memory=200m >/dev/null
test_case "a stack on one node has the whole quota there" alone
test_case "a second node gets only what the first does not use" joined
test_case "the nodes' parts follow the use" follows_use
test_case "a quota below the use kills nothing, stops growth, and follows the use down" lowered_below_use
test_case "a task on another node waits until there is memory" waits_when_used_up

state_index() { w 1 status --json | jq '.[0].index'; }
is_quiet() {
    local before
    before=$(state_index)
    sleep 5
    [ "$before" != null ] && [ "$(state_index)" = "$before" ]
}
test_case "idle tasks under a quota write nothing to the state" eventually is_quiet
cli rm shop >/dev/null

two_stacks() {
    cli token create --role deployer --stack blog --stack wiki alice &&
        cli quota set --token alice memory=100m cpus=1 && cli quota set blog cpus=2 &&
        deploy_text blog "app: {$(on 1), cpus: 0.2}" && deploy_text wiki "app: {$(on 1)}" &&
        takes wiki.app 60 && hold blog.app file 60 && cannot_take wiki.app 60
}
cpu_limit_is() { [ "$(cli exec blog.app sh -c 'cat /sys/fs/cgroup/cpu*/cpu.cfs_quota_us /sys/fs/cgroup/cpu.max 2>/dev/null | head -1 | cut -d" " -f1')" = "$1" ]; }
raises_in_place() {
    cli quota set --token alice cpus=0.3 && cli quota set --token alice cpus=1.5 &&
        deploy_text blog "app: {$(on 1), cpus: 1.2}" && eventually cpu_limit_is 120000
}
test_case "a token's stacks share its memory" two_stacks
test_case "a task's own CPU limit can rise within nested quotas" raises_in_place
test_case "the quota outlives its token" eval 'cli token rm alice && cannot_take wiki.app 60'

global_waits() {
    cli node drain n3 && cli quota set agent tasks=2 &&
        deploy_text agent "app: {$idle_service, deploy: {mode: global}}" &&
        cli node activate n3 &&
        eventually unwell 'waits for room in the quota of stack agent' 1 && running_is 1 agent 2 &&
        cli quota set agent tasks=3 && eventually running_is 1 agent 3
}
test_case "a global service does not grow beyond its quota with the nodes" global_waits

full_quota_updates() {
    local web="$idle_service, mem_limit: 32m, deploy: {replicas: 2, update_config: {order: start-first}}"
    cli quota set full memory=64m tasks=2 && deploy_text full "web: {$web}" &&
        deploy_text full "web: {$web, environment: [A=1]}" && eventually running_is 1 full 2
}
test_case "a stack that fills its quota can be updated start-first" full_quota_updates

# Each task takes most of its third of the quota as it starts.
heavy="image: 'demo/busybox:1', pull_policy: never, stop_grace_period: 0s, deploy: {replicas: 3},
    command: [sh, -c, 'dd if=/dev/zero of=/dev/shm/file bs=1M count=36 && exec sleep 100000'],
    healthcheck: {test: 'pidof sleep', interval: 30s, timeout: 30s, start_interval: 1s, start_period: 2m}"
never_killed() { running_is 1 "$1" 3 && lacks 'out of memory|exited with' cli events "$1"; }
has_reported() { cli quota ls --json | jq -e '.[] | select(.name == "tight") | [.nodes[].grant.used_bytes] | add > 100e6'; }
grows_into_its_quota() {
    cli quota set tight memory=120m && deploy_text tight "web: {${heavy/replicas: 3/replicas: 2}, mem_limit: 40m}" &&
        cli scale tight.web=3 && never_killed tight
}
is_drained_stop_first() {
    eventually has_reported && cli node drain n3 && cli node activate n3 && eventually cli status &&
        never_killed tight && cli rm tight
}
test_case "tasks whose limits fill the quota can use them on every node" grows_into_its_quota
test_case "a drain kills none of them" is_drained_stop_first

one_offs_end() {
    cli quota set run tasks=1 && cli run --name first demo/busybox:1 true &&
        eventually cli run -d --name second demo/busybox:1 sleep 100000 &&
        says 'quota of stack run has no room' cli job run run.first && cli rm run
}
test_case "a finished 'wherry run' leaves room for the next" one_offs_end

docker_is_refused() {
    local figures='quota of stack docker-run: memory 80 MiB' id
    cli quota set docker-run memory=64m && says "$figures" d run -d -m 80m demo/busybox:1 true &&
        id=$(d run -d -m 32m demo/busybox:1 sleep 100000) && says "$figures" d update -m 80m --memory-swap 80m "$id" &&
        d rm -f "$id" && shows 137 d wait "$(d run -d demo/busybox:1 dd if=/dev/zero of=/dev/null bs=100M count=1)" &&
        says 'quota of stack full: .*tasks 3' d service update -d --replicas 3 full_web
}
test_case "Docker's API is refused and limited alike" docker_is_refused
no_tasks_in_use() { cli usage --json docker-run | jq -e '[.. | objects | select(.name == "docker-run") | .tasks] == [0]'; }
test_case "containers that have exited or never started are no tasks in the usage" eventually no_tasks_in_use

build_is_limited() {
    local file
    file=$(compose built <<<'services: {web: {build: .}}')
    printf 'FROM demo/busybox:1\nRUN dd if=/dev/zero of=/dev/null bs=300M count=1\n' >"$projects/built/Dockerfile"
    cli quota set built memory=200m && says 'ran out of memory .limit 200 MiB' cli build -f "$file" &&
        compose built <<<'services: {web: {build: {x-wherry: {memory: 400m}}}}' &&
        says 'build would exceed the quota of stack built' cli build -f "$file"
}
test_case "a build gets no more memory than the quota" build_is_limited

sleeper() { # sleeper MODE PORT
    echo "image: 'demo/busybox:1', pull_policy: never, command: [httpd, -f], stop_grace_period: 0s," \
        "ports: ['$2:80'], x-wherry: {sleep: {after: 1s$1}}"
}
sleepers_wake_under_it() {
    cli quota set idle memory=128m &&
        deploy_text idle "frozen: {$(sleeper '' 8081)}, stopped: {$(sleeper ', mode: stop' 8082)}" -d &&
        eventually shows sleeping cli ps idle.frozen && eventually takes idle.frozen 10 && cannot_take idle.frozen 150 &&
        eventually shows sleeping cli ps idle.stopped && eventually takes idle.stopped 10 && cannot_take idle.stopped 150
}
test_case "sleeping tasks wake under their quota" sleepers_wake_under_it

cli quota set mobile memory=64m >/dev/null
deploy_text mobile "app: {$idle_service, deploy: {placement: {constraints: ['node.hostname != n1']}}}" >/dev/null
lost=$(tasks 1 mobile | jq -r '.[0].node' | tr -d n)
host_kill "$lost"
test_case "a lost node's part goes to the node that takes over" \
    eventually eval "limit_is $((5 - lost)) quota.stack-mobile 64 64 && takes mobile.app 30"

restored() {
    local before file=$LAB_RUN/cluster.backup
    cli token create --role deployer --stack saved bob && cli quota set --token bob tasks=1 &&
        cli quota set saved memory=64m disk=50m && deploy_text saved "app: {$idle_service}" || return 1
    before=$(cli quota ls --json | jq -c 'map([.kind, .name, .limits])')
    cli backup "$file" && host_kill 1 && host_kill $((5 - lost)) && host_up 4 && load busybox 4 &&
        w 4 restore "$file" || return 1
    cli() { w 4 "$@"; }
    [ "$(cli quota ls --json | jq -c 'map([.kind, .name, .limits])')" = "$before" ] &&
        eventually takes saved.app 30 && cannot_take saved.app 150 && limit_is 4 quota.token-bob/quota.stack-saved 64 64 &&
        says 'quota of token bob: tasks 2' cli scale saved.app=2
}
for stack in blog wiki agent full idle mobile; do cli rm -d $stack >/dev/null; done
test_case "a restored cluster has its quotas, and enforces them" restored
finish
