#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The second copy is damaged unnoticed, and takes over. The old primary's copy is not overwritten,
# and the volume goes back to it with every commit.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-damaged
database_begin
test_case "the database commits" commits_go_on
ledger_stop
old=$(primary) new=$((3 - old))

# The superblock is erased behind DRBD's back. The frozen file system does not write it again.
fails_over_to_damage() {
    guest "$old" "xfs_io -x -c freeze \$DATA/volumes/shop_db" &&
        guest "$new" "dd if=/dev/zero of=\$(echo \$DATA/volumes/.copies/shop_db.*/image) bs=4k count=1 conv=notrunc,fsync" &&
        power_off "$old"
}
is_waiting() { unwell "primary copy on n$new failed: cannot mount" 3 && unwell "volume promote shop_db n$old" 3; }
has_link() { guest "$1" "grep cs:$2 /proc/drbd"; }
is_left_alone() {
    await 120 "the old copy to wait for its peer" has_link "$old" WFConnection &&
        guest "$new" "pid=\$(</run/wherry.pid); kill \$pid; while [ -e /proc/\$pid/fd/0 ]; do sleep 0.5; done" &&
        await 120 "the daemon" guest "$new" wherry ls &&
        await 60 "the finding" is_waiting && has_link "$new" StandAlone &&
        guest "$old" "grep -E 'ds:(Consistent|UpToDate|Outdated)/' /proc/drbd"
}
goes_back() { w 3 volume promote --accept-loss shop_db "n$old" && is_primary "$old"; }
is_kept() { guest "$new" "ls \$DATA/volumes/shop_db.old-*/image"; }

test_case "the second copy is damaged as the primary loses power" fails_over_to_damage
test_case "status says that it does not mount, and how to go back" await 60 "the finding" is_waiting
power_on "$old"
test_case "the old copy is left alone, also after a restart of the new primary's daemon" is_left_alone
test_case "the volume goes back to it" goes_back
test_case "the damaged copy is kept aside" await 60 "the old copy" is_kept
test_case "no acknowledged commit is lost" nothing_is_lost
test_case "the volume gets a new second copy" await 120 "two copies" copies_are current
