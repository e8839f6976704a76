#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Host paths are backed up on request, and restored in place or on another node.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-host-paths 0
kind=directory
dir=$LAB_DATA/srv/app file=$LAB_DATA/srv/app.ini
mkdir -p "$dir" "$LAB_DATA/disk2" && echo row >"$dir/table" && echo key >"$file" || exit 1
cat >"$LAB_DATA/with-disk" <<END
#!/bin/sh
exec unshare --mount sh -c 'mount --bind "$LAB_DATA/disk2" "$LAB_DATA/srv" && exec "\$@"' sh "$WHERRY" "\$@"
END
chmod +x "$LAB_DATA/with-disk" && host_up 1 && offsite_start $kind && WHERRY=$LAB_DATA/with-disk host_up 2 &&
    cluster_form 1 2 && load busybox 1 || exit 1

deploy_app() { # deploy_app BACKUP-KEYS
    w 1 deploy -f "$(compose app <<END
services:
  web:
    image: demo/busybox:1
    command: sh -c 'trap "echo flushed >/data/state; exit" TERM; echo dirty >/data/state; sleep 1d & wait'
    volumes: ["$dir:/data", "$file:/etc/app.ini"]
    deploy: {placement: {constraints: [node.hostname == n1]}}
    x-wherry: {backup: {$1}}
END
    )"
}
deploy_app 'stop: true' >/dev/null && set_target 1 --schedule off || exit 1

test_case "by default they are named as left out" prints "not backed up: host path $dir" w 1 status
includes_them() { w 1 backup target set --host-paths on && lacks skipped w 1 backup now app && lacks 'not backed up' w 1 status; }
test_case "one setting includes them" includes_them
test_case "their service was stopped for it" prints flushed w 1 backup get "$dir@n1" state -o -
test_case "a single file can be downloaded" prints key w 1 backup get "$file@n1" -o -
test_case "its restore is refused, and leaves it alone" eval 'exits 1 w 1 volume restore "$file@n1" --at latest && grep key "$file"'

restores_in_place() {
    echo newer >"$dir/table" && w 1 volume restore "$dir@n1" --at latest &&
        wait_for 30 "the task" prints row w 1 exec app.web cat /data/table && grep newer "$LAB_DATA"/1/volumes/host-path.*/table
}
test_case "a directory is restored in place, and its old files are kept" restores_in_place
test_case "a path that no service uses is no destination" says 'no service keeps data' w 1 volume restore "$LAB_DATA/other@n1" --from "$dir@n1" --at latest

with_dump() {
    deploy_app 'dump: cat /data/table, restore: cat >/data/loaded' && w 1 backup now app && prints 'dump loaded' w 1 backup verify &&
        [ ! -e "$dir/loaded" ] && w 1 volume restore "$dir@n1" --at latest && grep row "$dir/loaded"
}
test_case "a dump goes with it, into the drill and the restore" with_dump

lost_disk() { w 1 stop app && rm -r "$dir" && mkdir "$dir" && says 'has held data' w 1 backup now "$dir"; }
test_case "a path that has lost its data is not backed up" lost_disk
restores_elsewhere() {
    w 1 volume restore "$dir@n2" --from "$dir@n1" --at latest --files-only && grep row "$LAB_DATA/disk2/app/table" && w 1 path set-home "$dir" n2
}
test_case "it is restored on another node" restores_elsewhere
finish
