# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# A relayed pair on kernels that have WireGuard: its packets pass through one device twice.
# tests/vm/wireguard.sh runs this in a guest.
#
#   n1 server      n2 home a      n3 home b, random ports
. "$(dirname "$0")/../../lib.sh"
. "$top/tests/e2e/lib/network/homes.sh"
WAIT_FACTOR=10

begin kernel-relay 0
host_up 1
home_up a 101
home_up b 102 random
home_host_up 2 a 10
home_host_up 3 b 10
w 1 init >/dev/null

test_case "both homes join" eval 'join_server 2 && join_server 3 && await 30 survives_a_loss'
test_case "the server relays between them" await 40 eval 'relayed_by 2 3 n1 && way_is 2 3 ".wireguard == \"kernel\""'
test_case "tasks run in both" eval 'deploy_pages 2 3 && note_pages 2 3'
test_case "large files cross the relay" await 20 eval 'fetches 2 3 && fetches 3 2'
home_nat b
test_case "once the router allows it, the path becomes direct" await 60 eval 'relayed_by 2 3 "" && fetches 2 3'
finish
