#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A backup of a running cluster, and a new cluster made of it.
. "$(dirname "$0")/../lib.sh"
begin backup 3


B=$LAB_RUN/b
load busybox 1 2 3
file=$(compose shop <<'YAML'
services:
  web:
    image: demo/busybox:1
    command: ["sleep", "1000000"]
    deploy: {replicas: 2}
    ports: ["8090:80"]
  keep:
    image: demo/busybox:1
    command: ["sh", "-c", "[ -e /data/first ] || hostname >/data/first; sleep 1000000"]
    volumes: ["data:/data"]
    deploy: {placement: {constraints: ["node.hostname == n2"]}}
volumes:
  data: {}
YAML
)

w 1 deploy -f "$file" --detach >/dev/null || { w 1 ps shop; exit 1; }
wait_for 60 "the app" running_is 1 shop 3 || { w 1 ps shop; exit 1; }

# --- backup ---------------------------------------------------------------------------------------

w 1 node label n1 site=home >/dev/null
backup() { w 3 backup "$B"; }
test_case "a follower writes a backup" backup
test_case "it is checked without a daemon" "$WHERRY" backup --verify "$B"
test_case "inspect shows stacks, volumes and their homes" eval '"$WHERRY" backup inspect "$B" | grep -qE "shop_data +n2"'
counts() { [ "$("$WHERRY" backup inspect "$B" --json | jq -r '.[0] | "\(.services) \(.stacks[0].name) \(.members | length)"')" = "2 shop 3" ]; }
test_case "counts are right" counts
test_case "an existing file is not replaced" says "exists" w 1 backup "$B"
test_case "but with --force" w 1 backup --force "$B"
private() { [ "$(stat -c %a "$B")" = 600 ] && ! ls "$B".part-* 2>/dev/null; }
test_case "only its owner may read it, nothing else is left" private
remote() {
    local token
    token=$(w 1 token create -q) && caught_up 2 || return 1
    in_host 3 "$WHERRY" backup -H "$PREFIX.2" --token "$token" - >"$B.remote" || return 1
    "$WHERRY" backup --verify "$B.remote"
}
test_case "a member of another machine gives one through TLS" remote
test_case "what is no backup is said" says "not a Wherry backup" "$WHERRY" backup --verify /etc/passwd
damaged() {
    cp "$B" "$B.bad" && printf damage | dd of="$B.bad" bs=1 seek=5000 conv=notrunc 2>/dev/null
    says "backup is corrupt: checksum mismatch" "$WHERRY" backup inspect "$B.bad"
}
test_case "nor what is damaged" damaged

# --- by themselves --------------------------------------------------------------------------------

test_case "members write backups daily" eval 'w 1 backup schedule | grep -q "@daily.*last 7"'
test_case "a schedule is checked" says "schedule" w 1 backup schedule sometimes
w 1 backup schedule --keep 2 "@every 1s" >/dev/null
own() { find "$LAB_DATA/$1/backups" -name '*.backup' 2>/dev/null | sort; }
index() { w 1 status --json | jq '.[0].index'; }
change() { w 1 cluster set spread="$RANDOM" >/dev/null; }
# Each of the members' files is whole, and says in its name what is in it.
all_whole() {
    local file inside
    for file in $(own 1) $(own 2) $(own 3); do
        inside=$("$WHERRY" backup inspect "$file" --json 2>&1 | jq -r '.[0] | "\(.index)-\(.node)"')
        [ "$inside $(stat -c %a "$file")" = "$(basename "$file" .backup | cut -d- -f3-) 600" ] && continue
        [ ! -e "$file" ] || { echo "$file has $inside"; return 1; } # its time was over
    done
}
newest_is() { # newest_is MEMBER INDEX: or a later one
    local newest
    newest=$(w 1 backup ls --node "n$1" --json | jq 'map(.index) | max // 0') && [ "$newest" -ge "$2" ]
}
everywhere() {
    local now
    change
    now=$(index)
    for n in 1 2 3; do wait_for 30 "a backup of n$n" newest_is $n "$now" || return 1; done
}
test_case "all write them on a schedule" everywhere
test_case "again when something changed" everywhere
pruned() { for n in 1 2 3; do [ "$(own $n | wc -l)" -le 2 ] || return 1; done; }
test_case "and only the last are kept" eval 'change; everywhere && wait_for 20 "two each" pruned'
test_case "each is whole" all_whole
idle() { # a time without changes is a time without backups
    local before files
    for _ in 1 2 3 4 5 6; do
        before=$(index)
        for n in 1 2 3; do wait_for 30 "a backup of n$n" newest_is $n "$before" || return 1; done
        wait_for 20 "two each" pruned || return 1
        files=$(own 1; own 2; own 3)
        sleep 2.5
        [ "$(index)" != "$before" ] && continue
        [ "$(own 1; own 2; own 3)" = "$files" ]
        return
    done
    echo "the state changes all the time"
    return 1
}
test_case "an idle cluster writes none" idle
cluster=$(w 1 status --json | jq -r '.[0].cluster' | cut -c1-8)
killed() { # wherever it was, what has the name of a backup is one
    for _ in 1 2 3; do
        change
        sleep "0.$((RANDOM % 9 + 1))"
        daemon_kill 3
        all_whole || return 1
        daemon_start 3
    done
    daemon_kill 3
    rm "$LAB_DATA"/3/backups/*.backup
    touch "$LAB_DATA/3/backups/$cluster-20990101T000000Z-1-n3.backup" # a clock was ahead
    daemon_start 3
    everywhere || return 1 # two are kept, so it takes two backups to replace that file
    everywhere && wait_for 20 "no leftovers" not eval 'ls "$LAB_DATA/3/backups" | grep -e "\.tmp\." -e -20990101T' && all_whole
}
test_case "a member that is killed leaves no half of one" killed

mkdir "$LAB_RUN/small"
mount -t tmpfs -o size=64k wherry-small "$LAB_RUN/small"
warns() { w 3 status --json | jq -r '.[0].findings[] | "\(.about) \(.text)"' | grep -q "^n$1 .*failed to back up.*$2"; }
metric() { in_host "$1" curl -s http://127.0.0.1:7480/metrics | awk -v k="wherry_backup_$2" '$1 == k {print $2}'; }
failing() { [ "$(metric 2 failing)" = "$1" ]; }
w 1 backup schedule --folder "$LAB_RUN/small/none" >/dev/null
change
test_case "a folder that is not there is said" wait_for 30 "the warning" warns 2 "none.*create or mount it"
w 1 backup schedule --folder "$LAB_RUN/small/other" >/dev/null
test_case "and another one" wait_for 30 "the warning" warns 2 "other.*create or mount it"
w 1 backup schedule --folder "$LAB_RUN/small" >/dev/null
change
test_case "and a disk that is full" wait_for 30 "the warning" warns 2 "not enough space"
test_case "there is an event" wait_for 20 "the event" eval 'w 1 events --json | grep -q "backup failed: "'
test_case "and a metric" failing 1
mount -o remount,size=64m "$LAB_RUN/small"
test_case "it is tried again until it works" wait_for 60 "the end of the warnings" not eval 'w 1 status --json | grep "failed to back up"'
test_case "which the metric says too" eval 'failing 0 && [ "$(metric 2 last_success_timestamp_seconds)" -gt 1700000000 ]'
shared() { for n in 1 2 3; do ls "$LAB_RUN/small/"*"-n$n.backup" >/dev/null || return 1; done; }
test_case "members share a folder" wait_for 30 "all three" shared
w 1 backup schedule --folder default >/dev/null
umount -l "$LAB_RUN/small"
everywhere
w 1 backup schedule off >/dev/null

# --- restore --------------------------------------------------------------------------------------

first() { find "$LAB_DATA/$1/volumes" -name first -exec cat {} + 2>/dev/null; }
wait_for 30 "the volume's file" eval '[ -n "$(first 2)" ]'
marker=$(first 2)
keep_pids=$(pids_in 2 "t$(tasks 1 shop | jq -r '.[] | select(.name == "shop.keep.1") | .id')")
test_case "a member restores nothing" says "is already part of cluster" w 1 restore "$B"
# All members are lost but for their volumes.
for n in 1 2 3; do
    daemon_stop $n
    rm -rf "$LAB_DATA/$n/identity" "$LAB_DATA/$n/raft"
done
daemon_start 2
test_case "a damaged backup is refused" says "checksum mismatch" w 2 restore "$B.bad"
test_case "a dry run says what would be" eval 'w 2 restore --dry-run "$B" | grep -q "1 stack with 2 services"'
dry() { [ "$(w 2 status --json | jq -r '.[0].cluster')" = "" ] && [ ! -e "$LAB_DATA/2/raft" ]; }
test_case "and does nothing" dry
restore() { w 2 restore --json "$(own 2 | tail -1)" >"$B.json"; }
test_case "a machine that is no member founds a new cluster from one of its own" restore
test_case "its services run" wait_for 60 "the app" running_is 2 shop 3
home() { [ "$(jq -r '.[0].homes_here' "$B.json")" = 1 ] && [ "$(first 2)" = "$marker" ]; }
test_case "the volume is found again on the machine of its name" home
gone() { ! ls "$LAB_DATA/2/raft.restored" "$LAB_DATA"/2/upload/* 2>/dev/null; }
test_case "nothing is left behind" gone
other() { [ "$(jq -r '.[0].cluster' "$B.json")" != "$(jq -r '.[0].from' "$B.json")" ]; }
test_case "it is another cluster" other
join() {
    daemon_start 1
    w 1 join "$PREFIX.2:7400" --token "$(jq -r '.[0].join_token' "$B.json")" &&
        wait_for 30 "two members" members_up 2 2
}
test_case "machines join it" join
test_case "and get their labels back" grep 'site *home' <(w 2 node label n1)
old_gone() { [ -n "$keep_pids" ] && [ -z "$(for p in $keep_pids; do [ -e "/proc/$p" ] && echo "$p"; done)" ]; }
test_case "the old cluster's containers end" wait_for 30 "their end" old_gone
daemon_kill 2
daemon_start 2
test_case "it survives a crash" wait_for 60 "the app" running_is 2 shop 3
finish
