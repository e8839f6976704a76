#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Joining without an address, by IPv4 and IPv6, on a link with two clusters and a machine that lies.
# shellcheck disable=SC2016 # programs for awk and for containers
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/network/families.sh
. "$top/tests/e2e/lib/network/families.sh"
begin discovery 0
mdns=$top/tests/e2e/lib/network/mdns.py
helpers=()
trap 'count_exit; kill "${helpers[@]}" 2>/dev/null; finish' EXIT
beside() { # beside N COMMAND...: runs on host N until the end
    nsenter --net="/run/netns/$LAB-$1" "${@:2}" >/dev/null 2>&1 &
    helpers+=($!)
}
family_net 9 4
family_net 1 46
beside 1 python3 "$mdns" share
family_up 2 4
family_up 3 6
family_up 4 4
family_up 5 4 --no-discovery
daemon_start 1

sockets() { in_host "$1" ss -Hulnp sport = :5353 | grep -c '"wherry"'; }
listens_is() { [ "$(sockets "$1")" = "$2" ]; }
waiting_are() { [ "$(w 1 node discover --json | jq -r 'map("\(.name)@\(.address)") | join(" ")')" = "$1" ]; }
w 1 init >/dev/null
w 4 init >/dev/null
token=$(w 1 token -q)
hint=$(cut -d- -f3 <<<"$token" | cut -c1-16)

test_case "machines that wait are listed, of both families" wait_for 10 list waiting_are "n2@$PREFIX.2 n3@$PREFIX6::3"
test_case "a deployer may not list them" says "requires? .*admin" \
    in_host 9 "$WHERRY" -H "$PREFIX.1" --token "$(w 1 token create -q --role deployer)" node discover
test_case "--no-discovery opens no socket" listens_is 5 0
test_case "... and a join then needs an address" says "discovery is turned off.*wherry node join ADDRESS" w 5 join "$token"

shares_port() { [ "$(echo ping | in_host 9 socat -t 0.3 - "UDP:$PREFIX.1:5353")" = ping ]; }
test_case "another responder on the node keeps its unicast packets" wait_for 10 echo shares_port

# The kernel counts what a socket's filter rejects as dropped.
dropped() { in_host 2 awk '$2 ~ /^FB0000E0:14E9$/ {print $NF}' /proc/net/udp; }
chatter_is_filtered() {
    local before
    before=$(dropped)
    in_host 9 python3 "$mdns" chatter "$PREFIX.9"
    echo "$before, then $(dropped)"
    [ $(($(dropped) - before)) -ge 1000 ]
}
test_case "the kernel keeps a chatty link from the daemon" chatter_is_filtered

# It points to the other cluster's node. The real node is paused, so that it answers second.
beside 9 python3 "$mdns" claim "$PREFIX.9" "$hint" "$PREFIX.4"
liar=$!
liar_listens() { in_host 9 ss -Huln sport = :5353 | grep -q .; }
wait_for 10 "the liar" liar_listens
kill -STOP "$(daemon_pid 1)"
w 2 join "$token" >"$LAB_RUN/join" 2>&1 &
test_case "a false answer is skipped" wait_for 10 skip grep "skipping an answer: $PREFIX.4:7400" "$LAB_RUN/2.log"
kill -CONT "$(daemon_pid 1)"
wait $!
test_case "the machine joins with only the token" grep "is now node n2" "$LAB_RUN/join"
test_case "the other cluster never saw the token" exits 1 grep "join request" "$LAB_RUN/4.log"
kill $liar
by_stdin() { w 3 join - <<<"$token"; }
test_case "so does a machine with only IPv6" by_stdin
test_case "three nodes in one cluster" wait_for 30 "three nodes" members_up 1 3
test_case "... and one in the other" members_up 4 1

# A machine that gets its address after the daemon has started.
family_net 6 4
ip -n "$LAB-6" -4 addr flush dev eth0
daemon_start 6
ip -n "$LAB-6" addr add "$PREFIX.6/24" dev eth0
seen_by_two() { w 1 node discover --json | jq -e 'map([.name] + .seen_by) == [["n6", "n1", "n2"]]'; }
test_case "every node searches its link, and finds a late machine" wait_for 10 list seen_by_two

for id in $(w 1 token ls --json | jq '.[] | select(.kind == "join") | .id'); do w 1 token rm "$id" >/dev/null; done
closed() { listens_is 1 0 && listens_is 2 0 && listens_is 3 0; }
test_case "without a join token no node listens" wait_for 10 "closed sockets" closed
test_case "a join that finds nobody says what to check" \
    says "no node of this token's cluster answered on eth0 \(another cluster did\).*5353/udp" w 6 join "$token"
expires() { w 1 token --ttl 3s -q >/dev/null && wait_for 2 sockets listens_is 1 2 && wait_for 10 "closed sockets" closed; }
test_case "nodes stop listening when the last token expires" expires
kill "${helpers[@]}" 2>/dev/null
finish
