# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154
# Appended after machine.sh, for a machine without a daemon. Its clock only advances when the trial polls the daemon.

fact() { [ ! -e "$machine/facts/$1" ] || { read -r _fact <"$machine/facts/$1" && echo "$_fact"; }; }
seconds_up() { if [ -e "$run/clock" ]; then stat -c %s "$run/clock"; else echo 0; fi; }
pause() { sleep 0.02; }

daemon_pid() {
    truncate -s +20 "$run/clock"
    if [ -e "$machine/facts/crashing" ]; then seconds_up; else echo 7; fi
}

ask_daemon() {
    [ -e "$machine/facts/daemon" ] || return 0
    case $1 in
    up:*) echo "up:$(fact cluster):$(fact leader)" ;;
    *) _name=${1#?} && fact "${_name%?}" ;;
    esac
}

# With $RECORD, keep what is durable and what has been written, just before each flush. See torn.py.
record() { # record disk/NAME|state
    [ "${RECORD:-}" ] || return 0
    _step=$RECORD/$(date +%s%N)
    mkdir -p "$_step/written"
    cp -r "$RECORD/durable" "$_step/"
    cp -r "$machine/disk" "$machine/state" "$_step/written/"
    rm -r "${RECORD:?}/durable/$1"
    cp -r "$machine/$1" "$RECORD/durable/$1"
}

sync() { [ "$1" != "$state" ] || record state; }

dd() {
    case $* in *fsync*) record "disk/${2##*/}" ;; esac
    command dd "$@" || return
    # A disk that acknowledges a write and stores something else.
    case $2 in *"/disk/$(fact lossy)") printf x | command dd "$2" bs=1 seek=5000 conv=notrunc status=none ;; esac
}
