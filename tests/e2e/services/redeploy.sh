#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A deploy ends when its work is done, for every kind of service: the first deploy, one that replaces
# the tasks, one that changes nothing, and one that changes only a limit.
# shellcheck disable=SC2016,SC2034 source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin redeploy 1
# shellcheck source=tests/e2e/lib/docker_client.sh
. "$top/tests/e2e/lib/docker_client.sh"
load busybox 1

job='deploy: {mode: replicated-job}' yearly='x-wherry: {schedule: "@every 8760h"}'
# A row has a name, a pattern for its state after a deploy, whether its program stays or exits, a command
# for after the first deploy, and its Compose keys. A '+' marks the services that run on every change.
services="
replicated+  | running   | stays |            | deploy: {replicas: 2, update_config: {parallelism: 2, monitor: 1ms}}
overlapping+ | running   | stays |            | deploy: {update_config: {order: start-first, monitor: 1ms}}
global+      | running   | stays |            | deploy: {mode: global}
single+      | running   | stays |            | x-wherry: {single: true}
stateful+    | running   | stays |            | x-wherry: {stateful: true}
sleeping+    | running   | stays |            | x-wherry: {sleep: 100ms}, expose: [80]
autoscaled+  | running   | stays |            | x-wherry: {autoscale: {max: 2, cpu: 90}}, cpus: 1
init+        | running   | stays |            | pre_start: [{command: ['true']}]
sidecar+     | running   | stays |            | x-wherry: {sidecar: true}, network_mode: 'service:init'
zero         | running   | stays |            | deploy: {replicas: 0}
stopped      | stopped   | stays | stop       | labels: {}
one-shot+    | running   | exits |            | restart: 'no'
job+         | complete  | exits |            | $job
global-job+  | complete  | exits |            | deploy: {mode: global-job}
rerun-job+   | complete  | exits | job run    | $job
stopped-job  | stopped   | exits | stop       | $job
never-run    | scheduled | exits |            | $job, $yearly
has-run      | scheduled | exits | job run    | $job, $yearly
in-progress  | [a-z]*ing | stays | job run -d | $job, $yearly
dependent+   | running   | stays |            | depends_on: {job: &done {condition: service_completed_successfully}, one-shot: *done}
"
# The same for manifests, with the kind and its spec instead of keys. POD stands for the pod's spec.
selector='selector: {matchLabels: {app: NAME}}, template: {metadata: {labels: {app: NAME}}, spec: {POD}}'
once='template: {spec: {restartPolicy: Never, POD}}'
manifests="
deployment+  | running   | stays |         | apps/v1 Deployment  $selector
replicaset+  | running   | stays |         | apps/v1 ReplicaSet  $selector
statefulset+ | running   | stays |         | apps/v1 StatefulSet $selector
daemonset+   | running   | stays |         | apps/v1 DaemonSet   $selector
pod+         | running   | stays |         | v1 Pod              POD
job+         | complete  | exits |         | batch/v1 Job        $once
cronjob      | scheduled | exits | job run | batch/v1 CronJob    schedule: '0 3 29 2 *', jobTemplate: {spec: {$once}}
suspended    | scheduled | exits | job run | batch/v1 CronJob    schedule: '0 3 * * *', suspend: true, jobTemplate: {spec: {$once}}
"

each() { # each STACK FUNCTION: calls it for each row of the stack's table, with the columns in variables
    local stack=$1 row service state stays action keys command
    while IFS='|' read -r row state stays action keys; do
        [ -n "$row" ] || continue
        row=${row// /} state=${state// /}
        service=${row%+}
        command="echo $service has version $version"
        [ "${stays// /}" = exits ] || command+="; exec sleep 100000"
        "$2" </dev/null
    done <<<"${!stack}"
}

print_service() {
    echo "  $service: {<<: *base, command: [sh, -c, '$command'], $keys}"
}

print_manifest() {
    local api kind spec pod="terminationGracePeriodSeconds: 0, containers: [{name: main, image: 'demo/busybox:1',
    imagePullPolicy: Never, command: [sh, -c, '$command'], resources: {limits: {memory: ${limit}Mi}}}]"
    read -r api kind spec <<<"${keys//NAME/$service}"
    printf '%s\n' --- "apiVersion: $api" "kind: $kind" "metadata: {name: $service}" "spec: {${spec/POD/$pod}}"
}

deploy() { w 1 deploy --timeout 2m -f "$LAB_RUN/projects/$1/compose.yaml" "$1"; }

write_files() {
    {
        echo "x-base: &base {image: 'demo/busybox:1', pull_policy: never, init: true, mem_limit: ${limit}m}"
        echo services:
        each services print_service
    } | compose services >/dev/null
    each manifests print_manifest | compose manifests >/dev/null
}

# The list is taken right after the deploy, so this does not wait for anything that the deploy should have.
check_state() {
    [ "$version" != 1 ] || [ -z "${action// /}" ] || return 0 # its state comes from the command
    local expected="$stack.$service $state "
    [ "$row" = "$service" ] || expected+=updated
    [[ $list =~ $expected ]] || wrong+=("expected: $expected")
}
check_log() { [ "$row" = "$service" ] || grep -q " $service has version $version" <<<"$log" || wrong+=("$service"); }

deploys() { # deploys STACK
    local list wrong=()
    deploy "$1" && list=$(w 1 ls --json "$1" |
        jq -er '.[] | "\(.name) \(.state) \(if .updated == .replicas then "updated" else "" end)"') || return 1
    each "$1" check_state
    [ ${#wrong[@]} = 0 ] || { w 1 ls "$1"; printf '%s\n' "${wrong[@]}"; return 1; }
}

all_have_run() { # all_have_run STACK
    local log wrong=()
    log=$(w 1 logs "$1") || return 1
    each "$1" check_log
    [ ${#wrong[@]} = 0 ] || { echo "version $version has not run in: ${wrong[*]}"; return 1; }
}

keeps_tasks() { # keeps_tasks STACK
    local ids='map(select(.desired == "run").id) | sort' before
    before=$(tasks 1 "$1" | jq -ce "$ids") && deploys "$1" && is "$before" eval "tasks 1 $1 | jq -c '$ids'"
}

act() {
    # shellcheck disable=SC2086 # several words
    [ -z "${action// /}" ] || test_case "$stack.$service: $(xargs <<<"$action")" w 1 $action "$stack.$service"
}

for_both() { # for_both WHAT COMMAND...
    test_case "Compose: $1" "${@:2}" services
    test_case "manifests: $1" "${@:2}" manifests
}
eventually() { wait_for 10 "$1" "$@" || "$@"; }

version=1 limit=64
write_files
for_both "the first deploy ends when its work is done" deploys
each services act
each manifests act

version=2
write_files
for_both "a deploy that replaces tasks ends when its work is done" deploys
for_both "the new version has run" eventually all_have_run
for_both "a deploy without changes ends, and keeps all tasks" keeps_tasks

limit=80
write_files
for_both "a deploy that changes only a limit ends" deploys
test_case "that does not run a job again" is 2 eval 'w 1 job ls --json services.job | jq ".[0].runs[-1].number"'
test_case "Docker's API counts the task of its last run as up to date" is '[2]' \
    get '/tasks?filters=%7B%22service%22:%5B%22services_job%22%5D,%22_up-to-date%22:%5B%22true%22%5D%7D' 'map(.JobIteration.Index)'
w 1 rm -d services >/dev/null
w 1 rm -d manifests >/dev/null

# --- runs that did not succeed --------------------------------------------------------------------
compose retry >/dev/null <<'YAML'
services:
  job:
    image: demo/busybox:1
    network_mode: none
    init: true
    command: [sh, -c, 'echo >>/data/runs; case $$(wc -l </data/runs) in 1) exit 3 ;; 3) exec sleep 100000 ;; esac']
    volumes: [data:/data]
    deploy: {mode: replicated-job, restart_policy: {condition: none}}
volumes: {data: {}}
YAML
test_case "a failed run fails the deploy" says "exited with code 3" deploy retry
test_case "the job succeeds when it is run again" w 1 job run retry.job
test_case "the failed run no longer fails a deploy" deploy retry
test_case "it is no longer reported as a problem" is "No problems found." w 1 why retry
w 1 job run -d retry.job >/dev/null
w 1 job stop retry.job >/dev/null
test_case "a canceled run fails the deploy instead of blocking it" says "its run was canceled" deploy retry
test_case "why says how to run it again" grep "wherry job run retry.job" <(w 1 why retry)
finish
