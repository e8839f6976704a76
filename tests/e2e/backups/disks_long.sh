#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Operations on data with a small system disk and a separate data disk, of each file system, while
# neither, one or both are full. On n1, a volume binds a directory of the data disk. Such a volume
# cannot be moved, exported or imported, so further nodes have all their volumes on their data disks.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
begin backup-disks 0
system=$LAB_DATA/1/volumes
data=$LAB_DATA/data
mkdir -p "$system" "$data" && truncate -s 40M "$LAB_DATA/system.img" && mkfs.ext4 -q -m 0 "$LAB_DATA/system.img" &&
    mount -o loop "$LAB_DATA/system.img" "$system" && host_up 1 && host_up 2 && cluster_form 1 2 && load busybox 1 &&
    use_target directory >/dev/null && head -c 45M /dev/urandom >"$LAB_DATA/photo" || exit 1

# Some file systems refuse a large allocation while small ones still fit.
fill() { # fill DIRECTORY
    local size n=0
    mkdir -p "$1/.filler" && sync -f "$1"
    for size in 16M 1M 64k 4k; do while fallocate -l "$size" "$1/.filler/$((n += 1))" 2>/dev/null; do :; done; done
    sync -f "$1"
}
is_full() { w 2 node ls --json | jq -e --arg name "n$node" 'any(.name == $name and .disk_full)'; }
unfill() {
    rm -rf "$system/.filler" "$data/.filler" && sync -f "$data" "$system" && wait_for 30 "room on n$node" not is_full
}
free_mb() { df --output=avail -m "$1" | tail -1; }

# A node stops writing to its system disk before the last blocks are gone.
take_space() { # take_space DISKS
    [[ $1 != *data* ]] || fill "$data"
    if [[ $1 == *system* ]]; then
        fill "$system" && truncate -s -300k "$system/.filler/1"
        [ "$node" = 1 ] || wait_for 30 "n$node to report its disk" is_full
    elif [ "$1" = small ]; then # archives leave 256 MB free
        mkdir "$system/.filler" && fallocate -l "$(($(free_mb "$system") - 270))M" "$system/.filler/1"
    fi
}

put_files() { # put_files BYTES-OF-THE-PHOTO TEXT
    mkdir -p "$dir/up" && head -c "$1" "$LAB_DATA/photo" >"$dir/photo" && echo "$2" >"$dir/up/note"
}
has_files() { equal "$(w 1 exec "$stack.app" cat /data/up/note)" "$2" && head -c "$1" "$LAB_DATA/photo" | cmp - "$dir/photo"; }
run_of() { tasks 1 "$stack.app" | jq -c 'map([.id, .run])'; }
runs_on() { tasks 1 "$stack.app" | jq -e --arg name "n$1" 'any(.node == $name and .state == "running")'; }
is_tidy() { has_no_work_directory && ! compgen -G "$data/.wherry-restores/*/new*" && ! compgen -G "$LAB_DATA/$node/upload/*"; }
old_data() { restore_of "$volume" | jq -er 'select(.kept != "").kept'; }
drop_old_data() {
    wait_for 30 "the cleanup" is_tidy && w "$node" volume prune --all && w 2 volume prune --all && [ ! -e "$data/.wherry-restores" ]
}
move_to() { timeout 60 "$WHERRY" -H "unix://$LAB_RUN/2/wherry.sock" volume move "$volume" "n$1"; }
arrives_on() { wait_for 30 "the task on n$1" runs_on "$1" && dir=$LAB_DATA/$1/volumes/$volume && has_files 40M current; }
place_on() { runs_on "$1" >/dev/null || { move_to "$1" && arrives_on "$1" && drop_old_data; }; }

# The commands are given on n2. Each operation has 'op_NAME', and 'did_NAME' checks it. 'before_NAME' is optional.
op_backup() { w 2 backup now --timeout 60s "$volume"; }
did_backup() { w 2 backup get "$volume" photo -o - | cmp - "$dir/photo"; }
op_dry_run() { w 2 volume restore --dry-run "$volume" --at "$saved"; }
did_dry_run() { equal "$(<"$dir/up/note")" current; }
op_stack_dry_run() { w 2 backup restore --dry-run "$stack" --as copy --at "$state"; }
did_stack_dry_run() { did_dry_run; }
op_restore() { w 2 volume restore "$volume" --at "$saved"; }
did_restore() { await_running "$stack.app" && has_files 45M saved && w "$node" volume export "$(old_data)" - | tar -xO up/note | grep -x current; }
op_restore_file() { w 2 volume restore "$volume" --at "$saved" --path photo; }
did_restore_file() { await_running "$stack.app" && cmp "$LAB_DATA/photo" "$dir/photo" && equal "$(<"$dir/up/note")" current; }
before_old_restore() { put_files 42M old && op_restore && old=$(old_data) && wait_for 30 "the cleanup" is_tidy; }
op_old_restore() { w 2 volume old restore "$old"; }
did_old_restore() { await_running "$stack.app" && has_files 42M old; }
op_export() { w 2 volume export --force "$volume" "$LAB_DATA/export.tar"; }
did_export() { tar -xOf "$LAB_DATA/export.tar" photo | cmp - "$dir/photo"; }
op_import() { w 2 volume import --force "$volume" "$LAB_DATA/import.tar"; }
did_import() { await_running "$stack.app" && has_files 45M imported; }
before_move_off() { place_on "$node"; }
op_move_off() { move_to 2; }
did_move_off() { arrives_on 2; }
before_move_to() { place_on 2; }
op_move_to() { move_to "$node"; }
did_move_to() { arrives_on "$node"; }

# A refusal must name one of the disks that lack room, and an amount.
try() { # try OPERATION FULL-DISKS OUTCOME
    local run status=0 disks=$data
    [[ $2 == *data* ]] || disks="$system|n$node"
    [ "$2" != system+data ] || disks="$data|$system"
    ! declare -F "before_$1" >/dev/null || "before_$1" || return 1
    await_running "$stack.app" && put_files 40M current && run=$(run_of) && take_space "$2" || status=1
    if [ "$3" = works ]; then
        "op_$1" && unfill && "did_$1"
    else
        says "($disks).*[0-9]+ Mi?B|[0-9]+ Mi?B.*($disks)" "op_$1" && unfill && equal "$(run_of)" "$run" && has_files 40M current
    fi || status=1
    unfill && drop_old_data && return "$status"
}

try_rows() { # try_rows TITLE <ROWS
    local operation full outcome
    while read -r operation full outcome; do
        test_case "$1, $full full: $operation $outcome" try "$operation" "$full" "$outcome" </dev/null
    done
}

deploy_volume() { # deploy_volume DIRECTORY DEFINITION
    local file
    dir=$1
    file=$(compose "$stack" <<END
services:
  app:
    {image: "demo/busybox:1", command: [sleep, 1d], stop_signal: KILL, volumes: ["photos:/data"],
    deploy: {update_config: {monitor: 1ms}, placement: {constraints: [node.hostname == n$node]}}}
volumes: {photos: $2}
END
    ) && w 1 deploy -f "$file" >/dev/null && put_files "$photo_size" saved && w 1 backup now -q "$volume" && saved=$(w 1 backup ls -q "$volume") || return 1
    # The saved state keeps the constraint, so a copy of the stack would get this node.
    [ "$node" = 1 ] || { w 1 backup now -q state && state=$(w 1 backup ls state --json | jq -er 'max_by(.at_ms).id') &&
        sed -i 's/== n[0-9]*/!= n1/' "$file" && w 1 deploy -f "$file" >/dev/null; }
}
next_stack() { stack=s$((++stacks)) volume=s${stacks}_photos; }
deploy_on() { next_stack && dir=$1 && put_files 1M new && deploy_volume "$1" "{driver_opts: {type: none, o: bind, device: $1}}"; }

mount_disk() { # mount_disk FILE-SYSTEM SIZE DIRECTORY
    local image
    image=$(mktemp -p "$LAB_DATA") && truncate -s "$2" "$image" && "mkfs.$1" -q "$image" >/dev/null && mkdir -p "$3" &&
        mount -o loop "$image" "$3" && rm "$image"
}

hides_old_files() {
    op_restore && await_running "$stack.app" && op_backup && w 2 backup get "$volume" -o - | tar -t >"$LAB_RUN/names" &&
        has_but_lacks up/note wherry-restores cat "$LAB_RUN/names" && drop_old_data
}

# The volume has filled the disk, but its files fit on the system disk.
restores_filled_disk() {
    put_files 1M small && op_backup && rm "$dir/photo" && echo damaged >"$dir/up/note" && fill "$data" &&
        w 2 volume restore "$volume" --at latest && await_running "$stack.app" && has_files 1M small
}

remove_disks() {
    local n
    umount -l "$LAB_DATA/data"
    for n in 3 4 5; do
        [ -d "$LAB_DATA/$n" ] && daemon_kill "$n" && host_reap "$n"
        umount -l "$LAB_DATA/$n"
    done
} 2>/dev/null

stacks=0 node=1 photo_size=45M
trap 'count_exit; remove_disks; finish' EXIT
dir=$LAB_DATA/import && put_files 45M imported && tar -C "$dir" -cf "$LAB_DATA/import.tar" . || exit 1
for file_system in ${FILE_SYSTEMS:-ext4 xfs btrfs}; do
    mount_disk "$file_system" 320M "$data" || exit 1
    for place in "$data/photos" "$data"; do
        deploy_on "$place" || exit 1
        try_rows "$file_system, ${place#"$LAB_DATA/"}" <<'END'
backup        none         works
backup        data         works
dry_run       none         works
dry_run       data         refuses
restore       none         works
restore       system       works
restore       data         refuses
restore       system+data  refuses
restore_file  none         works
restore_file  data         refuses
old_restore   none         works
END
        test_case "$file_system, ${place#"$LAB_DATA/"}: the old files on the data disk are in no backup" hides_old_files
        w 1 rm "$stack" >/dev/null && rm -rf "${data:?}"/*
    done
    umount "$data" || exit 1
done

truncate -s 16M "$LAB_DATA/data.img" && mkfs.ext4 -q -m 0 "$LAB_DATA/data.img" && mount -o loop "$LAB_DATA/data.img" "$data" &&
    photo_size=1M deploy_on "$data" || exit 1
test_case "a volume that has filled its own disk is restored" restores_filled_disk

keeps_owners() {
    chown 1000:1001 "$dir/up" && chmod 2710 "$dir/up" && op_backup && rm -r "$dir/up" && w 2 volume restore "$volume" --at latest --path up/note &&
        equal "$(stat -c '%u %g %a' "$dir/up")" '1000 1001 2710'
}
test_case "a missing parent gets the owner and mode that it has in the backup" keeps_owners

names_deep_file() {
    local run status=0
    await_running "$stack.app" && run=$(run_of) && chattr +i "$dir/up/note" || return 1
    says "$dir/up/note is immutable" w 2 volume restore --dry-run "$volume" --at latest &&
        says "$dir/up/note is immutable" w 2 volume restore "$volume" --at latest || status=1
    chattr -i "$dir/up/note" && equal "$(run_of)" "$run" && return "$status"
}
test_case "old files that must be copied to another disk are searched for an immutable one" names_deep_file

refuses_without_disk() {
    local mounted=$LAB_DATA/hidden
    mkdir "$mounted" && w 1 stop "$stack" && mount --bind "$data" "$mounted" && umount "$data" || return 1
    says "disk of $data is not mounted" w 2 volume restore --dry-run "$volume" --at latest &&
        says "disk of $data is not mounted" w 2 volume restore "$volume" --at latest && equal "$(ls -A "$data")" '' &&
        mount --bind "$mounted" "$data" && umount "$mounted" && w 2 volume restore "$volume" --at latest
}
test_case "a restore is refused while the directory's disk is not mounted" refuses_without_disk

uses_disk_below() {
    local mounted=$LAB_DATA/hidden status=0
    mount --bind "$data" "$mounted" && umount "$data" || return 1
    w 2 volume abandon --node n1 "$data" && w 2 volume restore "$volume" --at latest && equal "$(<"$data/up/note")" small || status=1
    rm -rf "${data:?}"/* && mount --bind "$mounted" "$data" && umount "$mounted" && return "$status"
}
test_case "once that directory is abandoned, the restore uses the disk below" uses_disk_below

imports_into() { # imports_into VOLUME
    chown 1002 "$system/$1" && chmod 750 "$system/$1" && tar -C "$dir" -cf "$LAB_DATA/up.tar" up &&
        w 1 volume import --force "$1" "$LAB_DATA/up.tar" && equal "$(stat -c '%u %a' "$system/$1" "$system/$1/up" | xargs)" '1002 750 1000 2710'
}
w 1 deploy -f "$(compose own <<'END'
services:
  app: {image: "demo/busybox:1", command: [sleep, 1d], stop_signal: KILL, volumes: ["data:/data"], deploy: {placement: {constraints: [node.hostname == n1]}}}
volumes: {data: {}}
END
)" >/dev/null || exit 1
test_case "an archive without an entry for its top leaves the volume's owner and mode" imports_into own_data
w 1 rm "$stack" >/dev/null && umount "$data"

# With "small", the system disk has room for the node, but not for an archive.
node=2
for file_system in ${FILE_SYSTEMS:-ext4 xfs btrfs}; do
    system=$LAB_DATA/$((++node)) data=$LAB_DATA/$node/volumes
    mount_disk ext4 500M "$system" && mount_disk "$file_system" 320M "$data" && host_up "$node" &&
        w "$node" join "$PREFIX.1" --token "$(w 1 token -q)" >/dev/null && load busybox 2 "$node" && wait_for 30 "three voters" survives_a_loss &&
        next_stack && deploy_volume "$data/$volume" '{}' || exit 1
    try_rows "$file_system, volumes" <<'END'
backup        data         works
backup        system       refuses
dry_run       data         refuses
stack_dry_run small        works
stack_dry_run data         refuses
restore       small        works
restore       data         refuses
old_restore   small        works
export        data         works
export        small        refuses
export        system       refuses
import        none         works
import        data         refuses
import        small        refuses
import        system       refuses
move_off      data         works
move_to       data         refuses
move_to       system       refuses
move_to       small        works
move_off      system+data  works
END
    w 1 rm "$stack" >/dev/null
done
exit
