#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Off-site backups of volumes without reflinks: of one moment, by a dump, and with the service stopped.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-methods 0
kind=directory
mkdir -p "$LAB_DATA/1/volumes" && mount -t tmpfs volumes "$LAB_DATA/1/volumes"
host_up 1 && cluster_form 1 && load busybox 1 && offsite_start $kind && set_target 1 --schedule off || exit 1

file=$(
    compose app <<'YAML'
services:
  web:
    image: demo/busybox:1
    command: sh -c 'echo upload >/data/note; exec sleep 1000'
    volumes: [files:/data]
  db:
    image: demo/busybox:1
    command: sh -c 'echo row >/data/table; exec sleep 1000'
    volumes: [db:/data]
    secrets: [{source: pw, x-wherry: {env: PW}}]
    x-wherry: {backup: {dump: 'echo "db://app:$$PW@db" >&2; cat /data/table | tr a-z A-Z'}}
  cache:
    image: demo/busybox:1
    command: sh -c 'trap "echo flushed >/data/state; exit 1" TERM; echo dirty >/data/state; sleep 1000 & wait'
    restart: "no"
    volumes: [cache:/data]
    x-wherry: {backup: {stop: true}}
volumes: {files: {}, db: {}, cache: {}}
secrets: {pw: {x-wherry: {generate: 32}}}
YAML
)
volumes=$LAB_DATA/1/volumes
w 1 deploy -d -f "$file" app >/dev/null || exit 1
for path in app_files/note app_db/table app_cache/state; do wait_for 30 "$path" test -s "$volumes/$path" || exit 1; done
task=$(task_field app.cache id)

test_case "three volumes are backed up" w 1 backup now app_files app_db app_cache
test_case "each snapshot says how it was made" equal "$(methods)" "app_cache=stop app_db=dump app_files=snapshot"
test_case "the dump is in its snapshot" equal "$(saved app_db dump)" ROW
test_case "a stopped service has finished writing" equal "$(saved app_cache data/state)" flushed

runs_again() { wait_for 20 "the task" running_is 1 app.cache 1 && equal "$(task_field app.cache id)" "$task" && w 1 status; }
test_case "it runs again as the same task, despite 'restart: no', and nothing is reported" runs_again

# As 'cp -p' and reproducible builds do.
saves_hidden_change() { # saves_hidden_change VOLUME
    local text
    for text in old new; do
        echo "$text" >"$volumes/$1/same" && touch -d 2020-01-01 "$volumes/$1/same" && w 1 backup now "$1" || return 1
    done
    equal "$(saved "$1" data/same)" new
}
test_case "a copy's file that changes but keeps its size and time is saved again" saves_hidden_change app_cache

gets_odd_name() {
    echo latin >"$volumes/app_files/"$'caf\xe9' && w 1 backup now app_files && prints latin w 1 backup get app_files $'caf\xe9' -o -
}
mkdir "$volumes/app_files/photos" && mount -t tmpfs disk "$volumes/app_files/photos" || exit 1
test_case "a file whose name is not UTF-8 can be downloaded" gets_odd_name
umount "$volumes/app_files/photos"
test_case "a disk that is missing inside a volume fails its backup" says "photos is no longer mounted" w 1 backup now app_files
test_case "--accept-loss goes on without it" w 1 backup now --accept-loss app_files

snapshots() { find "$(offsite_dir $kind)/snapshots" -type f | wc -l; }
before=$(snapshots)

rm "$volumes/app_db/table"
test_case "a failure in the dump's pipe fails the backup, with the command's message" \
    says "dump command failed.*can't open '/data/table'" w 1 backup now app_db
test_case "that message has no secret" has_but_lacks 'db://app:\*{32}@db' 'app:[^*]' w 1 backup ls
: >"$volumes/app_db/table"
test_case "an empty dump fails the backup" says "wrote nothing to stdout" w 1 backup now app_db

mv "$volumes/app_files" "$volumes/away" && mkdir "$volumes/app_files"
test_case "a volume that has lost its data is not backed up" says "has held data" w 1 backup now app_files
test_case "the failures have saved no snapshot" equal "$(snapshots)" "$before"
test_case "no temporary files stay" wait_for 10 "the cleanup" has_no_leftovers 1
finish
