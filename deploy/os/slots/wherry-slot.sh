#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Installs updates into the two slots of a node that runs the OS image. It needs no working wherry binary.
# The last line on standard error says why a command failed. Every command may be killed, or lose power, at any point.
set -euf
umask 022
export LC_ALL=C
PATH=$PATH:/usr/sbin:/sbin
here=$(dirname "$(readlink -f "$0")")
# shellcheck source=update.sh
. "$here/update.sh"
# shellcheck source=boot.sh
. "$here/boot.sh"
# shellcheck source=machine.sh
. "$here/machine.sh"
# shellcheck source=trial.sh
. "$here/trial.sh"

usage() {
    cat <<END
Usage: wherry-slot COMMAND

  status                    print the state of both slots as KEY=VALUE lines
  check DIRECTORY           check that the update in DIRECTORY can be installed
  install DIRECTORY         write it to the other slot, read it back and compare
  try [SECONDS]             boot the installed update once, on trial, at the next reboot
  check-rollback            check that the previous slot can be booted
  rollback [SECONDS]        boot the previous slot, on trial, at the next reboot
  keep                      end the trial now, and keep the running slot
  boot-files COMMAND...     run a command with the boot partition as mtools drive b:

systemd runs the commands "boot" and "trial".
END
}

lock() {
    [ ! "${locked:-}" ] || return 0
    mkdir -p "$run"
    exec 9>"$run/lock"
    flock -w 900 9 || fail "another update is in progress on this node"
    locked=yes
}

open_for_reading() {
    boot_device=$(device boot)
    running=$(running_slot)
    if [ "$running" = a ]; then other=b; else other=a; fi
}

refuse_unsafe_disk() {
    ! second=$(twin) ||
        fail "$second has a copy of this node's disk, so the firmware may boot either of them: remove or wipe one"
    ! is_mounted "$boot_device" || fail "the boot partition is mounted: run 'umount $boot_device' first"
}

open_for_writing() {
    open_for_reading
    lock
    refuse_unsafe_disk
    repair_boot
}

slot_manifest() { fat_read "::/$1/manifest"; }

next_generation() {
    _a=$(generation a) _b=$(generation b)
    echo $((_a > _b ? _a + 1 : _b + 1))
}

verify_slot() { # verify_slot SLOT [MANIFEST]: compare what is on the disk with the manifest
    stored=${2:-$(slot_manifest "$1")}
    is_number "$(field ROOT_SIZE "$stored")" || fail "the manifest of slot $1 is damaged"
    flush "$boot_device"
    for part in LINUX INITRD; do
        [ "$(fat mtype "::/$1/$(file_of $part)" | sha256)" = "$(field ${part}_SHA256 "$stored")" ] ||
            fail "the file $(file_of $part) of slot $1 does not match its checksum"
    done
    dd if="$(device "$1")" iflag=nocache count=0 status=none
    [ "$(head -c "$(field ROOT_SIZE "$stored")" "$(device "$1")" | sha256)" = "$(field ROOT_SHA256 "$stored")" ] ||
        fail "the root file system of slot $1 does not match its checksum"
}

# If the daemon cannot tell, the trial finds out: a daemon that is too old for the state does not start.
refuse_lower_level() { # refuse_lower_level MANIFEST
    level=$(ask_daemon '{level}')
    ! is_number "$level" || [ "$level" -le "$(field LEVEL "$1")" ] ||
        fail "the cluster uses feature level $level, but Wherry $(field WHERRY "$1") in $(field VERSION "$1") supports only level $(field LEVEL "$1") and would not start"
}

refuse_on_trial() {
    ! on_trial || fail "this boot is still on trial, and the other slot is its way back: wait until the trial has ended"
}

check_update() { # check_update DIRECTORY
    refuse_on_trial
    refuse_unsafe_disk
    read_manifest "$1"
    [ "$(field ARCH "$manifest")" = "$(architecture)" ] ||
        fail "the update is for $(field ARCH "$manifest"), but this node is $(architecture)"
    check_files "$1"
    refuse_lower_level "$manifest"
    [ "$(generation "$running")" != 0 ] || fail "the running slot has no boot entry, so the other slot must stay as it is"
    target=$(device "$other")
    size=$(field ROOT_SIZE "$manifest") room=$(device_bytes "$target")
    [ "$size" -le "$room" ] || fail "not enough space: the root needs $(mib "$size"), but slot $other has $(mib "$room")"
    size=$(($(field LINUX_SIZE "$manifest") + $(field INITRD_SIZE "$manifest"))) room=$(room_for "$other")
    [ $size -le "$room" ] ||
        fail "not enough space on the boot partition: the kernel and initrd need $(mib $size), but $(mib $((room > 0 ? room : 0))) are free"
    check_sums "$1"
}

install_update() { # install_update DIRECTORY
    open_for_writing
    check_update "$1"
    # Nothing may lead to the slot while it is written.
    remove_files "$entries" 'try*'
    set_entry "$other" "$INACTIVE"
    rm -f "$state/pending"
    forget_fallback
    remove_files "::/$other" 'manifest*'
    remove_files "::/$other" '*'
    dd if="$1/root.erofs" of="$target" bs=4M conv=notrunc,nocreat status=none
    flush "$target"
    fat mcopy -o - "::/$other/linux" <"$1/linux"
    fat mcopy -o - "::/$other/initrd" <"$1/initrd"
    damage=$(verify_slot "$other" "$manifest" 2>&1) ||
        fail "the disk did not store the update: $(printf '%s\n' "$damage" | tail -n 1)"
    printf '%s\n' "$manifest" | fat mcopy -o - "::/$other/manifest.new"
    flush "$boot_device"
    [ "$(fat_read "::/$other/manifest.new")" = "$manifest" ] || fail "the disk did not store the update's manifest"
    fat mren "::/$other/manifest.new" "::/$other/manifest"
    flush "$boot_device"
    echo "installed $(field VERSION "$manifest") in slot $other"
}

slot_state() { # slot_state SLOT
    if [ "$1" = "$running" ]; then
        if on_trial; then echo trial; else echo running; fi
    elif [ ! "$(slot_manifest "$1")" ]; then
        echo empty
    elif ! on_trial && [ "$(pending SLOT)" = "$1" ] && has_try; then
        echo next
    elif [ "$(generation "$1")" != 0 ]; then
        echo previous
    elif [ "$(field SLOT "$(cat "$state/fallback" 2>/dev/null)")" = "$1" ]; then
        echo failed
    else
        echo installed
    fi
}

try_update() { # try_update SECONDS
    open_for_writing
    refuse_on_trial
    if [ ! "$(slot_manifest "$other")" ] || [ "$(generation "$other")" != 0 ]; then fail "no update is installed in slot $other"; fi
    refuse_lower_level "$(slot_manifest "$other")"
    start_trial update "$1"
    echo "the next boot tries slot $other"
}

check_rollback() {
    ! on_trial || return 0
    refuse_unsafe_disk
    [ "$(slot_manifest "$other")" ] || fail "there is no previous system: slot $other is empty"
    [ "$(generation "$other")" != 0 ] ||
        fail "there is no previous system: slot $other has $(field VERSION "$(slot_manifest "$other")"), which has not passed a trial"
    refuse_lower_level "$(slot_manifest "$other")"
    verify_slot "$other"
}

roll_back() { # roll_back SECONDS
    open_for_writing
    if on_trial; then
        : >"$run/abandoned"
        remove_files "$entries" 'try*'
        [ ! -e "$state/pending" ] || add_pending "REASON=it was rolled back during its trial"
    else
        check_rollback
        start_trial rollback "$1"
    fi
    echo "the next boot returns to slot $other"
}

print_status() {
    echo "slot=$running"
    echo "boot=$(boot_id)"
    echo "architecture=$(architecture)"
    for slot in a b; do
        stored=$(slot_manifest $slot)
        echo "$slot.state=$(slot_state $slot)"
        echo "$slot.version=$(field VERSION "$stored")"
        echo "$slot.wherry=$(field WHERRY "$stored")"
        echo "$slot.built=$(field BUILT "$stored")"
        echo "$slot.id=${stored:+$(printf '%s\n' "$stored" | sha256)}"
    done
    ! on_trial || echo "problem=$(pending REASON)"
    [ -e "$state/fallback" ] || return 0
    echo "fallback=$(head -n 1 "$state/fallback")"
    echo "fallback.boot=$(field BOOT "$(cat "$state/fallback")")"
}

with_boot_files() {
    open_for_writing
    echo "drive b: file=\"$boot_device\"" >"$run/mtoolsrc"
    result=0
    MTOOLSRC=$run/mtoolsrc "$@" || result=$?
    flush "$boot_device"
    return $result
}

case ${1:-}:$# in
try:[12] | rollback:[12])
    seconds=${2:-$TRIAL_SECONDS}
    if ! is_number "$seconds" || [ "$seconds" -lt 10 ] || [ "$seconds" -gt 86400 ]; then
        fail "invalid time limit '$seconds': expected 10 to 86400 seconds"
    fi
    if [ "$1" = try ]; then try_update "$seconds"; else roll_back "$seconds"; fi
    ;;
status:1) open_for_reading; print_status ;;
check:2) open_for_reading; lock; check_update "$2" ;;
install:2) install_update "$2" ;;
check-rollback:1) open_for_reading; lock; check_rollback ;;
keep:1) keep ;;
boot:1) note_boot ;;
trial:1) run_trial ;;
boot-files:[2-9] | boot-files:??) shift; with_boot_files "$@" ;;
--help:1 | help:1) usage ;;
*) usage >&2; exit 2 ;;
esac
