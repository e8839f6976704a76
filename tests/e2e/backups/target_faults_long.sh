#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A backup target is down, hangs, is slow, is full, or has another key.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-faults 0
mkdir -p "$LAB_DATA/1/volumes" && mount -t tmpfs volumes "$LAB_DATA/1/volumes"
kind=sftp
host_up 1 && cluster_form 1 && load busybox 1 && offsite_start $kind || exit 1
file=$(
    compose app <<'YAML'
services:
  db:
    image: demo/busybox:1
    command: sh -c 'echo first >/data/table; exec sleep 1000'
    volumes: [db:/data]
    x-wherry: {backup: {dump: cat /data/table}}
volumes: {db: {}}
YAML
)
data=$LAB_DATA/1/volumes/app_db
w 1 deploy -d -f "$file" app >/dev/null && wait_for 30 "the data" test -s "$data/table" || exit 1

set_target 1 || exit 1
test_case "a volume is backed up without being asked" recovers 1 volume/app_db
test_case "so is the state" recovers 1 state/

mv "$data/table" "$data/away"
test_case "a failed dump is a failed backup" says "dump command failed" w 1 backup now app_db
test_case "'status' reports it" unwell "app_db" 1
echo second >"$data/table"
test_case "the next run succeeds by itself" recovers 1 volume/app_db

offsite_stop $kind
test_case "a target that is down is named" says "cannot reach|refused" w 1 backup now app_db
offsite_start $kind
test_case "the next run after the outage succeeds by itself" recovers 1 volume/app_db

offsite_fill $kind 200
head -c 6M /dev/urandom >"$data/noise" && echo third >"$data/table"
test_case "a full target is named" says "full|no space" w 1 backup now app_db
test_case "the newest backup is still the good one" equal "$(saved app_db dump)" second
offsite_unfill $kind
test_case "the next run with room succeeds by itself" recovers 1 volume/app_db

keys=$(offsite_dir $kind)/keys
restic -q --no-cache -r "$LAB_RUN/other" --password-file <(echo other) init
mv "$keys" "$keys.right" && cp -r "$LAB_RUN/other/keys" "$keys" && chmod -R a+rX "$keys"
test_case "a repository that no longer accepts the key is named" says "recovery key" w 1 backup now app_db
rm -r "$keys" && mv "$keys.right" "$keys"
test_case "the next run with the key accepted succeeds by itself" recovers 1 volume/app_db

offsite_start directory
w 1 backup target set --name second --schedule off --key-file "$LAB_RUN/key" "$(offsite_url directory)" >/dev/null
offsite_slow $kind 100
head -c 6M /dev/urandom >"$data/noise"
w 1 backup now --target main app_db >"$LAB_RUN/slow.out" 2>&1 &
slow=$!
is_uploading() { compgen -G "$LAB_DATA/1/volumes/.offsite/*/*.dump"; }
wait_for 30 "the slow upload" is_uploading
overtakes() { w 1 backup now --target second app_db && kill -0 "$slow"; }
test_case "a slow target does not hold up another" overtakes
offsite_slow $kind 0
wait "$slow"
test_case "the slow backup succeeds in the end" equal $? 0

is_locked() { [ -n "$(ls -A "$(offsite_dir "$kind")/locks")" ]; }
offsite_slow $kind 100
head -c 6M /dev/urandom >"$data/noise" && touch "$data/marker"
w 1 backup now --target main app_db >"$LAB_RUN/replaced.out" 2>&1 &
wait_for 30 "the upload" is_locked
mv "$data" "$data.old" && cp -a "$data.old" "$data" && rm "$data/marker"
offsite_slow $kind 0
wait
test_case "a backup fails if its volume is replaced meanwhile" grep "removed or replaced" "$LAB_RUN/replaced.out"
is_pruned() { w 1 backup prune --target main && plain find marker table >"$LAB_RUN/found" && grep table "$LAB_RUN/found" && exits 1 grep marker "$LAB_RUN/found"; }
test_case "the next prune deletes the snapshot that it left" is_pruned
recovers 1 volume/app_db && wait_for 10 "the cleanup" has_no_leftovers 1

offsite_freeze $kind
w 1 backup now --target main app_db >/dev/null 2>&1 &
wait_for 30 "the upload" is_uploading
daemon_stop 1
test_case "a target that hangs does not keep the daemon from stopping" exits 1 grep "still hang" "$LAB_RUN/1.log"
test_case "the run is reported as interrupted" job_says 1 volume/app_db "was stopped during the run"
offsite_thaw $kind
daemon_start 1
test_case "the next daemon's run succeeds by itself" recovers 1 volume/app_db
wait
finish
