#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Release 0.9.0 kept a VOLUME in the container and named anonymous volumes after the task.
# The first replacement after an upgrade carries that data into slot volumes.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/slot_volumes.sh
. "$top/tests/e2e/lib/slot_volumes.sh"
name=slotsup
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"

current=$WHERRY
WHERRY=$previous/wherry
begin slotsup 2
load_notes 1 2

file=$(compose app <<'YAML'
name: app
x-notes: &notes
  image: demo/notes:1
  volumes: [/anon]
  deploy:
    placement: {constraints: [node.hostname == n1]}
    update_config: {order: start-first, monitor: 100ms}
services:
  mixed: *notes
  restarted: *notes
  crashed: *notes
  stuck: *notes
  moved: {image: "demo/notes:1", volumes: [/anon]}
YAML
)
test_case "release 0.9.0 deploys" cli deploy -f "$file"
for service in mixed restarted crashed stuck moved; do write "app.$service" $service; done
inside app.restarted 'rm /data/seed; chown 7:8 /var/db; chmod 700 /var/db'
WHERRY=$current
upgrade() { stop_for_upgrade "$1" && daemon_start "$1" && wait_for 30 "both nodes" members_up "$1" 2; }

upgrade 1
test_case "a restart keeps the data in a mixed cluster" survives app.mixed mixed cli restart app.mixed
test_case "a start-first update keeps slot volumes in a mixed cluster" survives app.mixed mixed cli restart app.mixed
upgrade 2
at_new_level() { cli events --json | grep -q "feature level $current_level enabled"; }
wait_for 30 "feature level $current_level" at_new_level

test_case "the first restart after the upgrade keeps the data" survives app.restarted restarted cli restart app.restarted
test_case "deleted files, owners and modes are carried over" \
    equal "$(inside app.restarted 'ls /data; stat -c "%u:%g %a" /var/db' | xargs)" "note 7:8 700"
test_case "the first move after the upgrade takes the data along" \
    survives app.moved.1 moved cli move app.moved.1 "n$((3 - $(node_of app.moved)))"

# The rescue renames /var/db, copies /data and renames /anon. A file in the place of the second
# volume stops it halfway.
volume_path() { # volume_path SERVICE TARGET
    echo "$LAB_DATA/1/volumes/_app.$1.1.${2##*/}-$(printf %s "app.$1:$2" | sha256sum | cut -c1-12)"
}
stops_halfway() {
    touch "$(volume_path "$1" /data)" && cli restart --detach "app.$1" &&
        wait_for 30 "the failure" prints "move its data into a volume" cli ps "app.$1" &&
        test -f "$(volume_path "$1" /var/db)/note"
}
runs_with_data() { wait_for 60 "the data of $1" has "app.$1" "$1"; }
test_case "a rescue that fails says so" stops_halfway stuck
test_case "no replacement starts while the rescue fails" \
    says 'is not running|has no running tasks|no such (task|container)' inside app.stuck true
rm "$(volume_path stuck /data)"
test_case "a failed rescue is tried again" runs_with_data stuck
stops_halfway crashed >/dev/null
daemon_kill 1
rm "$(volume_path crashed /data)"
daemon_start 1
test_case "a rescue is finished after a crash of the daemon" runs_with_data crashed
test_case "no volume is left under a task's name" not compgen -G "$LAB_DATA/[12]/volumes/t*"
finish
