#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# guide.sh [PAGE]: the commands of a page of the manual (default: the quick start) run in order, with
# the files that it has its reader write, and print what it shows. transcript.py says how a page is
# read. The lab has machines a, b and c, which are 192.0.2.1 to .3 in the page, and a laptop.
# lib/guides has the steps that a page can ask for in a comment.
#
# UPDATE=1 goes on after a difference, and writes the real output into the page. Read the diff.
# LAB_MACHINES=ROOT starts the machines from that system, and LAB_MIRROR=DIRECTORY is their apt repository.
. "$(dirname "$0")/../lib/acme/lib.sh"
. "$top/tests/e2e/lib/machines/lib.sh"
for steps in "$top"/tests/e2e/lib/guides/*.sh; do
    # shellcheck source=/dev/null
    . "$steps"
done
page=${1:-docs/start/quick-start.md}
machines_begin "guide-$(basename "$page" .md)"
trap 'count_exit; registry_stop; finish' EXIT
hub_start "$top/$page" || { failed=1; exit; }

declare -A host=([a]=1 [b]=2 [c]=3 [laptop]=9)
for machine in a b c; do machine_up "${host[$machine]}" $machine "${LAB_MACHINES:-}"; done
if [ "${LAB_MIRROR:-}" ]; then
    cp -r "$LAB_MIRROR" "$LAB_DATA/mirror"
    for machine in a b c; do run $machine "echo 'deb [trusted=yes] copy:$LAB_DATA/mirror ./' >/etc/apt/sources.list"; done
fi
for machine in "${!host[@]}"; do echo '-sS' >"$LAB_DATA/home/$machine/.curlrc"; done # no meter, as on a terminal
run laptop "echo 'root ALL=(ALL) ALL' >>/etc/sudoers"

# Commands that change nothing are repeated until they print what the page shows.
READS='^(wherry (ls|ps|status|why|events|logs|history|[a-z]+ (ls|runs|status|check|log|logs))|docker (ps|logs|[a-z]+ (ls|ps))|curl)( |$)'
PROGRESS='wherry (deploy|rollback|start|stop|scale|machine|import|volume move|job run)( |$)'
# A command may fail where the page shows that it does.
FAILURES='^(wherry: |Needs attention:|Broken:|Error )'

# printed STEP: the output as it remains in a terminal, where each service or machine has one line of
# progress that changes in place.
printed() {
    tr -d '\r' <"$1/came" | awk -v progress="$(grep -cE "$PROGRESS" "$1/command")" '
        function flush() { fflush(); for (name in last) print last[name] | "sort"; close("sort"); split("", last) }
        progress && /^([a-z0-9_-]+\.[a-z0-9_-]+|root@[0-9.]+)  / { last[$1] = $0; next }
        { flush(); print }
        END { flush() }'
}

as_shown() { # as_shown STEP
    { printed "$1"; echo; } | LC_ALL=C grep -Pzq -f "$1/pattern" # grep skips an empty file
}

once() { # once STEP MACHINE COMMAND
    local status=0
    run "$2" "$3" >"$1/came" 2>&1 || status=$?
    echo "status $status"
    as_shown "$1" && { [ $status = 0 ] || grep -qE "$FAILURES" "$1/shown"; }
}

differs() { # differs STEP
    [ -z "${UPDATE:-}" ] || printed "$1" >"$1/update"
    echo "the page shows (<) something else than the command printed (>):"
    printed "$1" | diff "$1/shown" -
    return 1
}

in_terminal() { # in_terminal STEP MACHINE COMMAND: runs until the lab is taken down
    run "$2" "sleep infinity | script -qfec $(printf %q "$3") /dev/null" >"$1/came" 2>&1 &
    wait_for $((patience / WAIT_FACTOR + 1)) "its output" as_shown "$1" || differs "$1"
}

example_is_valid() { # example_is_valid STEP: neither an error nor a warning about one of its lines
    local out
    out=$(run laptop "cp $1/shown example.yaml && wherry plan -f example.yaml example" 2>&1) &&
        ! grep -q 'example.yaml:' <<<"$out" || { echo "$out"; return 1; }
}

step() { # step STEP
    local machine command out patience=120 start=$SECONDS
    [ -z "${UPDATE:-}" ] || patience=$([ -s "$1/shown" ] && echo 25 || echo 3)
    machine=$(<"$1/machine") command=$(<"$1/command")
    [ "$machine" != test ] || { eval "$command"; return; }
    [ "${host[$machine]}" ] || { echo "no machine is called '$machine'"; return 1; }
    case $command in
    "file "*) run "$machine" "install -Dm 644 $1/shown ${command#file }"; return ;;
    example) example_is_valid "$1"; return ;;
    "poweroff -f") host_kill "${host[$machine]}"; return ;;
    esac
    ! rm "$LAB_RUN/keeps_running" 2>/dev/null || { in_terminal "$1" "$machine" "$command"; return; }
    until out=$(once "$1" "$machine" "$command"); do
        [[ $command =~ $READS && $((SECONDS - start)) -lt $patience ]] || { echo "$out"; differs "$1"; return; }
        sleep 0.5
    done
}

# The lab's DNS has the zone "test". Pages that need no DNS keep their names.
changes=("192.0.2.=$PREFIX.")
if grep -q '^<!-- test: internet' "$top/$page"; then
    changes+=(example.com=example.test)
    world_up >/dev/null || { failed=1; exit; } # not in a step, whose servers would end with it
fi
python3 "$top/tests/e2e/transcript.py" "$top/$page" "$LAB_DATA/steps" "${changes[@]}" || { failed=1; exit; }
for s in "$LAB_DATA"/steps/*; do
    test_case "$page:$(<"$s/line"): $(<"$s/machine"): $(head -1 "$s/command")" step "$s"
    # The steps after a failed one would only fail too.
    [ $failed = 0 ] || [ -n "${UPDATE:-}" ] || break
done
[ -z "${UPDATE:-}" ] || python3 "$top/tests/e2e/transcript.py" --update "$top/$page" "$LAB_DATA/steps" "${changes[@]}"
registry_stop
finish
