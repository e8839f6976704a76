# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Probes on Debian's kernel, also through a VPN's WireGuard device. tests/vm/wireguard.sh runs this in a guest.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../../lib.sh"
WAIT_FACTOR=10
begin kernel-probes 2
load busybox 2 2>/dev/null || exit 1
in_host 1 sh -ec 'ip link add wg0 type wireguard; ip address add 10.9.0.1/24 dev wg0; ip link set wg0 up
    nft "add table inet own; add chain inet own pass { type filter hook forward priority -5; }"' || exit 1
file=$(compose shop <<'END'
services:
  web: {image: "demo/busybox:1", command: httpd -f, ports: ["8080:80"], deploy: {placement: {constraints: [node.hostname == n2]}}}
END
)
is_well() { sleep 2 && has_but_lacks 'All is well' probe w 1 status; }
reports() { sleep 2 && shows "$1" w 1 status; }

test_case "the stack is deployed" w 1 deploy -f "$file"
in_host 1 nft add rule inet own pass iifname eth0 drop
test_case "a probe gets in through the VPN, and the other link's rule is named" \
    soon reports "port 8080 on eth0, only on other links: the rule 'iifname \"eth0\" drop'"
in_host 1 nft flush chain inet own pass
test_case "without the rule, all is well" soon is_well
finish
