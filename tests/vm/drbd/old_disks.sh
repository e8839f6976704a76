#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# No commit is lost when the second copy has damaged blocks, or when either node's disk goes back to a live snapshot.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-old-disks
encrypt off # it is too slow under emulation for whole copies
database_begin
test_case "the database commits" settles

# Megabytes 1 to 40 hold tables. The first slice of the weekly comparison is started by hand.
is_repaired() {
    local s=$((3 - $1))
    guest "$s" "dd if=/dev/urandom of=\$(echo \$DATA/volumes/.copies/shop_db.*/image) bs=1M seek=1 count=40 conv=notrunc,fsync" &&
        guest "$1" drbdsetup verify 0 --start=0 --stop=128M && await 120 "the repair" has_event "on n$s was repaired" &&
        settles && w 3 volume move shop_db "n$s" && settles
}
test_case "a second copy with damaged blocks is repaired, and takes over with every commit" is_repaired "$(primary)"

stamp_of() { guest "$1" "cut -d' ' -f2 \$DATA/volumes/.copies/*/stamp" | sed 's/^0*//'; }
has_stamp() { [ "$(stamp_of "$1")" -ge "$2" ]; }
take_snapshot() {
    local pid
    pid=$(<"$LAB_RUN/$1.qemu")
    kill -STOP "$pid"
    cp --sparse=always "$LAB_DATA/$1.img" "$LAB_DATA/snapshot.img"
    kill -CONT "$pid"
}
roll_back() { power_off "$1" && mv "$LAB_DATA/snapshot.img" "$LAB_DATA/$1.img" && power_on "$1"; }

second_goes_back() {
    take_snapshot "$1" && settles && await 60 "later stamps" has_stamp "$1" $(($(stamp_of "$1") + 2)) && roll_back "$1" &&
        await 120 "an event" has_event "on n$1 is not used" && settles
}
test_case "a second copy from a snapshot is rebuilt" second_goes_back $((3 - $(primary)))

# Without the witness and the second copy's daemon, there is no Raft entry and no failover meanwhile.
primary_goes_back() {
    local s=$((3 - $1))
    host_cut 3 && stop_daemon "$s" && take_snapshot "$1" && commits_go_on && roll_back "$1" &&
        await 120 "the daemon" guest "$1" wherry node ls --stale && guest "$s" rm /run/paused &&
        await 120 "a failover" guest "$s" grep ro:Primary /proc/drbd
}
test_case "a primary from a snapshot that no Raft entry followed hands over to that copy" primary_goes_back "$(primary)"
host_heal 3
test_case "every commit is there" settles
database_end
