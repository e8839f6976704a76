#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The extra disk space and the pause of a backup on ext4, when 1 % of a volume has changed since the last backup and its
# service goes on writing. Prints a table; nothing is judged.
#
#   backup_space.sh        BENCH_GB=10
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/lib.sh
. "$top/tests/e2e/lib.sh"
megabytes=$((${BENCH_GB:-10} * 1000))

must() { "$@" >"$LAB_RUN/out" 2>&1 || { cat "$LAB_RUN/out"; exit 1; }; }
used_mb() { df --output=used -BMB "$disk" | tr -dc 0-9; }
overwrite() { dd if=/dev/urandom of="$1" bs=10000 count=1 seek="$2" conv=notrunc status=none; } # overwrite FILE BLOCK

measure() { # measure TITLE
    local before peak now backup
    sync -f "$disk" && before=$(used_mb) peak=$before
    w 1 backup now --json bench_data >"$LAB_RUN/result" 2>"$LAB_RUN/out" &
    backup=$!
    while kill -0 $backup 2>/dev/null; do
        now=$(used_mb) && peak=$((now > peak ? now : peak)) && sleep 0.1
    done
    wait $backup || { cat "$LAB_RUN/out" "$LAB_RUN/result"; exit 1; }
    jq -r --arg title "$1" --arg extra $((peak - before)) '.[0] | "| \($title) | \(.method) | \($extra) MB | \(.paused_ms) ms |"' "$LAB_RUN/result"
}

change_blocks() { # 10 kB in each MB
    local n
    for ((n = 0; n < megabytes; n++)); do overwrite "$volume/table" $((n * 100)); done
}

begin bench-backup-space 0
disk=$LAB_DATA/1 volume=$LAB_DATA/1/volumes/bench_data
trap 'daemon_kill 1; host_reap 1; umount -l "$disk"; lab_down' EXIT
mkdir -p "$disk" && truncate -s $((megabytes * 7 / 2))MB "$LAB_DATA/ext4" && mkfs.ext4 -q -m 0 "$LAB_DATA/ext4" && mount -o loop "$LAB_DATA/ext4" "$disk" &&
    host_up 1 && cluster_form 1 && load busybox 1 || exit 1
must w 1 backup target set --schedule off --key-out "$LAB_DATA/key" "$LAB_DATA/target"
must w 1 deploy -f "$(compose bench <<'YAML'
services:
  app:
    image: demo/busybox:1
    command: sh -c 'while usleep 100000; do dd if=/dev/urandom of=/data/$$(cat /data/busy) count=1 conv=notrunc; done 2>/dev/null'
    stop_signal: KILL
    volumes: [data:/data]
volumes: {data: {}}
YAML
)"
echo "| Volume | Method | Extra space | Pause |"
echo "| --- | --- | --: | --: |"

# Every megabyte is the same, which keeps the target small, and changes nothing on the node.
head -c 1MB /dev/urandom >"$LAB_DATA/megabyte"
for ((n = 0; n < megabytes; n++)); do cp "$LAB_DATA/megabyte" "$volume/$n"; done
echo 0 >"$volume/busy"
sleep 4 && must w 1 backup now bench_data
for ((n = 0; n < megabytes; n += 100)); do head -c 1MB /dev/urandom >"$volume/$n"; done
measure "files of 1 MB"

for ((n = 0; n < megabytes; n++)); do cat "$volume/$n" && rm "$volume/$n"; done >"$volume/table"
echo table >"$volume/busy"
change_blocks
measure "one file, with ample room"

must fallocate -l $(($(df --output=avail -BMB "$disk" | tr -dc 0-9) - megabytes / 2))MB "$disk/filler"
change_blocks
measure "one file, with little room"
