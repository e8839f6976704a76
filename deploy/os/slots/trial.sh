# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# The trial: one boot of the other slot, which is kept only if the node works as well as it did before.
#
#   $state/pending    from "try" to the end of the trial: what is tried, what worked before, and what does not work yet
#   $state/fallback   the last trial failed: a sentence, then KEY=VALUE lines. The next install or kept trial removes it.
#   $run/trial        this boot is on trial. While it exists, the daemon keeps the cluster's feature level from rising.

TRIAL_SECONDS=300

on_trial() { [ -e "$run/trial" ]; }
pending() { field "$1" "$(cat "$state/pending" 2>/dev/null)"; }

save() { # save FILE TEXT
    mkdir -p "$state"
    { printf '%s\n' "$2" >"$1.new" && sync "$1.new" && mv "$1.new" "$1" && sync "$state"; } 2>/dev/null ||
        fail "cannot write $1: the data partition is full or damaged"
}

add_pending() { save "$state/pending" "$(cat "$state/pending")
$1"; }

forget_fallback() { rm -f "$state/fallback" "$run/failed-update"; }

# A node that had no leader, no cluster or no address before the trial does not need one to pass it.
what_works() {
    echo "CLUSTER=$(ask_daemon '{cluster}')"
    [ ! "$(ask_daemon '{leader}')" ] || echo LEADER=yes
    ! has_address || echo ADDRESS=yes
    ! has_sshd || echo SSHD=yes
    ! can_run_containers || echo CONTAINERS=yes
}

first_problem() { # prints nothing if all is well
    before=$(cat "$state/pending")
    answer=$(ask_daemon 'up:{cluster}:{leader}')
    if [ "$(field ADDRESS "$before")" ] && ! has_address; then
        echo "the node got no network address"
    elif [ ! "$answer" ]; then
        echo "the daemon did not respond"
    elif cluster=$(field CLUSTER "$before") && [ "$cluster" ] && [ "${answer#up:"$cluster":}" = "$answer" ]; then
        echo "the daemon was no longer in its cluster"
    elif [ "$(field LEADER "$before")" ] && [ ! "${answer#up:*:}" ]; then
        echo "the daemon found no leader"
    elif [ "$(field SSHD "$before")" ] && ! has_sshd; then
        echo "sshd did not run"
    elif [ "$(field CONTAINERS "$before")" ] && ! can_run_containers; then
        echo "'wherry machine check' failed"
    fi
}

start_trial() { # start_trial update|rollback SECONDS: of the other slot, at the next boot
    manifest=$(slot_manifest "$other")
    remove_files "$entries" 'try*'
    save "$state/pending" "KIND=$1
SLOT=$other
VERSION=$(field VERSION "$manifest")
$(what_works)"
    add_try "$(entry_text "$other" "$(next_generation)" "$manifest" "$2")"
    boot_loader_twice 2>/dev/null ||
        echo "note: the firmware does not accept BootNext: if the new kernel cannot be loaded, the node may need a power cycle" >&2
}

explain() { [ "$(pending REASON)" = "$1" ] || { echo "$1" && add_pending "REASON=$1"; }; }

# The entry's one sector decides: before it is written, a reboot leads to the old slot, and afterwards to this one.
keep() {
    on_trial || fail "this boot is not on trial"
    open_for_writing
    [ ! -e "$run/abandoned" ] || fail "this system was rolled back, and waits for its reboot"
    # erofs has no checksums for its contents, so damage can hide in a file that nothing has read yet.
    if ! damage=$(verify_slot "$running" 2>&1); then
        damage=$(printf '%s\n' "$damage" | tail -n 1)
        [ ! -e "$state/pending" ] || explain "$damage"
        fail "$damage"
    fi
    remove_files "$entries" 'try*'
    set_entry "$running" "$(entry_text "$running" "$(next_generation)" "$(slot_manifest "$running")")"
    rm -f "$run/trial" "$state/pending"
    forget_fallback
    echo "kept slot $running"
}

keep_when_healthy() { # keep_when_healthy STEADY-SECONDS
    pid=
    until [ -e "$state/pending" ] && [ -e "$run/booted" ]; do pause; done
    while on_trial && [ ! -e "$run/abandoned" ]; do
        problem=$(first_problem)
        now=$(daemon_pid)
        if [ "$problem" ]; then
            pid=
        elif [ "$now" != "$pid" ]; then
            problem="the daemon did not stay healthy for long enough" pid=$now since=$(seconds_up)
        elif [ $(($(seconds_up) - since)) -ge "$1" ]; then
            keep
            return
        fi
        # Under the lock, so that it cannot undo a "keep" or hide a "rollback" from somebody else.
        [ ! "$problem" ] || (lock && on_trial && [ ! -e "$run/abandoned" ] && explain "$problem") || true
        pause
    done
}

# Fails unless the slot gets kept in time; systemd then reboots. This loop only watches the clock, since a check may hang.
run_trial() {
    on_trial || return 0
    limit=$(kernel_options | sed -n 's/.*wherry\.trial=\([0-9]*\).*/\1/p')
    is_number "$limit" || limit=$TRIAL_SECONDS
    keep_when_healthy $((limit < 300 ? limit / 10 : 30)) &
    while on_trial && kill -0 $! 2>/dev/null && [ "$(seconds_up)" -lt "$limit" ]; do pause; done
    if on_trial; then
        kill $! 2>/dev/null || true
        fail "the trial has failed: rebooting into the previous slot"
    fi
    wait
}

record_fallback() {
    reason=$(pending REASON)
    [ "$(pending BOOT)" ] || reason="its kernel or its root file system did not start, or the power failed"
    save "$state/fallback" "the $(pending KIND) to $(pending VERSION) failed, and the node returned to $(field VERSION "$(slot_manifest "$running")"): ${reason:-the node restarted during the trial}
VERSION=$(pending VERSION)
SLOT=$(pending SLOT)
BOOT=$(pending BOOT)"
    head -n 1 "$state/fallback"
}

# At each boot, before the daemon starts.
note_boot() {
    open_for_reading
    lock
    if on_trial; then
        [ ! -e "$state/pending" ] || add_pending "BOOT=$(boot_id)"
        : >"$run/booted"
    elif [ "$(pending SLOT)" = "$running" ]; then
        forget_fallback # the power failed just after the slot was kept
    elif [ -e "$state/pending" ] && { [ "$(pending BOOT)" ] || has_try; }; then
        record_fallback
    fi
    on_trial || [ ! -e "$state/fallback" ] || field VERSION "$(cat "$state/fallback")" >"$run/failed-update"
    [ -e "$state/pending" ] || return 0
    # Also on trial: if the firmware could not rename the entry, this slot would be tried again and again.
    open_for_writing
    remove_files "$entries" 'try*'
    on_trial || rm "$state/pending"
}
