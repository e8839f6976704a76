#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A server relays between two homes. 'wherry network check' measures the encrypted and the relayed
# paths, and the leadership returns to the server, which both homes reach directly.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/network/homes.sh"
begin relay-links 0
host_up 1
home_up a 101
home_up b 102 random
home_host_up 2 a 10
home_host_up 3 b 10
w 1 init >/dev/null

measured() {
    w 1 network check --json | tee /dev/stderr | jq -e 'map(.path + ":" + .relay) == ["encrypted:", "encrypted:", "relayed:n1"]
        and all(.lost < 100 and .mtu == .mtu_expected and .bits_per_second > 0)'
}
leads() { [ "$(leader_now 2)" = "$1" ]; }

test_case "both homes join" eval 'join_server 2 && join_server 3 && await 30 survives_a_loss'
test_case "the server relays between them" await 40 relayed_by 2 3 n1
test_case "each path is named and measured" await 20 measured
w 1 network check
daemon_stop 1
daemon_start 1
test_case "a home leads after the server's restart" await 30 eval 'leads 2 || leads 3'
test_case "it hands the leadership back" await 60 leads 1
test_case "because of the relay" grep -h "to n1, which is nearer" "$LAB_RUN"/[23].log
finish
