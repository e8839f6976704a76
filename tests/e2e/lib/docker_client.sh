# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Docker's client and raw requests, both to node 1. Source it after begin.

export DOCKER_HOST=unix://$LAB_RUN/1/docker.sock DOCKER_CONFIG=$LAB_RUN/docker-config
d() { timeout -k 5 120 "${DOCKER:-/usr/bin/docker}" "$@"; }
api() { curl -sS -m 60 --unix-socket "$LAB_RUN/1/docker.sock" "${@:2}" "http://docker$1"; } # api PATH CURL_OPTION...
get() { api "$1" | jq -cr "$2"; }                                                           # get PATH FILTER
post() { api "$1" -o "$LAB_RUN/response" -w '%{http_code}' -d "${2:-}"; }                   # post PATH [BODY]: prints the status
is() { # is TEXT COMMAND...
    local out
    out=$("${@:2}" 2>&1)
    [ "$out" = "$1" ] || { echo "it is '$out', not '$1'"; return 1; }
}
soon() { wait_for 60 "$1" is "$@" || is "$@"; }

# events FILTER: what jq makes of each event so far, on one line.
events() { api "/events?since=1&until=$(date +%s.%N)" | jq -r "$1" | paste -sd' '; }
