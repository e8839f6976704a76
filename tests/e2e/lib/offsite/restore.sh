# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# What the tests of restores share, after tests/e2e/lib.sh.

# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"

use_target() { # use_target KIND [NODE]: also again, after the target was removed
    local options key=--key-file
    mapfile -t options < <(offsite_options "$1")
    [ -e "$LAB_RUN/key" ] || { key=--key-out && offsite_start "$1"; } || return 1
    w "${2:-1}" backup target set "${options[@]}" --schedule off "$key" "$LAB_RUN/key" "$(offsite_url "$1")"
}

restore_of() { w 1 backup restores --json | jq -ce --arg name "$1" '.[] | select(.name == $name)'; }
restore_is() { restore_of "$1" | jq -e "$2"; } # restore_is NAME JQ-CONDITION
await_restore() { wait_for 60 "the restore of $1 to reach $2" restore_is "$@"; }
await_running() { wait_for 30 "$1 to run" running_is 1 "$1" 1; }
await_output() { wait_for 30 "'$1' from ${*:2}" prints "$@"; }

# The directory of the volume in which the last restore of NAME has kept the old files.
kept_dir() { restore_of "$1" | jq -er --arg top "$LAB_DATA" 'select(.kept != "") | "\($top)/\(.node[1:])/volumes/\(.kept)"'; }

has_no_work_directory() { ! compgen -G "$LAB_DATA/*/volumes/.restores"; }
