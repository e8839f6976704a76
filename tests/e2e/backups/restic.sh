#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# runtime/restic with the restic on PATH and a directory as its target: what it keeps, and its sandbox.
# restic_long.sh has the other protocols and the faults.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/driver.sh
. "$top/tests/e2e/lib/offsite/driver.sh"
driver_begin restic
kind=directory
offsite_start $kind || exit 1

make_files() (
    cd "$work/volume" && mkdir 'a [b]*' 'a bc' empty && echo one >'a [b]*/f?' && echo two >'a [b]*/fx' && echo three >'a bc/f?' &&
        noise program 100000 && ln program hard && ln -s /etc/passwd link && mkfifo pipe &&
        chown 999:998 . program && chmod 4750 program && chmod 700 . && setfattr -n user.note -v kept program &&
        setcap cap_net_raw=p 'a [b]*/fx' && touch -d '2001-02-03 04:05:06.789' program
)
describe() { (cd "$1" && find . -printf '%p %y %m %U:%G %n %T@ %l\n' | sort && getfattr -Rhd -m - . | sort && cksum program); }

creates() { prints '^created [0-9a-f]{64}$' r create && make_files; }
test_case "a missing repository is created" creates

key_costs() { jq -se "map(.N) | length == 1 and .[0] $1" "$(offsite_dir "$kind")"/keys/*; }
test_case "a generated recovery key is quick to derive" key_costs '== 1024'
is_stretched() { OFFSITE_NAME=weak && KEY=WHRK-password r create && key_costs '== 32768' && KEY=WHRK-password r open; }
test_case "any other key is slow to derive, and opens its repository" is_stretched

echo dump >"$work/dump"
id=$(TZ=Asia/Tokyo save "dump=$work/dump" tag:method=dump at:1700000000123)
is_listed() {
    r snapshots | jq -e --arg id "$id" 'map(del(.bytes)) ==
        [{id: $id, path: "/volumes/v", cluster: "test-cluster", time_ms: 1700000000123, tags: ["method=dump"]}]'
}
test_case "a snapshot has its full ID, its tags and its time in any time zone" is_listed
size_is_known() { r snapshots | jq '.[0].bytes > 0'; }
knows_sizes() { restic version | grep -qE '^restic 0\.1[4-6]\.' && echo false || echo true; }
test_case "it has a size from restic 0.17 on" [ "$(size_is_known)" = "$(knows_sizes)" ]

keeps_all() { r restore "$id" /volumes/v data "$work/back" && diff <(describe "$work/volume") <(describe "$work/back") && [ ! -e "$work/back.part" ]; }
test_case "a restore keeps owners, modes, times, links and extended attributes" keeps_all

takes_names_literally() { restores "$id" 'data/a [b]*/f?' "$work/volume/a [b]*/f?"; }
test_case "a file with glob characters in its path is restored alone" takes_names_literally

misses() { says '^ERR_NOTFOUND' r restore "$id" /volumes/v data/link/x "$work/none" && [ ! -e "$work/none" ] && [ ! -e "$work/none.part" ]; }
test_case "a restore of a missing file fails and leaves nothing" misses
test_case "a path with '..' is refused" says '^ERR_INVALID' r dump "$id" /volumes/v data/../../x
test_case "a dump is written as it is" prints '^dump$' r dump "$id" /volumes/v dump
lists_top() { r ls "$id" /volumes/v '' | jq -e 'map(.name + " " + .type) == ["data dir", "dump file"]'; }
test_case "the top of a snapshot lists its sources" lists_top
test_case "a backup with a missing source fails" says '^ERR_NOTFOUND' save "dump=$work/none"
wrong_key() { KEY=wrong says 'wrong_recovery_key' r open; }
test_case "a wrong recovery key is named as such" wrong_key
own_directory() { URL=$work says 'overlaps' r create; }
test_case "a target that contains the node's data is refused" own_directory

unmounted() { offsite_stop "$kind" && says 'no_repository.*mounted' save && lacks . ls -A "$LAB_DATA/203/share"; }
test_case "nothing is written to an unmounted share" unmounted
offsite_start $kind

mkdir "$LAB_DATA/203/nas"
python3 "$top/tests/e2e/lib/volumes/empty_fuse.py" "$LAB_DATA/203/nas" &>/dev/null &
echo $! >"$LAB_RUN/203.pid" && disown
hung() {
    wait_for 10 "the share" grep -q " $LAB_DATA/203/nas " /proc/mounts && kill -STOP "$(daemon_pid 203)" &&
        URL=$LAB_DATA/203/nas/repo says 'target_unreachable.*not responding' save
}
test_case "a share that hangs fails the backup" hung
daemon_kill 203

HOLDER=killed start_slow_backup 1
is_confined() {
    local space
    for space in mnt pid ipc uts; do [ "$(readlink "/proc/$restic/ns/$space")" != "$(readlink "/proc/self/ns/$space")" ] || return 1; done
    # CAP_DAC_OVERRIDE and CAP_FOWNER
    [ "$(grep -cP '^(Cap(Eff|Bnd):\t0+a|NoNewPrivs:\t1|Seccomp:\t2)$' "/proc/$restic/status")" = 4 ] &&
        [ "$(ps -o ni= -p "$restic")" -eq 19 ] && exits 1 grep -q "$KEY" "/proc/$restic/cmdline" && no_file_has -F "$KEY" "$work/node" &&
        diff <(awk '$4 ~ /^rw/ {print $2}' "/proc/$restic/mounts" | sort) <(printf '%s\n' /cache /repository /tmp) &&
        [ ! -e "/proc/$restic/root/$work" ] && [ ! -e "/proc/$restic/root/run" ] && [ ! -e "/proc/$restic/root/proc" ]
}
test_case "restic runs confined and at low priority" is_confined
kill -KILL "$driver" && wait "$driver" 2>/dev/null
test_case "restic ends when its parent is killed" wait_for 10 "the end of restic" is_gone "$restic"
test_case "a prune beside its lock says that the target is locked" says target_locked r prune

HOLDER=alive start_slow_backup 2
unlocks() { r unlock killed && locks_are 1 && ! is_gone "$restic"; }
test_case "only the lock of the holder that has ended is removed" unlocks
kill "$driver" && wait "$driver"
test_case "a canceled backup says so" grep -q ERR_CANCELED "$work/slow.log"
finish
