#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# What a dashboard costs a member: a stream of Docker's stats, then of logs, for each of its
# containers, beside the same member at rest. The aim for stats is less than 5 % of a core.
#
#   streams.sh      BENCH_STREAMS=100, BENCH_SECONDS=20
. "$(dirname "$0")/../e2e/lib.sh"
. "$top/tests/bench/lib.sh"
streams=${BENCH_STREAMS:-100} seconds=${BENCH_SECONDS:-20}
begin bench-streams 1
load busybox 1
w 1 deploy -d -f "$(compose app <<YAML
services:
  box: {image: demo/busybox:1, pull_policy: never, command: [sleep, "100000"], deploy: {replicas: $streams}}
YAML
)" app >/dev/null
wait_for 120 "all containers" running_is 1 app "$streams" || exit 1

measure() { # measure WHAT [PATH-BELOW-A-CONTAINER]
    local before
    rm -f "$LAB_RUN"/stream.*
    [ -z "$2" ] || curl -sNZ --no-progress-meter --parallel-immediate --parallel-max 300 -m $((seconds + 6)) -o "$LAB_RUN/stream.#1" \
        --unix-socket "$LAB_RUN/1/docker.sock" "http://localhost/containers/app.box.[1-$streams]/$2" &
    sleep 5
    before=$(cpu_of "$(daemon_pid 1)")
    sleep "$seconds"
    awk -v what="$1" -v ms=$(($(cpu_of "$(daemon_pid 1)") - before)) -v s="$seconds" \
        -v lines="$(cat "$LAB_RUN"/stream.* 2>/dev/null | wc -l)" \
        'BEGIN {printf "%-24s %5.1f %% of a core, %d lines\n", what, ms / s / 10, lines}'
    wait $!
}
measure "at rest" ""
measure "$streams streams of stats" stats
measure "$streams quiet logs" 'logs?follow=1&stdout=1'
finish
