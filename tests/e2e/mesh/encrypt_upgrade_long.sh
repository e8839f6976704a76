#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A cluster of release 0.9.0 is upgraded under load and then encrypted. No request fails.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/network/encryption.sh
. "$top/tests/e2e/lib/network/encryption.sh"
name=encrypt-upgrade
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
export WHERRY_WIREGUARD=userspace
# That release has no fast path, and a device drops packets while it gains its qdisc, as networking.md says.
export WHERRY_FAST_PATH=off
current=$WHERRY
WHERRY=$previous/wherry
begin encrypt-upgrade 3
test_case "deploy on release $RELEASE" app_deploy
WHERRY=$current

device_index() { ip -n "$LAB-1" -j link show wherry0 | jq '.[0].ifindex'; }
index=$(device_index)
upgrade() { stop_for_upgrade "$1" && daemon_start "$1" && wait_for 60 "three nodes" members_up "$1" 3; }
upgrade_and_encrypt() {
    upgrade 2 && says "too old for encryption" w 2 network encrypt on &&
        says "too old for encryption" w 1 network encrypt on &&
        upgrade 3 && upgrade 1 &&
        wait_for 60 "the new feature level" prints "feature level $current_level" w 1 status &&
        wait_for 30 "the note" prints "n1, n2, n3 +container traffic is not encrypted" w 1 status &&
        wait_for 30 "exit status 0" w 1 status && not ip -n "$LAB-1" link show wherry1 &&
        w 1 network encrypt on
}
test_case "the upgrade and the switch lose no packet and no request" loses_nothing upgrade_and_encrypt
test_case "the link shows no plain text" is_unreadable app_answers
test_case "the old release's VXLAN device was kept" [ "$(device_index)" = "$index" ]
test_case "the old release's command still shows the network" "$previous/wherry" -H "unix://$LAB_RUN/1/wherry.sock" network status
finish
