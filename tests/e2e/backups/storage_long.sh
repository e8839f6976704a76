#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Off-site backups of every kind of storage: n1 has XFS, and n2 a small disk without reflinks.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-storage 0
kind=directory
mkdir -p "$LAB_DATA"/{1,2}/volumes "$LAB_DATA/bound"
truncate -s 1G "$LAB_DATA/xfs" && mkfs.xfs -q "$LAB_DATA/xfs" && mount -o loop "$LAB_DATA/xfs" "$LAB_DATA/1/volumes" || exit 1
mount -t tmpfs -o size=200m volumes "$LAB_DATA/2/volumes"
truncate -s 20M "$LAB_DATA/disk" && mkfs.ext4 -q "$LAB_DATA/disk" && disk=$(losetup -f --show "$LAB_DATA/disk") || exit 1
trap 'count_exit; losetup -d "$disk"; finish' EXIT
host_up 1 && host_up 2 && cluster_form 1 2 && load busybox 1 2 && offsite_start $kind && set_target 1 --schedule off || exit 1

file=$(
    compose app <<YAML
x-on-n2: &n2
  image: demo/busybox:1
  init: true
  deploy: {placement: {constraints: [node.hostname == n2]}}
services:
  pair:
    image: demo/busybox:1
    init: true
    command: sh -c 'i=0; while :; do i=\$\$((i + 1)); echo \$\$i 1<>/a/count; echo \$\$i 1<>/b/count; usleep 1000; done'
    deploy: {placement: {constraints: [node.hostname == n1]}}
    volumes: [a:/a, b:/b]
  all:
    <<: *n2
    command: sh -c 'for d in bound disk project slot; do echo \$\$d >/\$\$d/note; done; echo changed >/conf; sleep 1000'
    volumes: [bound:/bound, disk:/disk, ./project:/project, /slot, ./conf:/conf, empty:/empty]
  db:
    <<: *n2
    command: sh -c 'echo row >/data/table; sleep 1000'
    volumes: [db:/data]
    x-wherry: {backup: {dump: "[ ! -e /data/endless ] || yes; cat /data/table"}}
  big:
    <<: *n2
    command: sh -c 'touch /data/started; sleep 1000'
    restart: "no"
    volumes: [big:/data]
    x-wherry: {backup: {stop: true}}
  agent:
    image: demo/busybox:1
    init: true
    command: sh -c 'echo log >/data/note; sleep 1000'
    deploy: {mode: global}
    volumes: [logs:/data]
volumes:
  a: {}
  b: {}
  db: {}
  big: {}
  logs: {}
  empty: {}
  bound: {driver_opts: {type: none, o: bind, device: $LAB_DATA/bound}}
  disk: {driver_opts: {type: ext4, device: $disk}}
YAML
)
mkdir "$(dirname "$file")/project" && echo deployed >"$(dirname "$file")/conf"
w 1 deploy -d -f "$file" app >/dev/null && wait_for 30 "all tasks" running_is 1 app 6 || exit 1
has_changed_file() { w 1 path ls | grep -q conf; }
wait_for 30 "the changed file" has_changed_file || exit 1
volumes=$LAB_DATA/2/volumes

test_case "everything is backed up" w 1 backup now
all=$(methods)
for volume in app_a=snapshot app_b=snapshot app_logs@n1=snapshot app_logs@n2=snapshot app_bound=snapshot app_disk=snapshot app_db=dump app_big=stop; do
    test_case "the method is $volume" grep -qw -- "$volume" <<<"$all"
done
test_case "a volume that has never held data has no snapshot" not grep -q app_empty <<<"$all"
for what in bound disk project slot; do
    volume=$(tr ' ' '\n' <<<"$all" | grep "$what" | cut -d= -f1)
    test_case "the $what volume's files are in its snapshot" equal "$(saved "$volume" data/note)" $what
done
test_case "the changed file is in its snapshot" equal "$(plain dump --path /files/app:.%2Fconf latest /files/app:.%2Fconf/data/conf)" changed

of_one_moment() {
    local a b
    a=$(saved app_a data/count) && b=$(saved app_b data/count) && echo "$a $b" && [ $((a - b)) -ge 0 ] && [ $((a - b)) -le 1 ]
}
test_case "two volumes of one writer are of one moment" of_one_moment
test_case "the backup leaves no snapshot that users see" equal "$(w 1 volume snapshot ls --json | jq length)" 0

# The volume has a file that is being written all the time, and one whose time says nothing.
same=$LAB_DATA/1/volumes/app_a/same
is_settled() { [ $(($(date +%s) - $(stat -c %Z "$same"))) -gt 2 ]; }
put_same() { echo "$1" >"$same" && touch -d 2020-01-01 "$same" && wait_for 10 "an old change time" is_settled && w 1 backup now app_a; }
has_parent() { plain snapshots --json --path /volumes/app_a | jq 'sort_by(.time) | last | has("parent")'; }
trusts_parent() { put_same old && put_same longer && equal "$(has_parent)" true; }
test_case "a snapshot's unchanged files are not read again" trusts_parent
saves_hidden_change() { put_same LONGER && equal "$(saved app_a data/same)" LONGER; }
test_case "a snapshot's file that changes but keeps its size and time is saved again" saves_hidden_change
reads_all() { rm -r "$LAB_DATA"/1/restic/*/stamps-1 && w 1 backup now app_a && equal "$(has_parent)" false; }
test_case "a backup without stamps, as from release 0.10.0, is not trusted as a parent" reads_all

touch "$volumes/app_db/endless"
test_case "a dump may not fill the disk" says "would fill this node's disk" w 1 backup now app_db
stopped_needs_no_dump() { w 1 stop app.db && w 1 backup now app_db && methods | grep -w app_db=stop; }
test_case "a stopped service's files need no dump" stopped_needs_no_dump

test_case "the cluster key is changed" w 1 key rotate
test_case "the target's credentials still open" w 1 backup now app_bound

offsite_stop $kind
run=$(task_field app.big run)
test_case "a backup fails while its target is gone" says "app_big failed for target main" w 1 backup now app_big
test_case "its service was not stopped for that" equal "$(task_field app.big run)" "$run"
offsite_start $kind

# There is no room for a copy now, and the limit makes the upload last.
head -c 100M /dev/urandom >"$volumes/app_big/noise"
w 1 backup target set --name main --limit 1M --key-file "$LAB_RUN/key" "$(offsite_url $kind)" >/dev/null
w 1 backup now app_big >/dev/null 2>&1 &
is_held() { [ "$(task_field app.big state) $(task_field app.big message)" = "waiting waits for the backup of volume app_big" ]; }
test_case "without room for a copy, the service waits for the upload" wait_for 30 "the hold" is_held
explains() { w 1 why app.big | grep "waits for the backup" && w 1 status --json | jq -e '[.. | .findings? // empty | .[] | select(.about == "app.big") | .level + " " + .reason] == ["note held_for_backup"]'; }
test_case "'why' says so, and for 'status' it is no failure" explains
daemon_kill 2 && daemon_start 2
test_case "the next daemon starts the service again" wait_for 30 "the task" running_is 1 app.big 1
test_case "and reports the run as interrupted" wait_for 30 "the report" job_says 2 volume/app_big "restarted or cut off"
wait
test_case "and deletes its temporary files" has_no_leftovers 2

w 1 rm app >/dev/null && wait_for 60 "the removal" not w 1 ps app
umount "$volumes/app_disk" 2>/dev/null
outlasts() { w 1 backup now app_disk && equal "$(saved app_disk data/note)" disk; }
test_case "the disk of a removed service is mounted and backed up" outlasts
losetup -d "$disk"
finish
