#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a prune of off-site backups deletes and keeps, and what is backed up again by itself.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-prune 1
kind=directory
load busybox 1 && load redis 1 && offsite_start $kind || exit 1
deploy() { # deploy STACK IMAGE
    local file
    file=$(
        compose "$1" <<YAML
services:
  web:
    image: demo/$2:1
    entrypoint: [sh, -c, 'echo note >/srv/note; exec sleep 1000']
    stop_grace_period: 1s
    volumes: [files:/srv]
volumes: {files: {}}
YAML
    )
    w 1 deploy -d -f "$file" "$1" >/dev/null && wait_for 30 "the data" test -s "$LAB_DATA/1/volumes/$1_files/note"
}
ids() { plain snapshots --json | jq -r --arg path "$1" '.[] | select(.paths[0] | startswith($path)) | .id'; } # ids PATH
count_is() { equal "$(ids "$1" | wc -l)" "$2"; }
images_are() { equal "$(plain snapshots --json | jq '[.[].paths[0] | select(startswith("/images/"))] | unique | length')" "$1"; }
successes() { grep -cF "job main/$1 succeeded" "$LAB_RUN/1.log"; }
has_run_since() { [ "$(successes "$1")" -gt "$2" ]; } # has_run_since JOB SUCCESSES

deploy app busybox && deploy old redis && set_target 1 --schedule @yearly || exit 1
for job in state/ volume/app_files volume/old_files; do recovers 1 $job || exit 1; done
test_case "the state's backup saves both images" images_are 2
first_state=$(ids /state)

w 1 rm old >/dev/null && wait_for 60 "the removal" w 1 volume rm old_files || exit 1
w 1 secret create token - <<<hush >/dev/null
test_case "the state is backed up again soon after a change" wait_for 60 "the state's backup" has_run_since state/ 1

prunes_to() { w 1 backup prune && images_are "$1"; }
test_case "a prune keeps an image that an older state needs" prunes_to 2
test_case "and the last backup of a removed volume" count_is /volumes/old_files 1

offsite_restic $kind "$LAB_RUN/key" -q forget "$first_state" "$(ids /volumes/app_files)"
test_case "a drill notices that a last backup is gone" says "app_files is no longer in the repository" w 1 backup verify
test_case "that volume is backed up again by itself" wait_for 60 "the backup" has_run_since volume/app_files 1
test_case "the drill still misses the older backup" says "no longer in the repository" w 1 backup verify
test_case "it passes once a user gives that backup up" w 1 backup verify --accept-loss
test_case "the prune then deletes the image that nothing needs" prunes_to 1
test_case "a drill does not miss what the prune has forgotten" w 1 backup verify
test_case "nothing is reported" w 1 status
finish
