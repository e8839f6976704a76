#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A node's disk is frozen, as for a snapshot of its VM, while changes are made. Its daemon goes on answering.
. "$(dirname "$0")/lib.sh"
begin_disks frozen 2 400
load busybox 1 2
# The daemons log to their disks, as they do without systemd.
for n in 1 2; do
    daemon_stop $n
    ln -sf "$LAB_DATA/$n/daemon.log" "$LAB_RUN/$n.log"
    daemon_start $n
done
caught_up 1 2
wait_for 30 "both nodes" members_up 1 2
w 1 deploy -f "$(compose app <<'YAML'
name: app
services:
  box: {image: demo/busybox:1, command: [sleep, "100000"], stop_grace_period: 0s, deploy: {replicas: 2}}
YAML
)" >/dev/null

briefly() { WHERRY_HOST=unix://$LAB_RUN/$1/wherry.sock timeout 20 "$WHERRY" "${@:2}"; }
change_often() { while [ -e "$LAB_RUN/changing" ] && w "$1" token create -q >/dev/null; do echo >>"$LAB_RUN/acknowledged"; done; }
answers_for() { # answers_for N SECONDS
    local end=$((SECONDS + $2))
    while [ "$SECONDS" -lt "$end" ]; do
        briefly "$1" ps --stale >/dev/null || return 1
        sleep 0.5
    done
}
freeze() { # freeze N WHO
    local jobs=()
    touch "$LAB_RUN/changing"
    change_often "$1" &
    jobs+=($!)
    sleep 0.3
    fsfreeze -f "$LAB_DATA/$1"
    w "$1" image load "$images/busybox.tar" >/dev/null 2>&1 &
    jobs+=($!)
    w "$1" volume rm missing >/dev/null 2>&1 & # writes a log line
    jobs+=($!)
    test_case "$2 answers while its disk is frozen" answers_for "$1" 5
    fsfreeze -u "$LAB_DATA/$1"
    rm "$LAB_RUN/changing"
    wait "${jobs[@]}"
}
before=$(tasks 1 app | jq -c 'map(.id)')
downs=$(grep -c 'is down' "$LAB_RUN/1.log")
freeze 2 "a follower"
freeze 1 "the leader"
test_case "no node counted as down" [ "$(grep -c 'is down' "$LAB_RUN/1.log")" = "$downs" ]
test_case "no task was replaced" [ "$(tasks 1 app | jq -c 'map(.id)')" = "$before" ]
test_case "the log has the lines from the freeze" grep -q 'volume.remove' "$LAB_RUN/1.log"
for n in 1 2; do daemon_kill $n; done
for n in 1 2; do daemon_start $n; done
caught_up 1 2
test_case "every acknowledged change survives a kill" [ "$(w 2 token ls --json | jq length)" -gt "$(wc -l <"$LAB_RUN/acknowledged")" ]
disks_finish
