#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Off-site backups of a volume with two copies on real DRBD, a move during one, and a restore.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
replicas_begin replicas-backup
offsite_pick_remote
kind=$remote
offsite_start "$kind" && set_target 1 --schedule off || exit 1
test_case "the nodes boot with DRBD" replicas_boot

compose app >/dev/null <<YAML
services:
  box: {image: demo/busybox:1, command: sleep 100000, init: true, volumes: ["db:/db"]}
volumes:
  db: {x-wherry: {copies: 2}, driver_opts: {size: 512m}}
YAML
deploys() { w 3 deploy -f "$LAB_RUN/projects/app/compose.yaml" && await 120 "two copies" copies_are current app_db; }
test_case "a service starts on a volume with two copies" deploys
p=$(primary app_db) s=$((3 - p))

w 3 exec app.box sh -c 'echo one >/db/note && head -c 5000000 /dev/urandom >/db/noise'
offsite_slow "$kind" 100
w 3 backup now app_db >"$LAB_RUN/backup.out" 2>&1 &
is_locked() { [ -n "$(ls -A "$(offsite_dir "$kind")/locks")" ]; }
test_case "its primary begins to upload it" await 120 "a lock" is_locked
moves() { w 3 volume move app_db "n$s" && is_primary "$s" app_db; }
test_case "the upload does not keep it from moving" moves
offsite_slow "$kind" 0
wait
test_case "that backup has failed, and says why" grep "canceled because of volume app_db" "$LAB_RUN/backup.out"
backs_up() { w 3 backup now app_db && equal "$(saved app_db data/note)" one; }
test_case "its new primary backs it up" backs_up
note_is() { equal "$(w 3 exec app.box cat /db/note)" "$1"; }
restores() {
    w 3 exec app.box sh -c 'echo two >/db/note' && w 3 volume restore --at latest app_db && await 60 "the old note" note_is one &&
        copies_are current app_db
}
test_case "it is restored in place, and keeps both copies" restores
fails_over() { power_off "$s" && await 120 "the restored note" note_is one && is_primary "$p" app_db; }
test_case "the second copy has the restored files after a power cut" fails_over
replicas_finish
