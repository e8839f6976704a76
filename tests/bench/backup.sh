#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# An off-site backup of a volume beside bare restic, and what a target costs an idle node. Both write to a
# directory on the same disk, in turns. Prints a table; nothing is judged.
#
#   backup.sh        BENCH_FILES=100000 of 4 kB, BENCH_ROUNDS, watched for BENCH_SECONDS
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/lib.sh
. "$top/tests/e2e/lib.sh"
files=${BENCH_FILES:-100000}

rows() {
    local key what
    echo "first|first backup of $files files|ms|1.1 x|bare_first|bare restic"
    echo "unchanged|the same, unchanged|ms|1.1 x|bare_unchanged|bare restic"
    for what in "none|idle without a target" "target|idle with one, after a backup"; do
        key=${what%|*}
        echo "${key}_rss|${what#*|}: resident|KiB|||"
        echo "${key}_anon|the same: of its own|KiB|||"
        echo "${key}_threads|the same: threads|threads|||"
        echo "${key}_written|the same: written a minute|B|0||"
        echo "${key}_cpu|the same: processor time a minute|ms|||"
    done
}

make_files() { # in directories of 1,000
    local left=$files
    while [ "$left" -gt 0 ]; do
        mkdir "$volume/$left"
        head -c $(((left < 1000 ? left : 1000) * 4096)) /dev/urandom | split -b 4096 -a 3 - "$volume/$left/"
        left=$((left - 1000))
    done
}

watch_daemon() { # watch_daemon KEY
    local pid
    pid=$(daemon_pid 1)
    sleep $((seconds / 2)) # until its workers have ended
    watch_idle "$1" "$pid"
    sample "$1_rss" "$(memory_of "$pid" Rss)"
    sample "$1_anon" "$(awk '/^RssAnon/ {print $2}' "/proc/$pid/status")"
    sample "$1_threads" "$(awk '/^Threads/ {print $2}' "/proc/$pid/status")"
}

must() { "$@" >"$LAB_RUN/out" 2>&1 || { cat "$LAB_RUN/out"; exit 1; }; }

timed() { # timed KEY COMMAND...
    local start
    sync -f "$LAB_DATA"
    start=$(now)
    must "${@:2}"
    sample "$1" "$(since_ms "$start")"
}

bare() { restic -r "$LAB_DATA/bare" --cache-dir "$LAB_DATA/cache" --password-file "$LAB_DATA/key" backup "$volume"; }

begin bench-backup 1
trap lab_down EXIT
samples_begin backup
load busybox 1
must w 1 deploy -f "$(compose bench <<'YAML'
services:
  app: {image: "demo/busybox:1", command: [sleep, "1000000"], init: true, volumes: ["data:/data"]}
volumes:
  data:
YAML
)"
volume=$LAB_DATA/1/volumes/bench_data
[ -d "$volume" ] || { echo "no volume at $volume"; exit 1; }
make_files
say "$files files; the daemon is watched without a target"
watch_daemon none

for round in $(seq "$rounds"); do
    say "round $round of $rounds"
    [ "$round" = 1 ] || must w 1 backup target rm --yes bench
    rm -rf "${LAB_DATA:?}"/{target,bare,cache,key}
    must w 1 backup target set --name bench --schedule off --key-out "$LAB_DATA/key" "$LAB_DATA/target"
    # A copy, so that both take equally long to derive its key.
    cp -a "$LAB_DATA/target" "$LAB_DATA/bare"
    for step in first unchanged; do
        [ $((round % 2)) = 0 ] || timed "bare_$step" bare
        timed "$step" w 1 backup now bench_data
        [ $((round % 2)) = 1 ] || timed "bare_$step" bare
    done
done

must w 1 backup target set --name bench --schedule @daily "$LAB_DATA/target"
must w 1 backup now
say "the daemon is watched with a target"
watch_daemon target
echo
echo "$(nproc) processors, $(uname -sr), $(restic version | cut -d' ' -f1,2), load $(cut -d' ' -f1-3 /proc/loadavg), $(date +%F)"
echo
table ""
