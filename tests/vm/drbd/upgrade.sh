#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two copies that 0.10.0 has made keep every commit while the nodes are upgraded one by one, and fail over afterwards.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
name=replicas-upgrade
RELEASE=0.10.0
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
current=$WHERRY
replicas_begin "$name" "$previous"
database_begin
test_case "the database commits under the old release" settles

level_is() { [ "$(w 3 status --json | jq '.[0].level')" = "$1" ]; }
is_upgraded() { lacks "$RELEASE" w 3 node inspect "n$1" && members_up 3 3; }
upgrades() {
    guest "$1" "rm -r \$DATA/programs" && end_process "$1" /run/wherry.pid && await 60 "n$1" is_upgraded "$1" && settles
}
moves() { await 60 "a move" eval "w 3 volume move shop_db n$1; is_primary $1" && settles; }
started_at() { sql 'select pg_postmaster_start_time()'; }

first=$(primary) second=$((3 - first))
test_case "the node of the second copy is upgraded" upgrades "$second"
test_case "the primary moves to the new release" moves "$second"
test_case "and back to the old one" moves "$first"
before=$(started_at)
test_case "the node of the primary is upgraded" upgrades "$first"
test_case "the level is still the old one" level_is "$previous_level"
WHERRY=$current
daemon_stop 3
daemon_start 3
test_case "the level rises with the witness" await 60 "the new level" level_is "$current_level"
runs_on() { settles && [ -n "$before" ] && [ "$(started_at)" = "$before" ]; }
test_case "the database has not been restarted" runs_on
test_case "status says that all is well" await 30 "a good status" w 3 status

fails_over() { power_off "$first" && await 60 "a failover" is_primary "$second" && commits_go_on && power_on "$first" && settles; }
test_case "the second copy takes over after a power cut, and the first catches up" fails_over
database_end
