#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Backups and restores of a node with a small system disk and a separate data disk, of each file
# system, while neither, one or both are full.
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
    mkdir -p "$1/filler"
    for size in 16M 1M 64k 4k; do while fallocate -l "$size" "$1/filler/$((n += 1))" 2>/dev/null; do :; done; done
    sync -f "$1"
}
unfill() { rm -rf "$system/.filler" "$data/filler" && sync -f "$data"; }

put_files() { # put_files BYTES-OF-THE-PHOTO TEXT
    mkdir -p "$dir/up" && head -c "$1" "$LAB_DATA/photo" >"$dir/photo" && echo "$2" >"$dir/up/note"
}
has_files() { equal "$(w 1 exec "$stack.app" cat /data/up/note)" "$2" && head -c "$1" "$LAB_DATA/photo" | cmp - "$dir/photo"; }
run_of() { tasks 1 "$stack.app" | jq -c 'map([.id, .run])'; }
is_tidy() { has_no_work_directory && ! compgen -G "$data/.wherry-restores/*/new*"; }
old_data() { restore_of "$volume" | jq -er 'select(.kept != "").kept'; }
drop_old_data() { wait_for 30 "the cleanup" is_tidy && w 1 volume prune --all >/dev/null && [ ! -e "$data/.wherry-restores" ]; }

# The commands are given on the other node. Each operation has 'op_NAME', and 'did_NAME' checks it.
op_backup() { w 2 backup now "$volume"; }
did_backup() { w 2 backup get "$volume" photo -o - | cmp - "$dir/photo"; }
op_dry_run() { w 2 volume restore --dry-run "$volume" --at "$saved"; }
did_dry_run() { equal "$(<"$dir/up/note")" current; }
op_restore() { w 2 volume restore "$volume" --at "$saved"; }
did_restore() { await_running "$stack.app" && has_files 45M saved && w 1 volume export "$(old_data)" - | tar -xO up/note | grep -x current; }
op_restore_file() { w 2 volume restore "$volume" --at "$saved" --path photo; }
did_restore_file() { await_running "$stack.app" && cmp "$LAB_DATA/photo" "$dir/photo" && equal "$(<"$dir/up/note")" current; }

# A node stops writing to its system disk before the last blocks are gone.
try() { # try OPERATION FULL-DISKS OUTCOME
    local run status=0
    await_running "$stack.app" && put_files 40M current && run=$(run_of) && sleep 1.1 || return 1
    [[ $2 != *system* ]] || { fill "$system" && truncate -s -300k "$system/filler/1" && mv "$system/filler" "$system/.filler"; }
    [[ $2 != *data* ]] || fill "$data"
    if [ "$3" = works ]; then
        "op_$1" && unfill && "did_$1"
    else
        says "not enough space.*[0-9]+ MB" "op_$1" && says "$data|$system" "op_$1" && equal "$(run_of)" "$run" && has_files 40M current
    fi || status=1
    unfill && drop_old_data && return "$status"
}

deploy_on() { # deploy_on DIRECTORY
    dir=$1 stack=s$((++stacks)) volume=s${stacks}_photos
    mkdir -p "$dir" && put_files 45M saved && w 1 deploy -f "$(compose "$stack" <<END
services:
  app: {image: "demo/busybox:1", command: [sleep, 1d], stop_signal: KILL, volumes: ["photos:/data"], deploy: {placement: {constraints: [node.hostname == n1]}}}
volumes:
  photos: {driver_opts: {type: none, o: bind, device: $dir}}
END
    )" >/dev/null && w 1 backup now -q "$volume" && saved=$(w 1 backup ls -q "$volume")
}

undoes_restore() {
    put_files 40M current && op_restore && w 2 volume old restore "$(old_data)" && await_running "$stack.app" && has_files 40M current &&
        op_backup && w 2 backup get "$volume" -o - | tar -t >"$LAB_RUN/names" && has_but_lacks up/note wherry-restores cat "$LAB_RUN/names" && drop_old_data
}

# The volume has filled the disk, but its files fit on the system disk.
restores_filled_disk() {
    put_files 1M small && op_backup && rm "$dir/photo" && echo damaged >"$dir/up/note" && fill "$data" &&
        w 2 volume restore "$volume" --at latest && await_running "$stack.app" && has_files 1M small
}

stacks=0
trap 'count_exit; umount -l "$data" 2>/dev/null; finish' EXIT
for file_system in ${FILE_SYSTEMS:-ext4 xfs btrfs}; do
    truncate -s 320M "$LAB_DATA/data.img" && "mkfs.$file_system" -q "$LAB_DATA/data.img" >/dev/null && mount -o loop "$LAB_DATA/data.img" "$data" || exit 1
    for place in "$data/photos" "$data"; do
        deploy_on "$place" || exit 1
        while read -r operation full outcome; do
            test_case "$file_system, ${place#"$LAB_DATA/"}, $full full: $operation $outcome" try "$operation" "$full" "$outcome" </dev/null
        done <<'END'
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
END
        test_case "$file_system, ${place#"$LAB_DATA/"}: the old files come back from the data disk, and are in no backup" undoes_restore
        w 1 rm "$stack" >/dev/null && rm -rf "${data:?}"/*
    done
    umount "$data" && rm "$LAB_DATA/data.img" || exit 1
done

truncate -s 16M "$LAB_DATA/data.img" && mkfs.ext4 -q -m 0 "$LAB_DATA/data.img" && mount -o loop "$LAB_DATA/data.img" "$data" &&
    head -c 1M /dev/urandom >"$LAB_DATA/photo" && deploy_on "$data" || exit 1
test_case "a volume that has filled its own disk is restored" restores_filled_disk

keeps_owners() {
    chown 1000:1001 "$dir/up" && chmod 2710 "$dir/up" && op_backup && rm -r "$dir/up" && w 2 volume restore "$volume" --at latest --path up/note &&
        equal "$(stat -c '%u %g %a' "$dir/up")" '1000 1001 2710'
}
test_case "a missing parent gets the owner and mode that it has in the backup" keeps_owners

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
finish
