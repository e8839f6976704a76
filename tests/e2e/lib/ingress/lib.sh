# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What the tests of the ingress share. Only names below .test: no public CA is asked for those.

# ask N URL [CURL-OPTION...]: the answer of host N. Who signed is for the tests of certificates.
ask() { curl -sSk -m 60 --noproxy '*' --connect-to "::$PREFIX.$1:" "${@:2}"; }

# answers PATTERN N URL [CURL-OPTION...]: status line, headers or body have it
answers() {
    local out
    out=$(ask "${@:2}" -i 2>&1 | tr -d '\r\0')
    grep -qaiE -- "$1" <<<"$out" || { echo "not '$1': $out"; return 1; }
}

status_is() { answers "^HTTP/[0-9.]+ $1" "${@:2}"; } # status_is CODE N URL [CURL-OPTION...]


tell_proxy() { socat -t 30 - "UNIX:$LAB_RUN/$1/ingress/control" <<<"$2"; } # tell_proxy N COMMAND

proxy_pid() { tell_proxy "$1" "show info" | awk '$1 == "Pid:" {print $2}'; }

# reloaded N PID: another HAProxy than PID serves on host N. A command that changes the rules does not wait for that.
reloaded() { local now && now=$(proxy_pid "$1") && [ -n "$now" ] && [ "$now" != "$2" ]; }

# wrk_at N: Lua that makes wrk connect to host N, whatever name its URL has
wrk_at() { echo "local lookup = wrk.lookup; function wrk.lookup(_, port) return lookup('$PREFIX.$1', port) end"; }
