#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 'wherry network check' finds the delay, loss, rate and MTU that a link was given.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/network/weak_link.sh"
begin network-check 3
host_up 4 --witness
w 4 join "$PREFIX.1" --token "$(w 1 token -q)" >/dev/null
favour 1 2 3 4
weak_link far 3 || exit 1

holds() { # holds JQ-CONDITION ARGUMENT...: for the check's list of pairs
    w 1 network check --json "${@:2}" | tee /dev/stderr | jq -e "$1"
}
shows() { w 1 network check "${@:2}" 2>&1 | tee /dev/stderr | grep -cE -- "$1"; }
listeners() { for n in 1 2 3; do in_host "$n" ss -Hlntuw | awk '{print $1, $5}' | sort; done; }
settled() { [ "$(w 1 network status --json | jq '[.[] | select(.up and .plain)] | length')" = 6 ]; }
switch() { in_switch nft "add table bridge switch; add chain bridge switch forward { type filter hook forward priority 0; }; add rule bridge switch forward $1"; }

wait_for 30 "plain routes" settled
before=$(listeners)
test_case "every pair of a LAN is measured" \
    holds 'length == 3 and all(.path == "plain" and .sent == 200 and .mtu == 1450 and .bits_per_second > 0)'
test_case "a witness is named" shows "skipping n4: a witness" --quick
test_case "one node: its links" holds 'map(.from + .to) == ["n1n2", "n2n3"]' --quick n2
test_case "two nodes: their link" holds 'map(.from + .to + .result) == ["n2n3ok"] and .[0].bits_per_second == 0' --quick n3 n2
test_case "an unknown node is refused" says "no such node: n7" w 1 network check n7
test_case "no socket is left open" [ "$(listeners)" = "$before" ]

weak_link_set far delay=150 loss=5 rate=8000
test_case "delay, loss and rate are found" holds '.[0] | .result == "weak" and .rtt_us > 290000 and
    .lost > 3 and .lost < 50 and .mtu == 1450 and .bits_per_second > 2e6 and .bits_per_second < 9e6' n1 n3
test_case "a weak link is no failure" w 1 network check --quick n1 n3
test_case "and gets advice" shows "n1 - n3: .*pings were lost" --quick n1 n3
at_once() {
    w 1 network check n1 n3 &
    sleep 1
    says "another network check is running on n1" w 2 network check n1 n2 && wait $!
}
test_case "a node runs one check at a time" at_once
test_case "checks marked no node down" exits 1 grep -E 'is down|is not responding' "$LAB_RUN"/[123].log

weak_link_set far delay=0 loss=0 rate=0 mtu=1400
test_case "a narrow link's MTU is found, less the tunnel's header" wait_for 20 "the tunnel" \
    holds '.[0] | .path == "tunnel" and .mtu == 1350 and .result == "weak"' --quick n1 n3
switch 'udp dport 4789 drop'
test_case "a closed port is a broken pair, with exit status 1" says "open port 4789/udp" w 1 network check n1 n3
in_switch nft delete table bridge switch
weak_link_set far mtu=0

host_kill 3
wait_for 30 "n3 down" not members_up 1 4
test_case "a node that is down is named" shows "n1 - n3: n3 is down" --quick
test_case "and is no failure" w 1 network check --quick
daemon_stop 2
daemon_stop 4
test_case "it works without a leader" holds '.[0] | .to == "n2" and .lost == 0 and .sent == 200' --quick n1 n2
test_case "so does network status" grep -E '^n1 +n2 ' <(w 1 network status --node n1)
test_case "and showing the encryption mode" grep '^Encryption is' <(w 1 network encrypt)
finish
