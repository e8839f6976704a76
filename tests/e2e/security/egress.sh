#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Egress rules on one node: a service's own, an admin's, and what `why` says.
# tests/e2e/tenants/egress_long.sh has the rest.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/egress.sh
. "$top/tests/e2e/lib/egress.sh"
sealed_lab egress 1

test_case "a node without rules has no table for them" lacks wherry_egress in_host 1 nft list tables
deploy shop >/dev/null <<END
x-wherry: {egress: internet}
services:
  web: {$idle, x-wherry: {egress: [api.example.test:443, 10.0.5.0/24]}}
  db: {$serving}
END
test_case "a listed name is reached" reaches shop.web api.example.test 443
test_case "but not at another port" blocked shop.web api.example.test 80
test_case "a listed subnet is reached" reaches shop.web $lan 5432
test_case "another address is refused" blocked shop.web $public3 443
test_case "the lookup of another name does not leave the node" unresolved shop.web secret.other.test
test_case "the stack's services are reached" soon reaches shop.web db 80
test_case "the file's rule allows the internet" reaches shop.db other.test 443
test_case "but not the LAN" blocked shop.db $lan 5432
test_case "why names the destination" why_says shop.web "1 packet to $public:80 \(api.example.test\), by its own egress rule"
test_case "and the lookup" why_says shop.web "DNS lookups? of secret.other.test"

w 1 egress set shop internet >/dev/null
test_case "an admin's rule narrows the service's" soon blocked shop.web $lan 5432
test_case "what both allow stays reachable" reaches shop.web api.example.test 443
test_case "why says who can allow it" why_says shop.web "an admin must add $lan:5432 with 'wherry network egress set shop'"
w 1 egress rm shop >/dev/null
test_case "without it the service's own rule is left" soon reaches shop.web $lan 5432
finish_sealed
