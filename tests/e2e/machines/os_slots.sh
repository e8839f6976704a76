#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The slots of the OS image, without booting: updates, trials, rollbacks, bad input, and power cuts at every step.
# shellcheck disable=SC2317,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/os/slots.sh
. "$top/tests/e2e/lib/os/slots.sh"
begin osslots 0
work=$LAB_RUN/work
m=$work/machine

slot() { # also waits for what a failed trial leaves running
    sh "$m/tool/wherry-slot.sh" "$@" 2>&1 | cat
    return "${PIPESTATUS[0]}"
}
reboot() { load_system "$m" && slot boot; }
runs() { grep -x "VERSION=$1" "$m/run/release"; }
shows() { slot status | tee /dev/stderr | grep -E -- "$1"; }
keep_as() { cp -r "$m" "$work/$1"; }
start_from() { rm -r "$m" && cp -r "$work/$1" "$m"; }
disk_sum() { head -qc 2M "$m"/disk/* | cksum; }

for v in 1 2 3; do small_update "$work/v$v" v$v; done
slot_machine "$m" "$work/v1"
cat "$top/tests/e2e/lib/os/no_daemon.sh" >>"$m/tool/machine.sh"
for fact in daemon:yes cluster:c0ffee leader:n1 level:10; do echo "${fact#*:}" >"$m/facts/${fact%:*}"; done

test_case "a new disk boots slot a" eval 'reboot && runs v1 && shows b.state=empty'
test_case "a rollback to an empty slot is refused" says 'no previous system: slot b is empty' slot rollback
test_case "an empty slot cannot be tried" says 'no update is installed' slot try
test_case "an installed update is not booted until it is tried" eval 'slot install "$work/v2" && reboot && runs v1 && shows b.state=installed'
test_case "a rollback to a slot that never passed a trial is refused" says 'has not passed a trial' slot rollback
keep_as installed
test_case "the update boots on trial" eval 'slot try 100 && shows b.state=next && reboot && runs v2 && shows b.state=trial'
keep_as trial
test_case "its kernel loads the initrd itself" grep -F 'initrd=\b\initrd' "$m/run/options"
test_case "an update during a trial is refused" says 'still on trial' slot install "$work/v3"
test_case "a healthy node keeps the update" eval 'slot trial && [ ! -e "$m/run/trial" ] && reboot && runs v2 && shows a.state=previous'
keep_as kept
test_case "a daemon that fails later causes no reboot" eval 'rm "$m/facts/daemon" && slot trial && reboot && runs v2'

# --- trials that fail -----------------------------------------------------------------------------

falls_back() { # falls_back REASON COMMAND...: run in facts/ during the trial
    start_from trial && (cd "$m/facts" && "${@:2}") && ! slot trial && reboot && runs v1 &&
        shows "^fallback=the update to v2 failed, and the node returned to v1: .*$1"
}
test_case "a daemon that does not respond fails the trial" falls_back 'did not respond' rm daemon
test_case "the daemon is told of the failed update at each boot" eval 'reboot && grep -x v2 "$m/run/failed-update" && shows b.state=failed'
test_case "the next install forgets the failure" eval 'slot install "$work/v3" && ! shows fallback && [ ! -e "$m/run/failed-update" ]'
test_case "a daemon that keeps restarting fails the trial" falls_back 'did not stay healthy' touch crashing
test_case "a lost leader fails the trial" falls_back 'no leader' rm leader
test_case "a lost cluster fails the trial" falls_back 'no longer in its cluster' rm cluster
test_case "a lost network fails the trial, even with a leader" falls_back 'no network address' rm address
test_case "a lost sshd fails the trial" falls_back sshd rm sshd
test_case "damage that nothing has read yet fails the trial" falls_back 'root file system of slot b' poke ../disk/b 9000 damage

kernel_fails() { start_from installed && slot try && load_system "$m" && reboot && runs v1 && shows 'fallback=.*kernel or its root'; }
test_case "a system that does not start is tried once" kernel_fails

rename_fails() {
    start_from installed && slot try && load_system "$m" && mren -i "$m/disk/boot" ::/loader/entries/try+{0-1,1}.conf &&
        slot boot && reboot && runs v1
}
test_case "firmware that cannot count the try causes no loop" rename_fails

alone() { start_from installed && rm "$m"/facts/{leader,cluster} && slot try 100 && reboot && slot trial && reboot && runs v2; }
test_case "a node that had no cluster or leader needs none to pass" alone

# --- rollbacks ------------------------------------------------------------------------------------

abandon() { start_from trial && slot rollback && says 'rolled back' slot keep && reboot && runs v1; }
test_case "a rollback during a trial ends it" abandon
roll_back() { start_from kept && slot rollback 100 && reboot && runs v1 && shows a.state=trial && slot trial && reboot && runs v1; }
test_case "a rollback boots on trial, and is kept" roll_back
bad_rollback() {
    start_from kept && slot rollback 100 && reboot && rm "$m/facts/daemon" && ! slot trial && reboot && runs v2 &&
        shows 'fallback=the rollback to v1 failed'
}
test_case "a rollback whose daemon fails returns to the newer slot" bad_rollback
start_from kept
echo 11 >"$m/facts/level"
test_case "a rollback below the feature level is refused" says 'feature level 11, but .* only level 10' slot rollback
test_case "so is an update" says 'feature level 11' slot install "$work/v3"
start_from kept
poke "$m/disk/a" 9000 damage
test_case "a rollback to a damaged slot is refused" says 'slot a does not match' slot rollback

# --- bad input ------------------------------------------------------------------------------------

start_from kept
refused() { # refused PATTERN COMMAND...: run in a copy of a good update
    local before
    before=$(disk_sum)
    rm -rf "$work/bad" && cp -r "$work/v3" "$work/bad" && (cd "$work/bad" && "${@:2}") &&
        says "$1" slot install "$work/bad" && [ "$(disk_sum)" = "$before" ]
}
resize_and_sign() { # resize_and_sign KEY FILE SIZE
    truncate -s "$3" "$2" && sed -i "s/^$1_SIZE=.*/$1_SIZE=$3/; s/^$1_SHA256=.*/$1_SHA256=$(sha256sum <"$2" | cut -c1-64)/" manifest
}
test_case "a truncated root is refused" refused 'truncated: root.erofs has 100 of' truncate -s 100 root.erofs
test_case "a truncated kernel is refused, even if its checksum matches" refused 'kernel is truncated' resize_and_sign LINUX linux 12000
test_case "so is a truncated root" refused 'root is truncated' resize_and_sign ROOT root.erofs 8192
test_case "a changed byte is refused" refused 'checksum of initrd' poke initrd 10 damage
test_case "a missing file is refused" refused 'initrd is missing' rm initrd
test_case "a directory without a manifest is refused" refused 'not an update' rm manifest
test_case "a foreign manifest is refused" refused 'not an update' cp initrd manifest
test_case "a truncated manifest is refused" refused 'manifest is damaged' truncate -s -20 manifest
test_case "a newer format is refused" refused 'format 2' sed -i s/FORMAT=1/FORMAT=2/ manifest
test_case "another architecture is refused" refused 'for arm64, but this node is amd64' sed -i s/amd64/arm64/ manifest
test_case "a kernel for another architecture is refused" refused 'not for amd64' poke linux 68 '\x64\xaa'
test_case "a file that is no kernel is refused" refused 'not a kernel' poke linux 0 xx
test_case "a root that does not fit is refused" refused 'not enough space: the root' resize_and_sign ROOT root.erofs 100000
test_case "a second disk with the same image stops all writes" refused '/dev/sdb has a copy' sh -c "echo /dev/sdb >'$m/facts/twin'"
rm "$m/facts/twin"

full() {
    # The count of free clusters in the FSInfo sector, which fsck would repair.
    poke "$m/disk/boot" 1000 '\x05\0\0\0' && says 'not enough space on the boot partition' slot check "$work/v3"
}
test_case "a full boot partition is refused" full

lossy() {
    start_from kept && echo a >"$m/facts/lossy" && says 'did not store the update' slot install "$work/v3" &&
        says 'slot a is empty' slot rollback && says 'no update' slot try && reboot && runs v2
}
test_case "a disk that stores something else is found out" lossy

# --- power cuts -----------------------------------------------------------------------------------

# The update overwrites slot a, which has a system that the loader could start.
record_update() {
    start_from kept && mkdir -p "$work/record/durable" && cp -r "$m"/{disk,state} "$work/record/durable" &&
        export RECORD=$work/record && slot install "$work/v3" && slot try && reboot && slot keep &&
        "$top/tests/e2e/lib/os/torn.py" "$work/record" "$work/cuts"
}
test_case "an update is recorded flush by flush" record_update

restore() { rm -rf "$m"/{disk,state} && cp -r "$1"/{disk,state} "$m"; }

# The firmware reads the partition as the power cut left it.
every_cut_boots() {
    local cut seen=''
    for cut in "$work"/cuts/*; do
        if ! { restore "$cut" && load_system "$m" && seen+=$(runs 'v[23]'); }; then echo "at ${cut##*/}" && return 1; fi
    done
    [[ $seen == *v2*v3* ]]
}
test_case "each of $(find "$work/cuts" -mindepth 1 -maxdepth 1 | wc -l) power cuts leaves the old or the new system" every_cut_boots

update_after() {
    restore "$1" && reboot && { [ ! -e "$m/run/trial" ] || reboot; } && slot install "$work/v1" &&
        load_system "$m" && runs 'v[23]' && slot try && load_system "$m" && runs v1
}

# The long tests try every cut.
updates_again() {
    local cut n=0
    for cut in "$work"/cuts/*; do
        [ "${LONG:-1}" != 1 ] || [ $((n++ % 20)) = 7 ] || continue
        update_after "$cut" || { echo "at ${cut##*/}" && return 1; }
    done
}
test_case "after a power cut, the node repairs the boot partition and takes the next update" updates_again
