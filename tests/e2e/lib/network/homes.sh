# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# What the tests of nodes behind NAT share. Source it after tests/e2e/lib.sh. Host 1 is a server.

# shellcheck source=tests/e2e/lib/network/wan.sh
. "$(dirname "${BASH_SOURCE[0]}")/wan.sh"

# await SECONDS COMMAND...: like wait_for, but cheaper, and shows the last output if it fails
await() { wait_for "$1" "${*:2}" slowly "${@:2}" || "${@:2}"; }
slowly() { "$@" || ! sleep 0.5; }

join_server() { w "$1" join "$PREFIX.1" --token "$(w 1 token -q)"; }

all_is_well() { w "$1" status; }

has_text() { "${@:2}" 2>&1 | tee /dev/stderr | grep -cE -- "$1" >/dev/null; } # has_text PATTERN COMMAND...

# way_is FROM TO JQ-CONDITION, as node FROM sees it
way_is() {
    w "$1" network status --json | jq -e --arg from "n$1" --arg to "n$2" \
        ".[] | select(.from == \$from and .to == \$to) | debug | $3"
}

# relayed_by A B RELAY: containers of the two reach each other through it; "" means directly
relayed_by() {
    local condition=".up and .encrypted and (.relay // \"\") == \"$3\""
    way_is "$1" "$2" "$condition" && way_is "$2" "$1" "$condition"
}

# One web server on each of the given nodes. pN's page is the marker, and it logs its clients.
marker=nobody-else-may-read-this
deploy_pages() {
    local n
    load busybox 1 || return 1
    {
        echo "services:"
        for n; do
            cat <<YAML
  p$n:
    image: demo/busybox:1
    command: [sh, -c, "mkdir -p /www; echo $marker >/www/index.html; head -c 300000 /dev/urandom >/www/large; exec httpd -f -vv -h /www"]
    init: true
    ports: ["800$n:80"]
    deploy: {placement: {constraints: [node.hostname == n$n]}}
YAML
        done
    } | compose pages >/dev/null
    w 1 deploy pages -f "$LAB_RUN/projects/pages/compose.yaml"
}

# fetches FROM TO: a container on one node gets a large file from the other, without any daemon
fetches() {
    local pid
    pid=$(cat "$LAB_RUN/page$1.pid") &&
        [ "$(nsenter -t "$pid" -n curl -sS -m 5 --noproxy '*' "http://$(cat "$LAB_RUN/page$2.address")/large" | wc -c)" = 300000 ]
}

# Remember where the pages of these nodes are, for fetches.
note_pages() {
    local n pid
    for n; do
        for pid in $(host_cgroup_dirs "$n" | grep /container/ | sed 's|$|/cgroup.procs|' | xargs cat | sort -u); do
            grep -qa '^httpd.-f.-vv' "/proc/$pid/cmdline" && echo "$pid"
        done | head -1 >"$LAB_RUN/page$n.pid"
        nsenter -t "$(cat "$LAB_RUN/page$n.pid")" -n ip -4 -o addr show dev eth0 |
            awk '{sub("/.*", "", $4); print $4; exit}' | grep . >"$LAB_RUN/page$n.address" || return 1
    done
}
