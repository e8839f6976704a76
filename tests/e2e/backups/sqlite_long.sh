#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 100 backups of busy SQLite databases without any setting, and what can go wrong meanwhile.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
# shellcheck source=tests/e2e/lib/offsite/sqlite.sh
. "$top/tests/e2e/lib/offsite/sqlite.sh"
ROUNDS=${ROUNDS:-50} # in each of the two usual modes
begin backup-sqlite-long 0
kind=directory
volumes=$LAB_DATA/1/volumes
mkdir -p "$volumes" && truncate -s 2G "$LAB_DATA/ext4" && mkfs.ext4 -q "$LAB_DATA/ext4" && mount -o loop "$LAB_DATA/ext4" "$volumes" &&
    host_up 1 && cluster_form 1 && load busybox 1 && offsite_start $kind && set_target 1 --schedule off && sqlite_install || exit 1

rounds() { # rounds N STACK KILOBYTES PRAGMAS
    sqlite_deploy "${@:2}" || return 1
    for _ in $(seq "$1"); do sqlite_round "$2" || return 1; done
    keeps_committing "$2"
}
try_mode() {
    test_case "$4: $1 backups are intact and complete" rounds "$@"
    echo "pause in ms: $(jq -sr 'sort | "median \(.[length / 2 | floor]), longest \(max)"' "$LAB_RUN/$2.pauses")"
    [ "$2" = journal ] || w 1 stop "$2" >/dev/null
}
try_mode "$ROUNDS" wal 75000 'PRAGMA journal_mode = WAL'
GAP_US=200000 try_mode 5 memory 2000 'PRAGMA journal_mode = MEMORY'
GAP_US=0 try_mode 5 locked 2000 'PRAGMA locking_mode = EXCLUSIVE'
try_mode "$ROUNDS" journal 75000 'PRAGMA journal_mode = DELETE'

# The daemon is stopped first, so that it is known to die within the pause.
is_frozen() { local before; before=$(committed journal) && sleep 2 && equal "$(committed journal)" "$before"; }
kill_in_pause() {
    local pid end=$((SECONDS + 120))
    pid=$(cat "$LAB_RUN/1.pid")
    while [ "$SECONDS" -lt "$end" ] && w 1 backup now -d journal_data; do
        timeout 5 sh -c 'until [ -e "$1" ]; do :; done; sleep 0.01; kill -STOP "$2"' - "$LAB_RUN/1/frozen" "$pid"
        [ -e "$LAB_RUN/1/frozen" ] && is_frozen && daemon_kill 1 && return
        kill -CONT "$pid"
    done
    return 1
}
test_case "a task goes on if the daemon dies during its pause" eval 'kill_in_pause && keeps_committing journal'
daemon_start 1
test_case "that backup is retried, although the schedule is off" eval 'wait_for 30 "its failure" job_says 1 volume/journal_data failed && recovers 1 volume/journal_data'

warns_without_room() {
    local spare=$LAB_DATA/1/offsite-staging
    wait_for 10 "the cleanup" has_no_leftovers 1 && mkdir -p "$spare" && mount -t tmpfs -o size=1M tmpfs "$spare" &&
        fallocate -l $(($(df -k --output=avail "$volumes" | tail -1) - 100000))k "$volumes/filler" &&
        prints 'no room for a copy' eval 'w 1 backup now journal_data 2>&1' && says 'not of one moment' w 1 status &&
        rm "$volumes/filler" && umount "$spare" && sqlite_round journal && lacks 'one moment' eval 'w 1 status || :'
}
test_case "without room for a copy, the backup and the status warn" warns_without_room
finish
