#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL under $CUTS power cuts of the primary's node, each at a random moment.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-cuts
database_begin

cut_power() {
    local old
    commits_go_on && sleep "0.$RANDOM" && old=$(primary) || return 1
    power_off "$old" && await 30 "a failover" is_primary $((3 - old)) && power_on "$old" && commits_go_on && nothing_is_lost && catches_up
}

# Most of a round is the comparison of the copies. Only the first rounds have the slowest kind: encrypted, and beside commits.
KEEP_WRITING=1
for round in $(seq "${CUTS:-100}"); do
    if [ "$round" = 6 ]; then
        KEEP_WRITING=
        test_case "encryption is turned off" w 3 network encrypt off
        test_case "the copies connect directly" replicates_by "$PREFIX.2"
    fi
    test_case "power cut $round loses no commit" cut_power
    [ $failed = 0 ] || exit 1
done
database_end
