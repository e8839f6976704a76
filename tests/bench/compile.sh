#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# What a clean build costs beside that of an earlier commit, and whether the binaries are as fast. Prints a table.
#
#   compile.sh [COMMIT]                  default: release 0.10.0
#   compile.sh OLD-BINARIES NEW-BINARIES only the second half, with two directories of binaries
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/lib.sh
. "$top/tests/e2e/lib.sh"
work=$(mktemp -d /var/tmp/wherry-compile.XXXXXX) || exit 1
trap 'rm -rf "$work"' EXIT
samples_begin compile

cpu_ms() { # cpu_ms COMMAND...: the CPU time of the command and its children
    local TIMEFORMAT='%U %S'
    { time "$@" >"$work/log" 2>&1 || { tail "$work/log" >&3 && return 1; }; } 3>&2 2>"$work/time" || return 1
    awk '{print ($1 + $2) * 1000}' "$work/time"
}

build() { # build old|new: its sources are the archive on standard input
    local make=(env -u MAKEFLAGS -u MAKELEVEL make -C "$work/$1" -j"$(nproc)" PAGE=no)
    say "building the $1 sources"
    mkdir "$work/$1" && tar -xC "$work/$1" || return 1
    sample "$1:clean" "$(cpu_ms "${make[@]}")"
    touch "$work/$1/node/task/agent/agent.c"
    sample "$1:edit" "$(cpu_ms "${make[@]}")"
}

daemons_cpu_ms() { for n in 1 2 3; do cpu_of "$(daemon_pid $n)"; done | awk '{ms += $1} END {print ms}'; }

measure() { # measure KEY COMMAND...: the CPU time of the command and of the three daemons
    local before client
    before=$(daemons_cpu_ms)
    client=$(cpu_ms "${@:2}") || exit 1
    sample "$1" $((${client%.*} + $(daemons_cpu_ms) - before))
}

times_20() { for _ in {1..20}; do "$@" || return 1; done; }
stream() { w 1 exec "$(w 1 ps app --json | jq -r 'map(select(.node == "n2"))[0].name')" head -c 300000000 /dev/zero >/dev/null; }
ask_api() { w 1 status && w 2 ls && w 3 ps; }

use() { # use old|new BINARIES
    local app many i
    WHERRY=$2/wherry
    begin bench-compile 3
    trap 'lab_down; rm -rf "$work"' EXIT
    load busybox 1 2 3
    app=$(compose app <<<"services: {web: {image: demo/busybox:1, command: [sleep, '9999'], stop_grace_period: 0s, scale: $replicas}}")
    many=$(for i in $(seq 1000); do echo "  s$i: {image: demo/busybox:1, scale: 0, ports: ['$((20000 + i)):80']}"; done |
        sed '1i services:' | compose many)
    measure "$1:deploy" w 1 deploy -f "$app"
    measure "$1:ask" times_20 ask_api
    measure "$1:stream" stream
    measure "$1:plan" w 1 plan -f "$many"
    measure "$1:many" w 1 deploy -f "$many"
    lab_down
}

old=${1:-} new=${2:-}
if [ $# -lt 2 ]; then
    build old < <(git -C "$top" archive "${1:-2e1982f}") && build new < <(git -C "$top" ls-files -z | tar -C "$top" --null -T - -c) || exit 1
    old=$work/old new=$work/new
fi
for round in $(seq "$rounds"); do
    say "round $round of $rounds"
    use old "$old"
    use new "$new"
done

median() { awk -v key="$1" '$1 == key {print $2}' "$samples" | sort -n | awk '{v[NR] = $1} END {if (NR) print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2}'; }
printf '%-45s %9s %9s %6s\n' "CPU time in ms" old new ratio
while IFS='|' read -r key what; do
    echo "$(median "old:$key") $(median "new:$key")" | awk -v what="$what" 'NF {printf "%-45s %9d %9d %6.2f\n", what, $1, $2, $2 / $1}'
done <<'ROWS'
clean|a clean build
edit|a build after an edit of one file
deploy|deploy 30 replicas
ask|20 times status, ls and ps
stream|300 MB out of exec, through another node
plan|plan 1,000 services
many|deploy 1,000 services
ROWS
