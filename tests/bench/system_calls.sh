#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The system calls of three daemons at rest, and for one deploy. Unlike times, these counts hardly depend on the machine, so
# each has a budget. If a change needs more, say why in its commit, and raise the budget.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
IDLE_BUDGET=2050 DEPLOY_BUDGET=9100
begin system-calls 3
load busybox 1 2 3 >/dev/null

is_traced() { ! grep -q '^TracerPid:\s0$' /proc/"$1"/task/*/status; }

# count NAME COMMAND...: print how many calls the daemons make meanwhile. Those of the programs that they start are left
# out, and so are those that only wait for another thread.
count() {
    local n tracer options=()
    for n in 1 2 3; do options+=(-p "$(daemon_pid "$n")"); done
    strace -qq -c -f -b execve -e 'trace=!futex,restart_syscall' -o "$LAB_RUN/$1.calls" "${options[@]}" 2>/dev/null &
    tracer=$!
    for n in 1 2 3; do wait_for 10 strace is_traced "$(daemon_pid "$n")" || return 1; done
    "${@:2}" >/dev/null || return 1
    kill -INT "$tracer"
    wait "$tracer"
    awk '$NF == "total" {print $4}' "$LAB_RUN/$1.calls"
}

# An election or a periodic job can only add calls, so the least of three attempts counts.
stays_within() { # stays_within BUDGET NAME COMMAND...
    local calls
    for _ in 1 2 3; do
        calls=$(count "${@:2}") && [ "${calls:-0}" -gt 0 ] || return 1
        echo "# $2: $calls system calls, of a budget of $1" >&3
        [ "$calls" -gt "$1" ] || return 0
    done
    sort -k4,4nr "$LAB_RUN/$2.calls" | head -12
    return 1
}

deploy() {
    w 1 deploy -f "$(compose "app$RANDOM" <<<'services: {web: {image: "demo/busybox:1", command: [sleep, "100000"], deploy: {replicas: 3}}}')"
}

exec 3>&1
sleep 35 # until the daemons have given their memory back
test_case "three idle daemons, in 20 s" stays_within $IDLE_BUDGET idle sleep 20
deploy >/dev/null # the first one also sets up the network
test_case "a deploy of three replicas" stays_within $DEPLOY_BUDGET deploy deploy
finish
