#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A node or the leader dies, or is cut off, during an off-site backup or a prune.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-nodes 3
offsite_pick_remote
kind=$remote
load busybox 1 2 3 && offsite_start "$kind" || exit 1
file=$(
    compose app <<'YAML'
services:
  web:
    image: demo/busybox:1
    command: sh -c 'echo first >>/data/note; exec sleep 1000'
    deploy: {placement: {constraints: [node.hostname == n2]}}
    volumes: [files:/data]
volumes: {files: {}}
YAML
)
data=$LAB_DATA/2/volumes/app_files
w 1 deploy -d -f "$file" app >/dev/null && wait_for 30 "the data" test -s "$data/note" || exit 1
set_target 1 && recovers 2 volume/app_files && recovers 1 state/ || exit 1

locks() { find "$(offsite_dir "$kind")/locks" -type f 2>/dev/null | wc -l; }
has_more_locks() { [ "$(locks)" -gt "$1" ]; }
# begin_slowly N COMMAND...: returns when its restic has locked the repository
begin_slowly() {
    local before
    before=$(locks)
    offsite_slow "$kind" 100
    w "$1" backup "${@:2}" >"$LAB_RUN/command.out" 2>&1 &
    command=$!
    wait_for 30 "a lock" has_more_locks "$before"
}
change() { head -c 3M /dev/urandom >"$data/noise"; }
is_saved() { saved app_files data/noise | cmp - "$data/noise"; }
is_down() { w "$1" node ls --json | jq -e ".[] | select(.name == \"n$2\") | .status == \"down\""; }

drills_elsewhere() { w 1 backup verify && not job_says 2 drill/ .; }
test_case "a drill runs on another node than the volume's" drills_elsewhere

# The leader must be another node than the one that uploads.
while [ "$(leader 3)" = 2 ]; do daemon_stop 2 && daemon_start 2 && caught_up 2; done
old=$(leader 2)
change && begin_slowly 2 now app_files
host_kill "$old" && offsite_slow "$kind" 0
wait "$command"
test_case "a backup outlasts the death of the leader" equal $? 0
test_case "and has the data" is_saved
host_boot "$old" && wait_for 60 "all nodes" members_up 2 3

cp "$data/noise" "$LAB_RUN/old" && change && begin_slowly 1 now app_files
host_kill 2 && offsite_slow "$kind" 0
is_old() { saved app_files data/noise | cmp - "$LAB_RUN/old"; }
test_case "when a node dies during its backup, the older one stays the newest" is_old
wait_for 30 "n2 to be down" is_down 1 2
host_boot 2
test_case "the node reports the run as interrupted" wait_for 30 "the report" job_says 2 volume/app_files "restarted or cut off"
test_case "its next run succeeds by itself" recovers 2 volume/app_files
test_case "and has the new data" is_saved
wait
prunes() { w 1 backup prune && equal "$(locks)" 0; }
test_case "a prune removes the dead node's lock" prunes

begin_slowly 3 prune
host_kill 1 && offsite_slow "$kind" 0
wait_for 30 "n1 to be down" is_down 2 1
test_case "the lock of a prune whose node is down stays, since it may only be cut off" says "lock" w 2 backup now app_files
host_boot 1
test_case "once that node is back, the backup succeeds by itself" recovers 2 volume/app_files
has_pruned() { w 2 events --json | grep -q "succeeded again" && w 2 status; }
test_case "so does the prune, and nothing is reported" wait_for 60 "the prune" has_pruned
wait

change && begin_slowly 1 now app_files
host_cut 2
test_case "a node that is cut off gives up its run" wait_for 60 "the end" job_says 2 volume/app_files failed
offsite_slow "$kind" 0 && host_heal 2
test_case "and succeeds by itself when it is back" recovers 2 volume/app_files
wait
test_case "plain restic finds no damage" plain check --read-data
finish
