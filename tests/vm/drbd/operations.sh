#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Volumes with two copies on real DRBD: growth, moves, updates, the loss of both nodes, conversions and
# uninstalling. The service is a shell, which starts much faster than a database.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-ops
test_case "the nodes boot with DRBD" replicas_boot

deploy_app() { # deploy_app COPIES [OPTION...]
    compose app >/dev/null <<YAML
services:
  box: {image: demo/busybox:1, command: sleep 100000, init: true, volumes: ["db:/db", "logs:/logs"], environment: {MODE: "${MODE:-}"}}
volumes:
  db: {x-wherry: {copies: $1}, driver_opts: {size: 512m}}
  logs: {x-wherry: {copies: 2}, driver_opts: {size: 512m}}
YAML
    w 3 deploy -f "$LAB_RUN/projects/app/compose.yaml" "${@:2}"
}
box() { w 3 exec app.box sh -c "$*"; }
store() { box "echo $1 >/db/note && echo $1 >/logs/note && sync /db/note /logs/note"; }
holds() { [ "$(box cat /db/note /logs/note)" = "$1"$'\n'"$1" ]; }
task_id() { tasks 3 app.box | jq -r '.[] | select(.desired == "run" and .state == "running") | "\(.id) \(.node)"'; }
runs_on() { [[ $(task_id) == *" n$1" ]]; }
both_are() { copies_are "$1" app_db && copies_are "$1" app_logs; }
settles() { await 120 "two current copies" both_are current; }
arrives() { await 60 "the task on n$1" runs_on "$1" && holds "$2"; } # arrives N NOTE

# --- a new volume ---------------------------------------------------------------------------------

test_case "a service starts on two new volumes" deploy_app 2
test_case "their copies become current" settles
test_case "it can write to them" store one
p=$(primary app_db) s=$((3 - p))
test_case "a standalone container cannot mount one" says 'only a task' guest "$p" wherry container run -v app_db:/v demo/busybox:1 true
test_case "a restore of a bad archive leaves it alone" says 'was not changed' w 3 volume restore --force app_db /dev/null

backs_up() { w 3 volume backup app_logs - | tar -xO --wildcards "*note" | grep -x one; }
test_case "a backup has its files" backs_up

test_case "'volume ls' knows its size" [ "$(volume_field app_db .limit_bytes)" = $((512 << 20)) ]

fills_up() {
    box 'fallocate -l 400M /logs/full' && says 'No space left' box 'cat /dev/zero >/logs/more' &&
        await 30 "a finding" unwell 'the volume is full' 3 && box 'rm /logs/full /logs/more' && await 30 "a good status" w 3 status
}
test_case "a volume with a size gives ENOSPC when it is full, and status says so" fills_up

reserved_kib() { guest "$p" "du -sk \$DATA/volumes/.copies | cut -f1"; }
keeps_reservation() { local was; was=$(reserved_kib); guest "$p" "fstrim \$DATA/volumes/app_logs"; [ "$(reserved_kib)" -ge "$was" ]; }
test_case "fstrim does not give the reserved space back" keeps_reservation

# --- growth ---------------------------------------------------------------------------------------

deploy_growing() {
    compose grow >/dev/null <<YAML
services:
  box: {image: demo/busybox:1, command: sleep 100000, init: true, volumes: ["data:/data"]}
volumes:
  data: {x-wherry: {copies: 2}}
YAML
    w 3 deploy -f "$LAB_RUN/projects/grow/compose.yaml"
}
fill() { w 3 exec grow.box fallocate -l "$2" "/data/$1"; } # fill FILE SIZE
size_is() { [ "$(volume_field grow_data .copies.reserved_bytes)" = $(($1 << 30)) ] && copies_are current grow_data; }
# A daemon that is killed while it extends its copy leaves an image that is larger than its loop device.
extend_image() { guest $((3 - $(primary grow_data))) "fallocate -l 3G \$DATA/volumes/.copies/grow_data.*/image"; }
grows() { deploy_growing && await 60 "two copies" size_is 2 && extend_image && fill a 1200M && await 60 "growth" size_is 3; }
test_case "a volume without a size grows as it fills" grows

has_no_room() {
    local second=$((3 - $(primary grow_data)))
    guest $second "fallocate -l \$((\$(df -k \$DATA | awk 'NR == 2 {print \$4}') - 1200000))K \$DATA/ballast" &&
        await 30 "room" fill b 1200M && await 60 "a finding" unwell "copy on n$second: not enough disk space" 3 &&
        says 'No space left' fill c 900M && size_is 3 && guest $second "rm \$DATA/ballast" && await 60 "growth" size_is 4
}
test_case "a full disk gives ENOSPC, and the volume grows once there is room" has_no_room

is_gone() { lacks "^$1\$" w 3 volume ls -q; }
has_no_copy() { lacks "$1" guest 1 "ls \$DATA/volumes/.copies" && lacks "$1" guest 2 "ls \$DATA/volumes/.copies"; }
removes() { w 3 rm "${1%_*}" && w 3 volume rm "$1" && is_gone "$1" && has_no_copy "$1"; }
test_case "the primary copy cannot be removed alone" says 'leave out --node' w 3 volume rm --node "n$(primary grow_data)" grow_data
test_case "volume rm deletes both copies" removes grow_data

# --- planned changes ------------------------------------------------------------------------------

survives_daemon_kills() {
    local before n
    settles && before=$(task_id) || return 1
    for n in "$p" "$s"; do
        guest "$n" "kill -KILL \$(</run/wherry.pid)" && await 60 "its daemon" guest "$n" wherry node ls &&
            await 60 "all nodes" members_up 3 3 && store three || return 1
    done
    settles && [ "$(task_id)" = "$before" ]
}
test_case "killed daemons disturb neither the task nor the copies" survives_daemon_kills

drains() { w 3 node drain "n$p" && arrives "$s" three && w 3 node activate "n$p" && settles; }
test_case "a drain switches both volumes to the other node" drains

moves_back() { w 3 volume move app_db "n$p" && copies_are current app_db && arrives "$p" three && settles; }
test_case "a move of one volume takes the other along" moves_back

stays() { # stays COMMAND [VOLUME]: it holds the volume app_logs open while VOLUME is to move
    guest "$p" "$1 >/dev/null 2>&1 & echo \$! >/run/holder" &&
        says 'cannot move volume .* off .*process [0-9]+ \(sleep\)' w 3 volume move "${2:-app_logs}" "n$s" &&
        await 60 "the data" arrives "$p" three && guest "$p" "kill \$(</run/holder)" && settles
}
test_case "a move is given up while a shell is in the volume" stays "env -C \$DATA/volumes/app_logs sleep 600"
test_case "so is that of the volume that goes with it" stays "env -C \$DATA/volumes/app_logs sleep 600" app_db
test_case "and while its device is open" stays "sleep 600 3<\$(grep app_logs /proc/mounts | cut -d' ' -f1)"

keeps_data() { w 3 "$@" && await 60 "the data" arrives "$p" three; }
test_case "a restart keeps the data" keeps_data restart app.box
updates() { MODE=new deploy_app 2 && keeps_data rollback app.box; }
test_case "an update and its rollback keep the data" updates
redeploys() { w 3 rm app && w 3 volume prune --node "n$p" && deploy_app 2 && await 60 "the data" holds three; }
test_case "'rm', 'prune' and a new deploy keep the data" redeploys
p=$(primary app_db) s=$((3 - p))

# --- losses ---------------------------------------------------------------------------------------

delete_image() { guest "$1" "rm \$DATA/volumes/.copies/app_db.*/image"; }
has_image() { guest "$1" "ls \$DATA/volumes/.copies/app_db.*/image"; }
rebuilds() { settles && delete_image "$1" && await 60 "a new image" has_image "$1" && settles && arrives "$2" three; }
test_case "a second copy whose image is deleted is rebuilt" rebuilds "$s" "$p"
test_case "a primary whose image is deleted hands over, and is rebuilt" rebuilds "$p" "$s"
p=$s s=$((3 - s))

power_off "$s"
test_case "writes go on without the second copy" await 60 "a write" store four
warns_of_copy() { w 3 node drain --yes --timeout 2s "n$p" 2>&1 | grep 'only current copy of volume app_db'; }
test_case "a drain warns that the only current copy stays" warns_of_copy
test_case "the node can be activated again" w 3 node activate "n$p"
knocks() { socat -u /dev/null "TCP:$PREFIX.$p:17400,connect-timeout=3"; }
listens() { guest "$p" 'netstat -ltn | grep :17400'; }
test_case "the primary waits for its peer" await 30 "the port" listens
test_case "another address cannot connect to it" says 'timed out' knocks

power_off "$p"
power_on "$s"
test_case "a stale copy that returns first is not used" await 120 "a finding" unwell "volume promote app_db n$s" 3
test_case "a move to it is refused" says 'no other is current' w 3 volume move app_db "n$s"
test_case "promote without --accept-loss only says how old it is" says 'data as of .*--accept-loss' w 3 volume promote app_db "n$s"
power_on "$p"
test_case "nothing is lost once the primary is back" await 120 "the task" arrives "$p" four
test_case "the stale copy catches up" settles

power_off 1 2
power_on "$s"
test_case "after a power cut of both, the second copy waits for the primary" await 120 "a finding" unwell "volume promote app_logs n$s" 3
accepts_loss() { w 3 volume promote --accept-loss app_db "n$s" && w 3 volume promote --accept-loss app_logs "n$s" && await 60 "the task" runs_on "$s"; }
test_case "--accept-loss starts the service on it" accepts_loss
test_case "it can be written" store five
power_on "$p"
keeps_old_copy() { w 3 volume ls --node "n$p" | grep 'app_logs\.old-'; }
test_case "the old primary's data is kept aside" await 120 "the old copy" keeps_old_copy
test_case "'volume rm' names the node of an old copy" says "add --node n$p" w 3 volume rm "$(w 3 volume ls -q | grep -m1 'app_logs\.old-')"
test_case "the old copies can be pruned" w 3 volume prune --all --node "n$p"
test_case "that node then gets new copies" await 600 "two current copies" both_are current

# --- the end --------------------------------------------------------------------------------------

converts_back() { box truncate -s 20G /db/sparse && prints 'convert *app_db' deploy_app 1 && await 120 "one copy" copies_are "" app_db && arrives "$s" five && await 30 "no images" has_no_copy app_db; }
test_case "copies: 1 makes it an ordinary volume with the same files" converts_back
old_data() { w 3 volume old ls --json | jq -er --arg why "$1" 'first(.[] | select(.old.reason == $why and .old.volume == "app_db")) | .name'; }
brings_back() { box "echo newer >/db/note" && w 3 volume old restore "$(old_data "$1")" && await 60 "the data" arrives "$s" five; }
test_case "its image is old data, which can be brought back" brings_back 'converted to one copy'
test_case "status says that the other volume cannot fail over alone" unwell 'cannot fail over' 3

gives_up() {
    guest "$s" wherry container run -d --name squatter -v app_db:/v demo/busybox:1 sleep 100000 || return 1
    deploy_app 2 -d
    await 120 "a finding" unwell 'the volume while container .* uses it' 3 && await 60 "the data" arrives "$s" five
}
test_case "a conversion that a container blocks is given up, and the task goes on" gives_up
converts_again() { guest "$s" wherry container rm -f squatter && deploy_app 2 && settles && await 60 "the data" arrives "$s" five; }
test_case "the next deploy converts it" converts_again
test_case "its directory is old data, which can be brought back" brings_back 'set aside by replication'

leaves_nothing() {
    lacks drbd guest "$1" 'ls /sys/block && ! ls /sys/block/loop*/loop' && lacks 174 guest "$1" nft list ruleset
}
uninstalls() {
    guest "$1" "touch /run/paused; pid=\$(</run/wherry.pid); kill \$pid; while [ -e /proc/\$pid/fd/0 ]; do sleep 0.5; done
        wherry uninstall --yes --keep-volumes --data \$DATA --run \$RUN" && await 10 "no devices" leaves_nothing "$1"
}
test_case "uninstalling the second copy's node leaves no device" uninstalls "$p"
test_case "nor does uninstalling the primary's, which is frozen by then" uninstalls "$s"
is_kept() { guest "$s" "mount -t xfs -o loop,nouuid \$DATA/volumes/.copies/app_db.*/image /mnt && grep -x five /mnt/note"; }
test_case "the image that --keep-volumes keeps can be mounted" is_kept
