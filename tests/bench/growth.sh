#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# What one more site costs. Three nodes get SITES=1000 sites, each a stack of its own behind the ingress. The first and the
# last 21 are deployed one at a time, and each is timed until the command is back and the site answers on every node.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/bench/lib.sh
. "$top/tests/bench/lib.sh"
sites=${SITES:-1000} timed=21
begin bench-growth 3
trap lab_down EXIT
samples_begin growth
load busybox 1 2 3 >/dev/null
mapfile -t daemons < <(for n in 1 2 3; do daemon_pid $n; done)

deploy_site() { # deploy_site NUMBER [OPTION...]
    w $(($1 % 3 + 1)) deploy "${@:2}" -f "$(compose "site$1" <<YAML
name: site$1
services:
  web:
    image: demo/busybox:1
    command: [sh, -c, "echo site$1 >/tmp/index.html; exec httpd -f -p 8000 -h /tmp"]
    x-wherry: {ingress: {host: site$1.test, port: 8000}}
YAML
    )" >"$LAB_RUN/deploy.out" 2>&1 || { say "site$1: $(<"$LAB_RUN/deploy.out")"; exit 1; }
}

answers() { curl -skf -m 5 --resolve "site$1.test:443:$PREFIX.$2" "https://site$1.test/" | grep -qx "site$1"; }

measure() { # measure KEY FIRST-NUMBER
    local i n start cpu
    for i in $(seq "$2" $(($2 + timed - 1))); do
        cpu=$(cpu_sum "${daemons[@]}") start=$(now)
        deploy_site "$i"
        sample "$1_deploy" "$(since_ms "$start")"
        for n in 1 2 3; do wait_for 60 "site$i on n$n" answers "$i" $n || exit 1; done
        sample "$1_answer" "$(since_ms "$start")"
        sleep 1 # for what the daemons do afterwards
        sample "$1_cpu" $(($(cpu_sum "${daemons[@]}") - cpu))
    done
}

all_run() { [ "$(w 1 ps --json | jq '[.[] | select(.state == "running")] | length')" = "$1" ] || { sleep 1; false; }; }

deploy_site 0 # it also sets up the network and starts HAProxy
measure first 1
say "deploying the others"
for i in $(seq $((timed + 1)) $((sites - timed - 1))); do deploy_site "$i" --detach; done
wait_for 600 "all sites to run" all_run $((sites - timed)) || exit 1
sleep 20
measure last $((sites - timed))

rows() {
    cat <<ROWS
last_deploy|deploying the last of $sites sites|ms|<= 1.5 x|first_deploy|the first
last_answer|until it answers on every node|ms||first_answer|the first
last_cpu|CPU time of the three daemons for it|ms||first_cpu|the first
ROWS
}
# shellcheck disable=SC2119
table
