#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL under $CUTS power cuts of the primary's node, each at a random moment. A round takes
# over a minute under emulation, because the copies are compared.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-cuts
database_begin

cut_power() {
    local old
    await 120 "two copies" copies_are current && commits_go_on && sleep "0.$RANDOM" && old=$(primary) || return 1
    power_off "$old" && await 30 "a failover" is_primary $((3 - old)) && power_on "$old" && commits_go_on && nothing_is_lost
}
for round in $(seq "${CUTS:-100}"); do
    test_case "power cut $round loses no commit" cut_power
    [ $failed = 0 ] || exit 1
done
database_end
