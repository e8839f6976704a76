#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The commands of docs/guides/replicated-volumes.md print what it shows.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-guide
test_case "the nodes boot with DRBD" replicas_boot

wherry() { w 3 "$@"; }

prints_as_shown() { # prints_as_shown STEP
    (cd "$LAB_DATA/laptop" && eval "$(<"$1/command")") >"$1/came" 2>&1
    { cat "$1/came"; echo; } | LC_ALL=C grep -Pzq -f "$1/pattern"
}

step() { # step STEP
    local command
    command=$(<"$1/command")
    case $(<"$1/machine"):$command in
    test:*) eval "$command" ;;
    *:file\ *) install -D "$1/shown" "$LAB_DATA/laptop/${command#file }" ;;
    *:wherry\ ps* | *:wherry\ status | *:wherry\ volume\ ls) await 120 "its output" prints_as_shown "$1" ;;
    *) prints_as_shown "$1" ;;
    esac || { diff "$1/shown" "$1/came"; return 1; }
}

python3 "$top/tests/e2e/transcript.py" "$top/docs/guides/replicated-volumes.md" "$LAB_DATA/steps" postgres:15=apps/postgres:1 ||
    test_case "the page can be read" false
for s in "$LAB_DATA"/steps/*; do
    test_case "line $(<"$s/line"): $(head -1 "$s/command")" step "$s"
    [ $failed = 0 ] || break
done
