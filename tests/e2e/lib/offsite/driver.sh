# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
#
# runtime/restic on the targets of lib.sh, through tests/e2e/resticdriver.c.
#
#   driver_begin NAME     a lab without nodes; $work is a directory in it
#   r COMMAND...          the driver, on the repository $OFFSITE_NAME of the target $kind
#   save ARGUMENT...      backs up $work/volume as /volumes/v, and prints the snapshot's ID

# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"

resticdriver=${WHERRY%/*}/../tests/e2e/resticdriver

driver_begin() {
    [ -x "$resticdriver" ] || { echo "FAIL $1: run 'make check-e2e' once, to build its driver"; exit 1; }
    begin "$1" 0
    work=$LAB_DATA/work
    mkdir -p "$work/node" "$work/volume"
    offsite_make_keys
    export KEY=WHRK-00000000-11111111-22222222-33333333-7e577e57 SSH_KEY KNOWN_HOSTS SHIM_DIR=${WHERRY%/*}
    SSH_KEY=$(<"$LAB_DATA/offsite/ssh_key") KNOWN_HOSTS=$(<"$LAB_DATA/offsite/known_hosts")
    echo "$KEY" >"$work/key"
    echo "     $name: $(restic version)"
}

r_exec() { exec "$resticdriver" "$work/node" "${URL:-$(offsite_url "$kind")}" "$@"; }
r() { (r_exec "$@"); }

save() {
    local out
    out=$(r backup /volumes/v "data=$work/volume" "$@") && echo "${out%% *}"
}

noise() { head -c "$2" /dev/urandom >"$1"; }

# restores ID ENTRY ORIGINAL: with the same content
restores() { rm -rf "$work/back" && r restore "$1" /volumes/v "$2" "$work/back" && diff -r --no-dereference "$3" "$work/back"; }

locks_are() { [ "$(find "$(offsite_dir "$kind")/locks" -type f -size +0 ! -name '*-*' | wc -l)" = "$1" ]; }

# Starts a backup that takes minutes, and waits for its lock. Sets $driver and $restic to their PIDs.
start_slow_backup() { # start_slow_backup LOCKS-THEN
    noise "$work/slow" 3000000
    LIMIT_BYTES=10000 r_exec backup /files/slow "data=$work/slow" &>"$work/slow.log" &
    driver=$!
    wait_for 30 "its lock" locks_are "$1" && restic=$(pgrep -P "$driver")
}

is_gone() { ! grep -qv '^[0-9]* ([^)]*) Z' "/proc/$1/stat" 2>/dev/null; }
