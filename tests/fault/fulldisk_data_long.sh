#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Backups and moves on a disk that is full, or that they would fill: a backup leaves the node's
# reserve alone, a prune works without room, and a volume leaves a full leader and a full follower.
# shellcheck source=tests/fault/lib.sh
. "$(dirname "$0")/lib.sh"

begin_disks fulldata 1 450
load busybox 1

free_mib() { echo $(($(df --output=avail -k "$LAB_DATA/$1" | tail -1) / 1024)); }
leave() { # leave N MIB: only so much of its disk stays free
    rm -f "$LAB_DATA/$1/ballast" && sync -f "$LAB_DATA/$1" &&
        fallocate -l $(($(free_mib "$1") - $2))M "$LAB_DATA/$1/ballast"
}
fill() { leave "$1" 2 && ! cat /dev/zero >>"$LAB_DATA/$1/ballast" 2>&-; }
is_full() { w "$1" node ls --stale --json | jq -e --arg n "n$2" '.[] | select(.name == $n) | .disk_full'; } # is_full ASKED N
has_spare() { [ -s "$LAB_DATA/$1/spare" ] && [ "$(stat -c %s "$LAB_DATA/$1/reserve")" = $((16 << 20)) ]; }
make_room() { rm -f "$LAB_DATA/$1/ballast" && wait_for 10 "the spare" has_spare "$1"; }
deploy() { # deploy STACK N SCRIPT: its volume is on that node, and the script runs after /go appears
    local file
    file=$(
        compose "$1" <<YAML
name: $1
services:
  app:
    image: demo/busybox:1
    pull_policy: never
    stop_grace_period: 5s
    volumes: ["data:/data"]
    command: [sh, -c, "trap exit TERM; echo kept >>/data/note; until [ -e /go ]; do sleep 0.2; done; $3"]
    deploy: {placement: {constraints: ["node.hostname == n$2"]}}
volumes: {data: {}}
YAML
    )
    w 1 deploy -f "$file" >/dev/null && sed -i '/deploy:/d' "$file" && w 1 deploy -f "$file" >/dev/null
}

# --- a target on the node's own disk ---------------------------------------------------------------

repository=$LAB_DATA/1/repository
end() { umount -l "$LAB_RUN/target"; disks_finish; }
trap 'count_exit; end' EXIT
mkdir "$repository" "$LAB_RUN/target" && mount --bind "$repository" "$LAB_RUN/target" || exit 1
deploy big 1 "sleep 1000" && wait_for 30 "the spare" has_spare 1 || exit 1
w 1 backup target set --name main --key-out "$LAB_RUN/key" --schedule off "$LAB_RUN/target" >/dev/null 2>&1 || exit 1
head -c 130M /dev/urandom >"$LAB_DATA/1/volumes/big_data/noise" && leave 1 140 || exit 1
repository_is_small() { [ "$(du -sm "$repository" | cut -f1)" -lt 5 ]; }

test_case "a backup that does not fit names the disk and the amount" \
    says "target.* is on this node's disk.* MiB must stay free" w 1 backup now --timeout 60s big_data
test_case "the node had room all the time" not grep -q "accepts no changes" "$LAB_RUN/1.log"
test_case "what the backup wrote is deleted again" wait_for 15 "a prune" repository_is_small
rm "$LAB_DATA/1/volumes/big_data/noise"
test_case "a backup that fits is saved" w 1 backup now --timeout 60s big_data
leave 1 70
test_case "a backup is refused if it would start within the reserve" \
    says "MiB must stay free" w 1 backup now --timeout 60s state
fill 1 && wait_for 30 "the node to notice" is_full 1 1
test_case "a backup on the full disk says why it cannot run" says "n1.* MiB" w 1 backup now --timeout 20s big_data
test_case "a prune works on the full disk" w 1 backup prune --timeout 60s
make_room 1

# --- moves -----------------------------------------------------------------------------------------

add_node() { disk_make "$1" 450 && host_up "$1" && w "$1" join "$PREFIX.1" --token "$(w 1 token -q)" >/dev/null && load busybox "$1"; }
moves() { WHERRY_HOST=unix://$LAB_RUN/${3:-$2}/wherry.sock timeout 60 "$WHERRY" volume move "$1_data" "n$2"; } # moves STACK TO [ASKED]
runs_on() { # runs_on STACK N
    w "$2" ps --json "$1" | jq -e --arg n "n$2" 'any(.[]; .node == $n and .state == "running")' &&
        grep -q kept "$LAB_DATA/$2/volumes/$1_data/note"
}
records_move() { grep -al "$1_data" "$LAB_DATA/$2"/storage/* | LC_ALL=C xargs grep -aq "moved_to.n$3"; } # records_move STACK FROM TO
start_writing() { w 1 exec "$1.app" touch /go; }
hog='while :; do head -c 300000 /dev/zero >>/data/fill 2>&-; sleep 0.1; done'

add_node 2 || exit 1
fill 1 && wait_for 30 "the node to notice" is_full 1 1
test_case "a volume leaves the only voter, whose disk is full" moves big 2
test_case "its service runs on the new node" runs_on big 2
make_room 1

add_node 3 || exit 1
three_vote() { [ "$(w 1 node ls --json | jq 'map(select(.votes)) | length')" = 3 ]; }
wait_for 60 "three voters" three_vote && wait_for 30 "the spare" has_spare 2 || exit 1
deploy hog 2 "$hog" && fill 2 && start_writing hog && wait_for 30 "n1 to know" is_full 1 2
test_case "a backup on a full follower says why it cannot run" \
    says "disk of its node n2 is full.* MiB" w 1 backup now --timeout 20s hog_data
test_case "a volume leaves a follower whose disk it keeps full" moves hog 1
test_case "that service runs on the new node" runs_on hog 1
test_case "the old node has recorded the move" records_move hog 2 1
w 1 rm --timeout 20s hog >/dev/null
make_room 2

wait_for 30 "the spare" has_spare 3
deploy late 3 "trap 'cat /dev/zero >/data/fill; sleep 1; exit' TERM; while :; do sleep 0.2; done" && leave 3 60 && start_writing late
test_case "a volume leaves a disk that fills while its task stops" moves late 1
test_case "the disk did fill" grep -q "accepts no changes" "$LAB_RUN/3.log"
test_case "its task is replaced" runs_on late 1
test_case "that move is recorded too" records_move late 3 1

rm -f "$LAB_DATA/3/volumes/late_data/fill" && make_room 3 && deploy calm 3 "sleep 1000"
deploy other 3 'while :; do cat /dev/zero >>/data/fill 2>&-; sleep 0.05; done' && fill 3 && start_writing other
wait_for 30 "n1 to know" is_full 1 3
test_case "a move to a full node is refused" says "n3, whose disk is full: .* MiB" moves late 3 1
test_case "a volume leaves while another service keeps the disk full" moves calm 1
test_case "its task is replaced too" runs_on calm 1
w 1 rm --timeout 20s other >/dev/null 2>&1 && rm -f "$LAB_DATA/3/volumes/other_data/fill"
test_case "the record is there once there is room" wait_for 10 "the record" records_move calm 3 1

make_room 3 && deploy stuck 3 "sleep 1000"
fill 3 && wait_for 30 "n1 to know" is_full 1 3
# In steps, or the node would have room for a moment, and set its reserve aside again.
for file in spare spare spare spare reserve; do
    truncate -s -16M "$LAB_DATA/3/$file" && sync -f "$LAB_DATA/3" && cat /dev/zero >>"$LAB_DATA/3/ballast" 2>&-
done
test_case "without a reserve, a move names the disk and the amount" says "disk of n3 is full .* MiB free, at least .* MiB" moves stuck 1
test_case "and has stopped nothing" eval 'w 1 ps --json stuck | jq -e "all(.[]; .state == \"running\")"'
end
