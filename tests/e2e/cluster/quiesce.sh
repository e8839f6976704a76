#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An idle cluster rests: raft is quiet and workers end. It wakes for a change, and for a lost leader.
. "$(dirname "$0")/../lib.sh"

begin rest 3
favour 1 2 3

metric() { in_host "$1" curl -fsS -m 5 http://127.0.0.1:7480/metrics | awk -v name="$2" '$1 == name {print $2}'; }
rest() { for n; do [ "$(metric "$n" wherry_raft_resting)" = 1 ] || return 1; done; }
rest_on() { for _ in $(seq 10); do rest "$@" && sleep 0.2 || return 1; done; }
few_threads() { [ "$(find "/proc/$(daemon_pid "$1")/task" -mindepth 1 -maxdepth 1 | wc -l)" -le 10 ]; }
writes() { w "$1" network create "$2"; }

test_case "all members come to rest, and stay there" wait_for 30 "rest" rest_on 1 2 3
test_case "with ten threads at most" wait_for 30 "the end of workers" few_threads 2
start_is_told() { w 2 debug stalls --json | jq -e '.[0].start_us > 0'; }
test_case "a member says how long its start took" start_is_told
roles 1 2 3
test_case "a resting cluster takes a change" writes "$f" first
test_case "and rests again" wait_for 30 "rest" rest_on 1 2 3

roles 1 2 3
others=$(seq 3 | grep -v "$l")
kill -STOP "$(daemon_pid "$l")"
another_leads() { leader_now "$f" | grep -v "$l"; }
test_case "a leader that falls silent is replaced" wait_for 30 "a leader" another_leads
# shellcheck disable=SC2086
test_case "the others rest without it" wait_for 30 "rest" rest_on $others
test_case "they take a change" writes "$f" second
kill -CONT "$(daemon_pid "$l")"
has_second() { w "$l" network ls | grep -q second; }
test_case "it catches up when it comes back" wait_for 30 "the change" has_second
test_case "and all rest" wait_for 30 "rest" rest_on 1 2 3
finish
