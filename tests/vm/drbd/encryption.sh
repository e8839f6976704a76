#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The copies of a volume follow their nodes into the WireGuard tunnel and out of it, under load.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas-encryption
database_begin

placement() { echo "$(primary) $(tasks 3 shop.db | jq -r '.[] | select(.desired == "run") | .id')"; }

# The row goes to the primary's node, so only replication can carry it between the two nodes.
row_is_visible() {
    local pid file=$LAB_RUN/capture text=secret-row-$RANDOM$RANDOM
    : >"$file.err"
    nsenter --net="/run/netns/$LAB-lan" tcpdump -Z root --immediate-mode -B 16384 -U -i p1 -w "$file" \
        "host $PREFIX.1 and host $PREFIX.2" 2>"$file.err" &
    pid=$!
    wait_for 10 tcpdump grep -q listening "$file.err" &&
        psql -XAtq -h "$PREFIX.$(primary)" -c "create table if not exists note (t text); insert into note values ('$text $text')" &&
        sleep 1 && [ "$(stat -c %s "$file")" -gt 8192 ] && { grep -qa "$text" "$file" && echo yes || echo no; }
    kill "$pid"
    wait "$pid"
}
row_visible_is() { [ "$(row_is_visible)" = "$1" ]; }

test_case "a new cluster replicates through the tunnel" replicates_by 240.87.0.2
before=$(placement)
test_case "a capture does not show a new row" row_visible_is no

test_case "encryption is turned off" w 3 network encrypt off
test_case "the copies connect directly" replicates_by "$PREFIX.2"
test_case "now a capture shows a new row" row_visible_is yes

test_case "encryption is turned on" w 3 network encrypt on
test_case "the copies use the tunnel again" replicates_by 240.87.0.2
test_case "the primary and the task are still the same" [ "$(placement)" = "$before" ]

# As between two homes behind NAT, nothing but WireGuard gets from one node to the other.
in_host lan nft "add table bridge nat; add chain bridge nat pass { type filter hook forward priority 0; };
    add rule bridge nat pass tcp dport 17400-17655 drop; add rule bridge nat pass udp dport 4789 drop"
second=$((3 - $(primary)))
power_off "$second"
test_case "the primary goes on without the other node" commits_go_on
power_on "$second"
test_case "after its reboot, that node catches up with DRBD's ports closed" await 120 "two copies" copies_are current
database_end
