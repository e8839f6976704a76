#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The move of a volume whose service keeps writing, beside rsync over SSH between the same nodes. The service
# overwrites 4 kB of its first file twenty times a second. Prints a table; nothing is judged.
#
#   move.sh        BENCH_MB=2048, BENCH_ROUNDS
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/lib.sh
. "$top/tests/e2e/lib.sh"
# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"
mb=${BENCH_MB:-2048}
counts=(1 16384)

rows() {
    local files
    for files in "${counts[@]}"; do
        echo "move_$files|move of $mb MB in $files file(s)|ms|1.1 x|rsync_$files|rsync over SSH"
        echo "stop_$files|the same: longest gap between writes|ms|3000||"
    done
}

must() { "$@" >"$LAB_RUN/out" 2>&1 || { cat "$LAB_RUN/out"; exit 1; }; }

timed() { # timed KEY COMMAND...
    local start
    sync -f "$LAB_DATA"
    start=$(now)
    must "${@:2}"
    sample "$1" "$(since_ms "$start")"
}

# shellcheck disable=SC2317
bare() {
    in_host 2 rsync -aHAXS --numeric-ids "backup@$PREFIX.1:$LAB_DATA/linked/" "$LAB_DATA/bare" \
        -e "ssh -F none -i $LAB_DATA/offsite/ssh_key -o UserKnownHostsFile=$LAB_RUN/hosts -o StrictHostKeyChecking=accept-new -c aes128-gcm@openssh.com" &&
        sync -f "$LAB_DATA"
}

deploy() { # deploy FILES
    must w 1 volume create --node n1 data
    head -c "${mb}M" /dev/urandom | split -b $((mb * 1024 / $1))K -a 4 - "$LAB_DATA/1/volumes/data/"
    cp -al "$LAB_DATA/1/volumes/data" "$LAB_DATA/linked" # where the SSH user may read
    must w 1 deploy -f "$file"
    sleep 2
}

begin bench-move 2
trap lab_down EXIT
samples_begin move
load busybox 1 2
must unpack_sshd "$top/build/sshd"
must offsite_make_keys
nsenter --net="/run/netns/$LAB-1" unshare --mount --pid --kill-child "$top/tests/e2e/lib/offsite/sshd.sh" "$top/build/sshd" "$LAB_DATA/offsite" &
sshd=$!
disown
trap 'kill -KILL "$sshd"; lab_down' EXIT
file=$(compose bench <<'YAML'
services:
  app:
    image: demo/busybox:1
    command: [sh, -c, 'while dd if=/dev/urandom of=/data/aaaa bs=4k count=1 seek=$$((RANDOM % 32)) conv=notrunc 2>/dev/null; do cat /proc/uptime >>/data/times; usleep 50000; done']
    init: true
    volumes: ["data:/data"]
volumes:
  data: {external: true}
YAML
)

for files in "${counts[@]}"; do
    for round in $(seq "$rounds"); do
        say "$files file(s), round $round of $rounds"
        deploy "$files"
        [ $((round % 2)) = 0 ] || timed "rsync_$files" bare
        timed "move_$files" w 1 volume move data n2
        [ $((round % 2)) = 1 ] || timed "rsync_$files" bare
        sleep 1
        sample "stop_$files" "$(awk 'NR > 1 && $1 - last > gap {gap = $1 - last} {last = $1} END {print gap * 1000}' "$LAB_DATA/2/volumes/data/times")"
        must w 1 rm bench
        must w 1 volume old rm data
        must w 1 volume rm data
        rm -rf "${LAB_DATA:?}"/{linked,bare}
    done
done
echo
echo "$(nproc) processors, $(uname -sr), $(rsync --version | awk 'NR == 1 {print $1, $3}'), load $(cut -d' ' -f1-3 /proc/loadavg), $(date +%F)"
echo
table ""
