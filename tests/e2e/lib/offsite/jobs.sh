# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# Backup jobs of a lab whose target "main" is of the kind $kind. A JOB is "volume/NAME", "state/",
# "prune/" or "drill/".

# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"

set_target() { # set_target N [OPTION...]
    local options
    mapfile -t options < <(offsite_options "$kind")
    w "$1" backup target set --name main --key-out "$LAB_RUN/key" "${options[@]}" "${@:2}" "$(offsite_url "$kind")" >/dev/null
}

plain() { offsite_restic "$kind" "$LAB_RUN/key" --no-lock "$@"; }

# saved VOLUME ENTRY: that file of its newest snapshot
saved() { plain dump --path "/volumes/$1" latest "/volumes/$1/$2"; }

# methods: "VOLUME=METHOD" of the newest snapshot of each volume
methods() {
    plain snapshots --json | jq -r 'sort_by(.time) | map(select(.paths[0] | startswith("/volumes/")) |
        {key: .paths[0][9:], value: (.tags[] | select(startswith("method="))[7:])}) | from_entries | to_entries |
        map("\(.key)=\(.value)") | sort | join(" ")'
}

# job_says N JOB PATTERN: about its last run on that node
job_says() { grep -F "job ${target:-main}/$2 " "$LAB_RUN/$1.log" | tail -1 | grep -qE -- "$3"; }

# recovers N JOB: the next run succeeds, although nobody asks for one
recovers() { wait_for 60 "a good run of $2" job_says "$1" "$2" succeeded; }

has_no_leftovers() { [ -z "$(ls -A "$LAB_DATA/$1/volumes/.offsite" 2>/dev/null)" ]; } # has_no_leftovers N

task_field() { w 1 ps "$1" --json | jq -r ".[0].$2"; } # task_field SERVICE FIELD
