#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two of three nodes are off. Commands from a laptop say so, and name the node that is still up.
. "$(dirname "$0")/../lib.sh"
begin majority 3
host_net 9
laptop() { in_host 9 env -u WHERRY_HOST -u XDG_CONFIG_HOME HOME="$LAB_RUN/9" "$WHERRY" "$@"; }
mkdir "$LAB_RUN/9"
laptop login "$PREFIX.1" --token "$(w 1 token create -q)" >/dev/null
caught_up 3
for n in 1 2 3; do daemon_kill $n; done
daemon_start 3 # it refuses remote calls at once, rather than after 30 s without a leader

advice="no majority: $PREFIX.3 .*ssh $PREFIX.3 wherry status"
test_case "ps names the node that is up" says "$advice" laptop ps
# Connections to machines that are off time out.
for n in 1 2; do in_host $n nft 'add table inet off; add chain inet off in { type filter hook input priority 0; policy drop; }'; done
test_case "status says so too after waiting for the nodes that are off" says "$advice" laptop status
test_case "status on that node explains the rest" unwell 'no leader' 3
finish
