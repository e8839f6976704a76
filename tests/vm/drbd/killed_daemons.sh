#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL's volume is converted, moved, failed over, grown and converted back, while each daemon
# is killed once at every step of each of these (guest.sh).
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-kills
test_case "the database is created" create_shop
test_case "the nodes boot with DRBD" replicas_boot

# with_kills STEP COMMAND...: it succeeds, and a daemon was killed at that step, among others
with_kills() {
    local n killed=
    for n in 1 2; do guest "$n" ": >\$DATA/killed-at; sync" || return 1; done
    "${@:2}" || return 1
    for n in 1 2; do killed+=$(guest "$n" "cat \$DATA/killed-at; rm \$DATA/killed-at"); done
    echo "$killed" >>"$LAB_RUN/kills"
    grep "$1" <<<"$killed" && await 60 "all nodes" members_up 3 3
}

# A command fails if the leader is killed under it, and a move if its target counts as down meanwhile.
retry() { await 60 "$*" "$@"; }

converts() { retry deploy_shop "$replicated" -d && retry w 3 start -d shop && await 120 "two copies" copies_are current; }
test_case "a conversion finishes" with_kills "filling the file system" converts
ledger_start
test_case "the database commits" settles

is_moved() { w 3 volume move shop_db "n$1"; is_primary "$1"; }
# If a killed daemon is slow to return, a failover ends the move before its handover. Each step kills a daemon only once,
# so a repeated move gets further.
moves() {
    for _ in 1 2 3; do
        retry is_moved $((3 - $(primary))) && settles || return 1
        ! grep -q "handing over" "$LAB_RUN"/[12].log || break
    done
}
test_case "a move finishes" with_kills "handing over" moves

fails_over() {
    local old
    old=$(primary)
    power_off "$old" && await 60 "a failover" is_primary $((3 - old)) && commits_go_on && power_on "$old" && settles
}
test_case "a failover finishes, and the old primary catches up" with_kills "asking to become the primary" fails_over

has_grown() { [ "$(volume_field shop_db .copies.reserved_bytes)" = $((640 << 20)) ]; }
grows() { retry deploy_shop "${replicated/512m/640m}" -d && await 120 "growth" has_grown && settles; }
test_case "the volume grows" with_kills "resizing the device" grows

converts_back() { retry deploy_shop "{x-wherry: {copies: 1}}" -d && await 120 "one copy" copies_are "" && commits_go_on && nothing_is_lost; }
test_case "the conversion back to one copy finishes" with_kills "copying the files out" converts_back
test_case "the volume gets two copies again" replicate_shop
echo "the daemons were killed $(grep -o ';' "$LAB_RUN/kills" | wc -l) times"
database_end
