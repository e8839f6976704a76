#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Damage at a backup target is reported, and nothing is deleted until it has ended. KIND picks the protocol.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-damage 1
kind=${KIND:-directory}
load busybox 1 && offsite_start "$kind" || exit 1
file=$(
    compose app <<'YAML'
services:
  web:
    image: demo/busybox:1
    command: sh -c 'echo note >/data/note; exec sleep 1000'
    volumes: [files:/data]
volumes: {files: {}}
YAML
)
data=$LAB_DATA/1/volumes/app_files
repo=$(offsite_dir "$kind")
w 1 deploy -d -f "$file" app >/dev/null && wait_for 30 "the data" test -s "$data/note" || exit 1
head -c 6M /dev/urandom >"$data/old" && cp "$data/old" "$LAB_RUN/old"
set_target 1 --schedule @yearly && recovers 1 volume/app_files && recovers 1 state/ || exit 1

newest() { w 1 backup ls --json --target main app_files | jq -er '.[0].id[:8]'; }
stored() { find "$repo"/{data,index,snapshots} -type f ! -name '*-*' | sort; }
remember() { stored >"$LAB_RUN/stored"; }
has_deleted_nothing() { [ -s "$LAB_RUN/stored" ] && equal "$(stored | comm -13 - "$LAB_RUN/stored")" ""; }
is_idle() { w 1 backup ls --json | jq -e 'map(select(.running)) == []'; }
gets() { w 1 backup get app_files "$1" "${@:3}" -o - | cmp - "$2"; } # gets NAME ORIGINAL [OPTION...]
successes() { grep -cF "job main/$1 succeeded" "$LAB_RUN/1.log"; }
has_run_since() { [ "$(successes "$1")" -gt "$2" ]; } # has_run_since JOB SUCCESSES

# One disk of a pool is offline for a moment.
older=$(newest)
pack=$(find "$repo/data" -type f -size +6000k)
rm "$data/old" && echo changed >"$data/note" && w 1 backup now -q app_files && remember && mv "$pack" "$LAB_RUN/pack" || exit 1
test_case "a drill finds a missing pack" says damaged w 1 backup verify
test_case "'status' names the backup that needs it, and no other" unwell "affected backups: app_files $older;" 1
test_case "so does an event" prints "damaged.*app_files $older" w 1 events
test_case "the volume is backed up again" wait_for 60 "the backup" has_run_since volume/app_files 2
test_case "a backup there says that it may not restore" prints "may not restore" w 1 backup now --target main app_files
test_case "a prune is refused" says "nothing is deleted" w 1 backup prune --target main
daemon_stop 1 && daemon_start 1
test_case "a restart does not forget the damage" wait_for 30 "the report" unwell "app_files $older" 1
cp -p "$LAB_RUN/pack" "$pack"
test_case "nothing was deleted meanwhile" has_deleted_nothing
test_case "a drill passes once the pack is back" w 1 backup verify --target main
test_case "the prune goes on" w 1 backup prune --target main
test_case "the older backup still has its file" gets old "$LAB_RUN/old" --at "$older"
test_case "nothing is reported any more" wait_for 60 "the end of the report" w 1 status

# Only the snapshot of the older backup is out of reach.
snapshot=$(echo "$repo/snapshots/$older"*)
mv "$snapshot" "$LAB_RUN/snapshot" || exit 1
test_case "a prune notices that an older backup is missing" says "backup $older is no longer" w 1 backup prune --target main
mv "$LAB_RUN/snapshot" "$snapshot"
is_back() { w 1 backup verify --target main && w 1 backup prune --target main && gets old "$LAB_RUN/old" --at "$older"; }
test_case "it has its file once it is back" is_back

# Only snapshots are out of reach, so their data looks unused.
w 1 backup now -q --target main && remember && mkdir "$LAB_RUN/away" && mv "$repo"/snapshots/* "$LAB_RUN/away" || exit 1
test_case "a prune notices that snapshots are missing" says "no longer in the repository" w 1 backup prune --target main
still_misses() { w 1 backup now --target main && says "no longer in the repository" w 1 backup verify --target main; }
test_case "newer backups do not end that" still_misses
mv "$LAB_RUN/away"/* "$repo/snapshots"
test_case "their data was kept" has_deleted_nothing
test_case "a drill passes once they are back" w 1 backup verify --target main

# A pack that the newest backup needs is damaged for good.
head -c 8M /dev/urandom >"$data/new" && w 1 backup now -q --target main && w 1 backup prune -q --target main || exit 1
damaged=$(newest)
pack=$(offsite_damage "$kind") && remember
test_case "a drill of all data finds a damaged pack" says damaged w 1 backup verify --target main --read-all
test_case "'status' names the backup" unwell "app_files $damaged" 1
test_case "an ordinary drill does not end that" says damaged w 1 backup verify --target main
rescued() { OFFSITE_NAME=repo/rescue saved app_files data/new 2>/dev/null | cmp -s - "$data/new"; }
test_case "the data is saved again, in a rescue repository" wait_for 90 "the rescue" rescued
test_case "'status' names that target" unwell "also backed up to target main-rescue" 1
target=main-rescue recovers 1 volume/app_files
test_case "a restore takes the intact backup" gets new "$data/new"
test_case "the damaged repository has lost nothing" has_deleted_nothing

# As the manual says.
by_hand() { (cd "$LAB_RUN" && offsite_restic "$kind" "$LAB_RUN/key" "$@"); }
can_repair() { lacks '^restic 0\.1[4-6]\.' restic version >/dev/null; }
repairs_pack() {
    wait_for 60 "the end of the jobs" is_idle || return 1
    if can_repair; then by_hand repair packs "${pack##*/}"; else mv "$pack" "$LAB_RUN/pack" && by_hand rebuild-index; fi &&
        w 1 backup now --target main && gets new "$data/new" --target main --at "$damaged"
}
test_case "after a repair by hand, a backup brings the older one's file back" repairs_pack
repairs_snapshots() {
    local ids
    if can_repair; then
        by_hand repair snapshots --forget
    else
        says damaged w 1 backup verify --target main &&
            mapfile -t ids < <(w 1 backup target ls --json | jq -r '.[].damage.backups[]?.snapshot') && by_hand forget "${ids[@]}"
    fi && w 1 backup verify --target main --accept-loss
}
test_case "the rest of the repair ends the damage" repairs_snapshots
test_case "'status' says that the rescue target can go" wait_for 60 "the note" prints "target rm main-rescue" w 1 status
finish
