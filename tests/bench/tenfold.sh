#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Backups, git sources, previews and manifests at a usual size and at ten times that, each on a new node. Prints both
# times and their ratio. A ratio well above 10 means that something grows faster than the work.
#
#   tenfold.sh [PART...]    only these of: volumes files sources previews manifests
# shellcheck disable=SC2317,SC2154 # the parts are called by name
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/lib.sh
. "$top/tests/e2e/lib.sh"
declare -A usual=([volumes]=10 [files]=50000 [sources]=20 [previews]=5 [manifests]=20)

must() { "$@" >"$LAB_RUN/out" 2>&1 || { tail "$LAB_RUN/out"; exit 1; }; }

timed() { # timed KEY COMMAND...
    local start
    start=$(now)
    must "${@:2}"
    sample "$1_$size" "$(since_ms "$start")"
}

deploy_volumes() { # deploy_volumes COUNT: v1 and so on, ten to a service
    local i
    must w 1 deploy -f "$({
        echo "services:"
        for i in $(seq 1 10 "$1"); do
            echo "  s$i: {image: 'demo/busybox:1', command: [sleep, '1000000'], volumes: [$(seq "$i" $((i + 9 < $1 ? i + 9 : $1)) | sed 's|.*|v&:/v&|' | paste -sd,)]}"
        done
        echo "volumes: {$(seq -f 'v%g: {}' "$1" | paste -sd,)}"
    } | compose app)"
    must w 1 backup target set --schedule off --key-out "$LAB_DATA/key" "$LAB_DATA/target"
}

back_up_twice() { timed "$1_first" w 1 backup now && timed "$1_again" w 1 backup now; }

volumes() {
    local dir
    deploy_volumes "$1"
    for dir in "$LAB_DATA"/1/volumes/app_v*; do head -c 4096 /dev/urandom >"$dir/file"; done
    back_up_twice volumes
}

files() {
    local i dir=$LAB_DATA/1/volumes/app_v1
    deploy_volumes 1
    for i in $(seq $(($1 / 1000))); do
        mkdir "$dir/$i" && head -c 100000 /dev/urandom | split -b 100 -a 3 - "$dir/$i/"
    done
    sync -f "$dir"
    back_up_twice files
}

start_git() {
    # shellcheck source=tests/e2e/lib/git/lib.sh
    . "$top/tests/e2e/lib/git/lib.sh"
    git_server_start https
}

add_sources() { for i in $(seq "$1"); do w 1 git add "r$i" "$https/r$i" "${trust[@]}" --branch main --interval 1h || return 1; done; }
sync_sources() { for i in $(seq "$1"); do w 1 git sync "r$i" || return 1; done; }

sources() {
    local i
    start_git
    for i in $(seq "$1"); do
        repository "r$i" && echo "services: {a: {image: demo/busybox:1, deploy: {replicas: 0}}}" >"$work/r$i/compose.yaml" && push "r$i"
    done
    timed sources_add add_sources "$1"
    timed sources_poll sync_sources "$1"
}

tasks_are() { [ "$(w 1 ps --json | jq 'map(select(.state == "running")) | length')" = "$1" ]; }
sync_until() { w 1 git sync shop && wait_for 300 "$1 tasks" tasks_are "$1"; }

previews() {
    local branches
    start_git
    repository shop && site shop production && push shop
    must w 1 git add shop "$https/shop" "${trust[@]}" --interval 1h --previews '*' --preview-domain test --preview-limit "$1"
    mapfile -t branches < <(seq -f 'refs/heads/b%g' "$1")
    push shop "${branches[@]/#/HEAD:}"
    timed previews_up sync_until $(($1 + 1))
    push shop "${branches[@]/#/:}"
    timed previews_down sync_until 1
}

manifests() {
    local i
    for i in $(seq "$1"); do
        cat <<YAML
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: a$i}, data: {KEY: value}}
---
{apiVersion: v1, kind: Service, metadata: {name: a$i}, spec: {selector: {app: a$i}, ports: [{port: 80}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: a$i}
spec:
  selector: {matchLabels: {app: a$i}}
  template:
    metadata: {labels: {app: a$i}}
    spec:
      containers: [{name: a, image: "demo/busybox:1", command: [httpd, -f], envFrom: [{configMapRef: {name: a$i}}]}]
YAML
    done >"$LAB_RUN/app.yaml"
    timed manifests_plan w 1 plan -f "$LAB_RUN/app.yaml" app
    timed manifests_deploy w 1 deploy -f "$LAB_RUN/app.yaml" app
}

rows() {
    local key what
    while IFS='|' read -r key what; do
        echo "${key}_ten|$((usual[${key%_*}] * 10)) $what|ms|10 x|${key}_one|${usual[${key%_*}]}"
    done <<'ROWS'
volumes_first|volumes: a first backup
volumes_again|volumes: a backup without changes
files_first|files: a first backup
files_again|files: a backup without changes
sources_add|git sources: add and deploy
sources_poll|git sources: poll each
previews_up|previews: until all run
previews_down|previews: until all are gone
manifests_plan|Deployments: plan
manifests_deploy|Deployments: deploy
ROWS
}

samples_begin tenfold
[ $# -gt 0 ] || set -- volumes files sources previews manifests
for part; do
    for size in one ten; do
        count=$((${usual[$part]:?no such part} * $([ $size = one ] && echo 1 || echo 10)))
        say "$count $part"
        begin bench-tenfold 1
        trap lab_down EXIT
        load busybox 1
        "$part" "$count"
    done
done
# shellcheck disable=SC2119
table
