#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A tree with every kind of file and attribute is the same after each way of copying it. The volumes of n2 are on XFS.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

begin copy 0
mkdir -p "$LAB_DATA/2/volumes"
truncate -s 400M "$LAB_RUN/xfs"
mkfs.xfs -q "$LAB_RUN/xfs"
mount -o loop "$LAB_RUN/xfs" "$LAB_DATA/2/volumes"
end() {
    host_kill 2
    umount -l "$LAB_DATA/2/volumes"
    finish
}
trap end EXIT
host_up 1
host_up 2
cluster_form 1 2
load busybox 1
file=$(compose app <<'END'
services:
  named: {image: "demo/busybox:1", command: [sleep, 1d], init: true, volumes: ["data:/data"]}
  anonymous: {image: "demo/busybox:1", command: [sleep, 1d], init: true, volumes: [/data]}
volumes: {data: }
END
)
first=$LAB_DATA/1/volumes
second=$LAB_DATA/2/volumes

tree() { python3 "$top/tests/e2e/lib/volumes/every_file.py" "$@"; }
is_same() { tree list "$1" | diff "$LAB_RUN/${2:-named}" -; }
runs() { wait_for 20 "the task" w 1 exec app.named true; }
spoil() { runs && w 1 exec app.named sh -c "rm /data/program; chmod 700 /data; echo $1 >/data/newer" && setfattr -n user.newer "$second/app_data"; }
is_kept() { grep -x "$1" "$second"/app_data.replaced-*/newer; }

fill() {
    w 1 node pause n2 && w 1 deploy -f "$file" && w 1 node activate n2 &&
        tree make "$first/app_data" && tree list "$first/app_data" >"$LAB_RUN/named" &&
        tree list-backup "$first/app_data" >"$LAB_RUN/saved" &&
        tree make "$first"/_app.anonymous.* && tree list "$first"/_app.anonymous.* >"$LAB_RUN/anonymous"
}
test_case "two volumes get the tree" fill

moves() { TMPDIR=/nonexistent w 1 volume move app_data n2 && is_same "$second/app_data"; }
test_case "a volume moves, without passing through the client" moves

task_moves() { w 1 move app.anonymous.1 n2 && is_same "$second"/_app.anonymous.* anonymous; }
test_case "a task moves with its anonymous volume" task_moves

rolls_back() {
    w 1 volume snapshot create app_data before && spoil snapshot && w 1 volume snapshot restore app_data before &&
        is_same "$second/app_data" && is_kept snapshot
}
test_case "a snapshot is restored under a running service, and the old files are kept" rolls_back

unpacks() {
    w 1 volume backup app_data "$LAB_RUN/data.tar" && spoil archive && w 1 volume restore --force app_data "$LAB_RUN/data.tar" &&
        is_same "$second/app_data" && is_kept archive
}
test_case "so is an archive" unpacks

comes_back() {
    w 1 backup target set --schedule off --key-out "$LAB_RUN/key" "$LAB_DATA/backups" && w 1 backup now app_data && spoil backup &&
        w 1 volume restore app_data --at latest && is_kept backup &&
        tree list-backup "$second/app_data" | diff "$LAB_RUN/saved" - && w 1 volume restore --force app_data "$LAB_RUN/data.tar"
}
test_case "so is an off-site backup" comes_back

old() { w 1 volume old ls --json | jq -er --arg why "$1" '.[] | select(.old.reason == $why and (.anonymous | not)) | .name'; }
brings_back() {
    w 1 volume prune --node n2 && w 1 volume old restore "$(old 'replaced by snapshot before')" && w 1 exec app.named grep snapshot /data/newer &&
        w 1 volume old restore "$(old 'copied to n2')" && is_same "$second/app_data"
}
test_case "old data outlasts a prune, and comes back from the same node and from another" brings_back

old_image() {
    local copy=$first/app_data.old-1790000000000
    mkdir "$copy" "$LAB_RUN/image" && touch "$copy/metadata" && truncate -s 300M "$copy/image" && mkfs.xfs -q "$copy/image" && mount -o loop "$copy/image" "$LAB_RUN/image" &&
        echo replicated >"$LAB_RUN/image/file" && umount "$LAB_RUN/image" && w 1 volume create --node n2 remote &&
        w 1 volume old restore app_data.old-1790000000000 remote && w 1 volume old restore app_data.old-1790000000000 local &&
        grep replicated "$second/remote/file" && grep replicated "$first/local/file" && w 1 volume old rm app_data.old-1790000000000 && [ ! -e "$copy" ]
}
test_case "the files in an old copy of a replicated volume come back too" old_image

spares_live_volume() {
    exits 3 w 1 volume old rm --node n2 app_data && says "no old data.*old ls')$" w 1 volume old rm --node n2 app_data
}
test_case "a volume in use is not deleted as old data" spares_live_volume

# The daemon may have a mount namespace of its own.
as_daemon() { nsenter -t "$(daemon_pid 2)" -m "$@"; }
inner_disk() {
    local disk=$second/nas/photos
    w 1 volume create --node n2 nas && mkdir "$disk" && as_daemon mount -t tmpfs disk "$disk" &&
        as_daemon touch "$disk/saved" && w 1 volume backup nas "$LAB_RUN/nas.tar" && as_daemon mv "$disk/saved" "$disk/newer" &&
        as_daemon mount -o remount,ro "$disk" && says "not changed.*read-only" w 1 volume restore --force nas "$LAB_RUN/nas.tar" &&
        as_daemon mount -o remount,rw "$disk" && w 1 volume restore --force nas "$LAB_RUN/nas.tar" &&
        [ "$(as_daemon ls "$disk")" = saved ] && ls "$second"/nas.replaced-*/photos/newer && as_daemon umount "$disk"
}
test_case "a volume with another disk inside is restored onto that disk" inner_disk

unpacks_copy() {
    w 1 volume restore --force --node n1 app_data "$LAB_RUN/data.tar" && is_same "$first/app_data" && is_same "$first"/app_data.replaced-*
}
test_case "an archive replaces a copy that no service uses" unpacks_copy

too_large() {
    runs && fallocate -l 500M "$LAB_RUN/zeros" && tar -C "$LAB_RUN" -c zeros | zstd -1 >"$LAB_RUN/large.tar.zst" && rm "$LAB_RUN/zeros" &&
        says "was not changed: not enough space" w 1 volume restore --force app_data "$LAB_RUN/large.tar.zst" &&
        is_same "$second/app_data" && w 1 exec app.named true
}
test_case "an archive that does not fit leaves the volume and its service alone" too_large

no_room() {
    w 1 volume create --node n1 large && fallocate -l 500M "$first/large/file" && says "not moved to n2: not enough space" w 1 volume move large n2
}
test_case "a move to a disk without room is refused" no_room
end
