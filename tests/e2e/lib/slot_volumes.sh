# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What the tests of anonymous volumes share. Commands go to node $via, 1 by default.

# Loads demo/notes:1, whose VOLUMEs are /data and /var/db.
load_notes() { # load_notes N...
    # shellcheck disable=SC2154
    "$top/deploy/demo/images.sh" "$images" notes >/dev/null && load notes "$@"
}

prints() { # prints PATTERN COMMAND...
    local pattern=$1 out
    shift
    out=$("$@" 2>&1)
    grep -qE -- "$pattern" <<<"$out" || { echo "it printed: $out"; return 1; }
}

cli() { w "${via:-1}" "$@"; }
inside() { cli exec "$1" sh -c "$2"; } # inside TASK SCRIPT
field_of() { cli ps "$1" --json | jq -r "[.[] | select(.state == \"running\" and .desired == \"run\")][0].$2 // empty"; }
node_of() { field_of "$1" node | tr -d n; }
runs_after() { [ "$(field_of "$1" id)" -gt "$2" ]; } # runs_after TASK ID: a newer task runs

write() { inside "$1" "for d in /data /var/db /anon; do echo $2 >\$d/note || exit; done"; }
has() { equal "$(inside "$1" 'cat /data/note /var/db/note /anon/note | xargs')" "$2 $2 $2"; }
is_fresh() { equal "$(inside "$1" 'find /data /var/db /anon -type f')" /data/seed; }

# replaced_by TASK COMMAND...: the command succeeds, and a newer task runs in the slot
replaced_by() {
    local task=$1 id
    shift
    id=$(field_of "$task" id)
    "$@" && wait_for 30 "a new task in $task" runs_after "$task" "${id:-0}"
}

# survives TASK NOTE COMMAND...: the task is replaced, and still has the note
survives() { replaced_by "$1" "${@:3}" && has "$1" "$2"; }
