#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Writes deploy/compile/idle_functions: the source and name of each function that three idle daemons call, first without
# tasks and then with a site. The linker puts them side by side (objects.mk). "make idle-functions" runs this.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
work=$(mktemp -d)
cat >"$work/daemon" <<SH
#!/bin/sh
exec valgrind -q --tool=callgrind --instr-atstart=no --compress-strings=no --callgrind-out-file='$work/%p.out' '$WHERRY' "\$@"
SH
chmod +x "$work/daemon"
WHERRY_DAEMON=$work/daemon begin idle-functions 3
trap 'lab_down; rm -rf "$work"' EXIT
load busybox 1 2 3 >/dev/null

tell() { # tell OPTION...
    local n
    for n in 1 2 3; do callgrind_control "$@" "$(daemon_pid $n)" &>/dev/null || return 1; done
}

restart_all() {
    local n
    for n in 1 2 3; do daemon_stop $n && daemon_start $n || return 1; done
    wait_for 60 "three nodes" members_up 1 3
}

watch() { # watch NAME
    sleep 45 # until the daemons have given their memory back
    tell --instr=on && tell --zero && sleep 65 && tell --dump && cat "$work"/*.out.1 >"$work/$1" && rm "$work"/*.out.1
}

# Callgrind names the file of a function's first instruction, which may be an inlined one. So ask the objects.
called_in() { # called_in NAME
    awk 'NR == FNR {if (sub(/^fn=/, "")) {sub(/['\''.].*/, ""); called[source " " $0]; any[$0]} else if (sub(/^fl=(.*\/\.\/|\.\/)?/, "")) source = $0; next}
        {sub(/\.o:.*/, ".c", $1); sub(/^\.\//, "", $1); sub(/\..*/, "", $3)}
        $2 == "T" ? $3 in any : $2 == "t" && ($1 " " $3) in called {print $1, $3}' \
        "$work/$1" <(cd "${WHERRY%/bin/*}" && find . -name '*.o' ! -path './runtime/cri/*' -exec nm -A --defined-only {} +) | sort -u
}

watch empty && restart_all || exit 1 # Valgrind lacks the system calls that start a container
w 1 deploy -f "$(compose site <<'YAML'
services:
  web:
    image: demo/busybox:1
    command: httpd -f -p 80
    deploy: {mode: global}
    x-wherry: {ingress: {host: site.test, port: 80}}
YAML
)" >/dev/null && WHERRY_DAEMON=$work/daemon restart_all && watch site || exit 1
{ called_in empty; called_in site; } | awk '!seen[$0]++' >"$work/list"
[ -s "$work/list" ] && cp "$work/list" "$top/deploy/compile/idle_functions" && wc -l "$top/deploy/compile/idle_functions"
