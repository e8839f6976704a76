#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A node of release 0.9.0 behind a weak link neither unseats the leader nor counts as down, and
# its links can be checked.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/network/weak_link.sh"
name=weak-mixed
RELEASE=${RELEASE:-0.9.0}
. "$top/tests/release/previous.sh"
begin weak-mixed 0
WHERRY=$previous/wherry host_up 1
host_up 2
host_up 3
WHERRY=$previous/wherry cluster_form 1 2 3 || exit 1
wait_for 30 "three voters" survives_a_loss
daemon_stop 1 # it hands the leadership over
WHERRY=$previous/wherry daemon_start 1
favour 1 2 3
caught_up 1 2 3
weak_link far 1 || exit 1
weak_link_set far delay=150 loss=2

troubles() { cat "$LAB_RUN"/[123].log | grep -cE 'this node is the leader|is down'; }
writes() { for i in $(seq 30); do w $((i % 3 + 1)) dns add "w$i.test" A 192.0.2.1 || return 1; done; }
measured() { w 2 network check --quick --json n1 | jq -e 'length == 2 and all(.to == "n1" and .rtt_us > 290000)'; }
roles 2 3
test_case "an upgraded node leads" [ "$l" != 1 ]
test_case "it finds that the old one is far" wait_for 30 "longer timeouts" grep 'round trip to n1 .*longer' "$LAB_RUN/$l.log"
before=$(troubles)
sleep 40
test_case "writes go through every node" writes
test_case "there was no election and no node was down" [ "$(troubles)" = "$before" ]
test_case "the upgraded end measures a link to the old node" measured
test_case "a check through the old node names the version" eval 'w 1 network check --quick 2>&1 | grep "needs version 0.10.0"'
finish
