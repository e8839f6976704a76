#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 'wherry machine' and cluster.yaml with IPv6 hosts, from a laptop that has only IPv6.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
# shellcheck source=tests/e2e/lib/network/families.sh
. "$top/tests/e2e/lib/network/families.sh"
begin ipv6machines 0
echo 6 | tee "$LAB_RUN"/{2,3,9}.families >/dev/null
echo 46 >"$LAB_RUN/1.families"
laptop_up
echo "$PREFIX6::* $(<"$LAB_DATA/host_key.pub")" >>"$home/.ssh/known_hosts"
machine_up 1 a
machine_up 2 b
machine_up 3 c
addresses_are() { diff <(laptop node ls --format '{name} {address}' | sort) <(printf '%s\n' "$@"); }

test_case "an unclosed bracket" says 'invalid host' laptop machine add "root@[$PREFIX6::1"
test_case "a machine with both families and one with IPv6 are added" laptop machine add "root@$PREFIX6::1" "root@[$PREFIX6::2]:22"
test_case "each has the address of its own family" addresses_are "a $PREFIX.1:7400" "b [$PREFIX6::2]:7400"
cat >"$home/cluster.yaml" <<YAML
machines:
  a: {host: "root@$PREFIX6::1"}
  b: {host: "root@[$PREFIX6::2]:22"}
  c: {host: "root@$PREFIX6::3", address: "[$PREFIX6::3]:7500"}
YAML
test_case "cluster.yaml adds a third" laptop machine apply
test_case "... at the address that it names" addresses_are "a $PREFIX.1:7400" "b [$PREFIX6::2]:7400" "c [$PREFIX6::3]:7500"
test_case "a node is removed" laptop machine rm --yes c
test_case "the others stay" members_are a b
finish
