# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Three members with something to look at, and a fourth host for the browser. None of them has a route out of the lab.
. "$(dirname "${BASH_SOURCE[0]}")/../e2e/lib.sh"

page_lab() { # page_lab NAME
    local n
    "$top/node/frontend/ui/fetch.sh" "$top/tests/ui" "$top/build/page-tests" || exit 1
    unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
    begin "$1" 0
    for n in 1 2 3 9; do
        host_net "$n"
        ip -n "$LAB-$n" route del default
    done
    for n in 1 2 3; do OF_THE_MEMBER=private daemon_start $n --http 0.0.0.0:7480 --plain-http "$PREFIX.254:5000"; done
    test_case "three members run a stack" page_cluster
    [ "$failed" = 0 ] || finish
}

page_cluster() {
    cluster_form 1 2 3 && load busybox 1 2 3 && w 1 deploy -f "$top/tests/ui/compose.yaml" &&
        wait_for 30 "the page" w 1 ui -q
}

in_browser() { # in_browser SCRIPT [ARGUMENT...]
    in_host 9 env LAB="$LAB" PREFIX="$PREFIX" node "$top/tests/ui/$1" "${@:2}"
}

browser_cases() { # browser_cases SCRIPT: its cases count as the caller's
    in_browser "$1" | tee "$LAB_RUN/cases"
    [ "${PIPESTATUS[0]}" = 0 ] || failed=$((failed + 1))
    passed=$((passed + $(grep -c '^ok ' "$LAB_RUN/cases"))) failed=$((failed + $(grep -c '^FAIL ' "$LAB_RUN/cases")))
}
