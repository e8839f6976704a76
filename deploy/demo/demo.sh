#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# demo.sh up     three hosts on this machine form a cluster, run deploy/demo/compose.yaml, lose one
#                host and carry on
# demo.sh down   nothing of it is left
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/hosts.sh"

LAB=wherry-demo
PREFIX=10.99.77
images=$here/../../build/images

say() { printf '\n\033[1m%s\033[0m\n' "$*"; }
run() { # print a command as a user would type it, and do it on host $1
    local n=$1
    shift
    printf '\n[n%s]$ wherry %s\n' "$n" "$*"
    w "$n" "$@"
}
die() {
    echo "demo: $*; see the daemon logs in /run/$LAB/*.log, and run 'make demo-down' to clean up" >&2
    exit 1
}

fetch() { curl -sS -m 5 "http://$PREFIX.$1:8080/"; }

web_count() { # web tasks running on hosts other than $1
    w "$1" ps demo.web --json | jq "[.[] | select(.state == \"running\" and .health == \"healthy\" and .node != \"n$2\" and .desired == \"run\")] | length"
}

all_back() { [ "$(web_count 1 3)" = 3 ] && store_up; }
store_up() { [ "$(w 1 ps demo.store --json | jq '[.[] | select(.state == "running" and .desired == "run")] | length')" = 1 ]; }

up() {
    if lab_find "$LAB"; then
        echo "the demo is already running: run 'make demo-down' to stop it" >&2
        exit 1
    fi
    say "Build the images from Debian packages"
    "$here/images.sh" "$images" web redis || die "failed to build the images"

    say "Start three nodes, each with its own network namespace and daemon"
    lab_up "$LAB" "$PREFIX"
    local n
    for n in 1 2 3; do host_up "$n" --http "$PREFIX.$n:7480" || die "node n$n failed to start"; done
    ls -l "$LAB_RUN"/*/wherry.sock | awk '{print $NF}'

    say "Create the cluster: init on the first node, join on the others"
    run 1 init || die "init failed"
    local token
    token=$(w 1 token -q) || die "failed to get a join token"
    for n in 2 3; do run "$n" join "$PREFIX.1" --token "$token" || die "join failed"; done
    wait_for 30 "three nodes" members_up 1 3 || die "the nodes did not come up"
    run 1 node ls

    say "Load the images on every node"
    for n in 1 2 3; do
        w "$n" image load "$images/web.tar" && w "$n" image load "$images/redis.tar"
    done || die "failed to load the images"

    say "Deploy the stack from any node"
    run 2 deploy -f "$here/compose.yaml" || die "deploy failed"
    run 3 ps

    say "Request the app through each node, wherever its tasks run"
    for n in 1 2 3; do
        printf '$ curl http://%s.%s:8080/\n' "$PREFIX" "$n"
        fetch "$n" || die "request through node n$n failed"
    done

    say "Simulate a power failure on node n3"
    host_kill 3
    local start
    start=$(date +%s%N)
    wait_for 60 "the tasks to move to the other two nodes" all_back || die "the tasks were not rescheduled"
    echo "all tasks are running on the other two nodes after $((($(date +%s%N) - start) / 1000000)) ms"
    run 1 ps
    for n in 1 2; do
        printf '$ curl http://%s.%s:8080/\n' "$PREFIX" "$n"
        fetch "$n" || die "request through node n$n failed"
    done

    say "Open the web UI (your browser will warn once about the node's certificate)"
    run 1 ui
    next_steps
}

next_steps() {
    local sock=unix:///run/$LAB/1/wherry.sock
    say "What to try next"
    cat <<TXT
  export WHERRY_HOST=$sock
  ./wherry status                     show cluster health
  ./wherry ui                         get a new login link for the web UI
  ./wherry ps demo                    list tasks and their nodes
  ./wherry logs -f demo.store         follow a service's logs
  ./wherry scale demo.web=5           add replicas
  ./wherry plan -f deploy/demo/compose.yaml    preview your edits to the file
  ./wherry help all                   list all commands
  sudo deploy/demo/demo.sh boot 3     power node n3 back on
  sudo make demo-down                 remove the demo
TXT
}

case ${1:-} in
up) up ;;
down) ! lab_find "$LAB" || lab_down ;;
kill) lab_find "$LAB" && host_kill "$2" ;;
boot) lab_find "$LAB" && host_boot "$2" ;;
*)
    cat <<TXT
Usage: demo.sh COMMAND

  up       start a three-node cluster on this machine, deploy an app, and fail one node
  down     remove the demo
  kill N   power node N off
  boot N   power node N back on
TXT
    exit 2
    ;;
esac
