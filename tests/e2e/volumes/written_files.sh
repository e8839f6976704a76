#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A single project file that is mounted writable binds its task only once a program has changed it.
# storage.sh takes such a file through all operations.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/slot_volumes.sh
. "$top/tests/e2e/lib/slot_volumes.sh"

begin written 2
load busybox 1 2
load_notes 1 2

file=$(compose app <<'YAML'
name: app
x-common: &common {image: "demo/busybox:1", network_mode: none, init: true, command: [sleep, "100000"]}
services:
  idle: {<<: *common, volumes: ["./idle.conf:/conf"]}
  writer: {<<: *common, volumes: ["./writer.conf:/conf"]}
  live: {<<: *common, volumes: ["./live.conf:/conf"], x-wherry: {on-change: signal CONT}}
  late:
    <<: *common
    volumes: ["./late.conf:/conf"]
    command: [sh, -c, "trap 'echo changed >/conf; exit' TERM; sleep 100000 & wait"]
  notes: {image: "demo/notes:1", volumes: [/anon], network_mode: none}
YAML
)
for service in idle writer live late; do echo deployed >"${file%/*}/$service.conf"; done
deploy_on_n2() { cli cluster set rebalance=off && cli node pause n1 && cli deploy -f "$file" && cli node activate n1; }
test_case "a stack with writable files deploys" deploy_on_n2

reads() { equal "$(inside "app.$1" 'cat /conf')" "$2"; }
home_is() { equal "$(cli path ls --json | jq -r --arg p "app:./$1.conf" '.[] | select(.path == $p) | .homes[]')" "$2"; }

inside app.idle 'echo deployed 1<>/conf' # without truncating, which could be seen as a change
inside app.writer 'echo changed >/conf'
inside app.live 'echo changed >/conf'
test_case "a change gives the file a home" wait_for 15 "the home" home_is writer n2
test_case "its task is not moved" says 'data' cli move app.writer.1 n1
test_case "a file with its deployed content binds nothing" replaced_by app.idle.1 cli move app.idle.1 n1
test_case "the home of a file cannot be set" says 'cannot be moved' cli path set-home app:./writer.conf n1
restart_keeps() { replaced_by "app.$1" cli restart "app.$1" && reads "$1" changed; }
test_case "a restart keeps the change of a service with on-change" restart_keeps live

# Its successor is running already when it writes.
replaced_by app.late.1 cli move app.late.1 n1 >/dev/null
test_case "status reports a change that was made during a move" \
    wait_for 30 "the finding" unwell 'app.late runs on n1 without its changes to ./late.conf, which are on n2' 1
test_case "a restart goes back to that change" restart_keeps late

write app.notes kept
is_down() { cli node ls --format '{name} {status}' | grep -qx 'n2 down'; }
daemon_stop 2
wait_for 30 "n2 to count as down" is_down
test_case "a task with anonymous volumes waits for a daemon that was stopped on purpose" \
    prints 'n2 to come back' cli why app.notes
test_case "the writer of a file waits for its node" wait_for 15 "the advice" prints 'volume abandon app:./writer.conf' cli why app.writer
for copy in "$LAB_DATA"/2/files/*; do [ ! -e "$copy/data/live.conf" ] || rm -r "$copy"; done
daemon_start 2
wait_for 30 "both nodes" members_up 1 2
test_case "the task with anonymous volumes has its data after the daemon's restart" has app.notes kept

cli stop app.live >/dev/null && cli start --detach app.live >/dev/null
test_case "a task whose change is gone from its node waits" wait_for 30 "the finding" unwell 'changes to ./live.conf are gone' 1
starts_over() { cli volume abandon app:./live.conf && wait_for 30 "the deployed file" reads live deployed; }
test_case "abandon starts it with the deployed file" starts_over

test_case "abandon refuses a change that is in use" says "add --force" cli volume abandon app:./writer.conf
moves_when_forgotten() { cli path forget app:./writer.conf && replaced_by app.writer.1 cli move app.writer.1 n1 && reads writer deployed; }
test_case "path forget lets a running task move" moves_when_forgotten
has_one_task() { [ "$(cli ps app.writer --json | jq length)" = 1 ]; }
stays_forgotten() { wait_for 30 "the old task's removal" has_one_task && cli node ls && home_is writer ""; }
test_case "a forgotten home does not come back when the old task is removed" stays_forgotten
finish
