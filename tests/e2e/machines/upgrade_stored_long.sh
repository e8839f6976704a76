#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The stored cluster of the previous release uses backups, git, sleep, quotas, manifests and the encrypted network. It runs on the binaries of
# that release, and is upgraded node by node while clients ask it and a backup runs.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/release/lib.sh
. "$top/tests/release/lib.sh"
name=upgrade-stored
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"

begin upgrade-stored 0
stored_network
WHERRY=$previous/wherry test_case "release $RELEASE opens its cluster" stored_open "$release/$RELEASE/stored.tar.xz"
test_case "its services run" wait_for 30 "its services" stored_runs
all_answer() { serves_on 8082 "the sleeping page" && serves_on 8083 "the first commit" && visit_site acme.test 2; }
test_case "and answer" wait_for 30 "the sites" all_answer
[ "$failed" = 0 ] || finish

# Every twentieth round leaves the sleeper time to fall asleep.
ask() {
    local n=0
    while [ -d "$LAB_RUN" ] && [ ! -e "$LAB_RUN/stop" ]; do
        all_answer >"$LAB_RUN/answer" 2>&1 || { date +%T.%N && cat "$LAB_RUN/answer"; } >>"$LAB_RUN/unanswered"
        n=$((n + 1))
        echo >>"$LAB_RUN/asked"
        [ $((n % 20)) != 0 ] || sleep 1.5
    done
}
rounds() { wc -l <"$LAB_RUN/asked"; }
has_asked() { [ "$(rounds)" -ge "$1" ]; }
: >"$LAB_RUN/asked"
running_tasks() { w 1 ps --json | jq -c 'map(select(.state == "running") | {id, run, node, service}) | sort_by(.id)'; }
before=$(running_tasks) upgrade_began=$SECONDS
ask &
client=$!

upgrade() { stop_for_upgrade "$1" && daemon_start "$1" && wait_for 60 "three nodes" members_up "$1" 3 && soon has_asked $(($(rounds) + 7)); }
at_level() { w 1 status --json | jq -e ".[0].level $1"; }
test_case "n2 is upgraded" upgrade 2
test_case "old and new nodes make a backup together" w 2 backup now tenant
test_case "and check it" w 2 backup verify
w 1 backup now --detach shop >/dev/null
for n in 3 1; do test_case "n$n is upgraded" upgrade $n; done
test_case "the feature level rises" wait_for 30 "the new level" at_level "> $previous_level"

touch "$LAB_RUN/stop"
wait $client
all_were_answered() { [ ! -e "$LAB_RUN/unanswered" ] || { cat "$LAB_RUN/unanswered" && return 1; }; has_asked 20; }
test_case "no request failed" all_were_answered
# On a busy machine a daemon can take so long to start that its node counts as down.
# Those of its tasks that have no volume may then be replaced.
same_tasks() {
    local events down stateful changed
    events=$(w 1 events --since "$((SECONDS - upgrade_began + 1))s") || return 1
    down=$(awk '$3 == "node" && / is down$/ {print $4}' <<<"$events")
    stateful=$(w 1 volume ls --json | jq -ce 'map(.services[]) | select(index("shop.rows"))') || return 1
    changed=$(running_tasks | jq -c --argjson before "$before" --arg down "$down" --argjson stateful "$stateful" '
        map(.id) as $ids | ($down | split("\n")) as $down |
        ($before | map(select(IN(.node; $down[]) and (IN(.id; $ids[]) or IN(.service; $stateful[]) | not)))) as $replaced |
        ($before - $replaced - .) + if length == ($before | length) then [] else ["\(length) tasks run"] end')
    equal "$changed" '[]' || { tail -19 <<<"$events"; return 1; }
}
test_case "no task was restarted" same_tasks
# From now on, backups of the state have a feature level that the previous release refuses.
test_case "the spare machine is upgraded" eval 'stop_for_upgrade 4 && daemon_start 4'
tenants_cases "after the upgrade"
! has_lifecycle || lifecycle_cases "after the upgrade"
test_case "everything is backed up again" w 1 backup now
test_case "and all backups are intact" w 1 backup verify --read-all
finish
