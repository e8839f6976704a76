#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A file server that stops responding blocks only what uses it, and status names its path.
# In a mount namespace of its own, so that nothing else on this machine meets the hung mount.
[ -n "${OWN_MOUNTS:-}" ] || OWN_MOUNTS=1 exec unshare --mount --propagation slave "$0"
mkdir -p /run/netns && mount -t tmpfs netns /run/netns || exit 1 # or others would see its namespaces as empty files
. "$(dirname "$0")/../lib.sh"
begin hung 1
load busybox 1
nas="$LAB_RUN/my nas"
mkdir "$nas"
ln -s "my nas" "$LAB_RUN/link"
python3 "$top/tests/e2e/lib/volumes/empty_fuse.py" "$nas" &
server=$!
disown
end() {
    kill -KILL $server
    umount -l "$nas"
    finish
}
trap end EXIT
wait_for 10 "the mount" grep -q 'nas:/export' /proc/self/mountinfo

box='image: demo/busybox:1, command: [sleep, "100000"], stop_grace_period: 0s'
w 1 deploy -f "$(compose app <<YAML
name: app
services:
  path: {$box, volumes: ["$LAB_RUN/link:/data"], deploy: {replicas: 5}}
  volume: {$box, volumes: ["media:/data"]}
  other: {$box}
volumes:
  media: {driver_opts: {type: none, device: "$nas", o: bind}}
YAML
)" >/dev/null

briefly() { WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock timeout 60 "$WHERRY" "$@"; }
names_path() { w 1 status --json | jq -e --arg path "$nas" '.[0].findings | any(.reason == "mount_not_responding" and (.text | contains($path)))'; }
waiting() { tasks 1 "$1" | jq -e "map(select(.desired == \"run\" and .reason == \"mount_not_responding\")) | length == $2"; }
list_often() {
    for _ in 1 2 3 4 5 6; do briefly volume ls | grep app_media || return 1; done
}
kill_tasks() {
    local id
    for id in $(tasks 1 "$1" | jq '.[] | select(.state == "running") | .id'); do pids_in 1 "t$id" | xargs kill -KILL; done
}

kill -STOP $server
test_case "status names a hung mount that only running tasks use" wait_for 20 "the finding" names_path
test_case "volume ls answers however often it is asked" list_often
kill_tasks app.path
kill_tasks app.volume
test_case "tasks that mount the path through a symlink wait and say why" wait_for 20 "five tasks" waiting app.path 5
test_case "a task whose volume is on the server waits too" wait_for 20 "one task" waiting app.volume 1
test_case "an unrelated service restarts" briefly restart app.other
test_case "image ls answers" briefly image ls
test_case "the daemon stops" daemon_stop 1
test_case "the daemon did not have to leave a thread behind" exits 1 grep 'still hang' "$LAB_RUN/1.log"
daemon_start 1
test_case "an unrelated service restarts under the new daemon" wait_for 10 "a restart" briefly restart app.other
test_case "the new daemon names the path" wait_for 20 "the finding" names_path
kill -CONT $server
test_case "the tasks start when the server is back" wait_for 40 "all tasks" running_is 1 app 7
test_case "status drops the finding" not names_path
end
