# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
#
# The fast path on the kernel's WireGuard, which merges the packets that it receives.
# tests/vm/wireguard.sh runs this in a guest.
. "$(dirname "$0")/../../lib.sh"
WAIT_FACTOR=10

begin kernel-fast 2
. "$top/tests/e2e/lib/network/fast_path.sh"
app_up && w 1 network encrypt on >/dev/null || exit 1
connect service "$(address_of far)"

for n in 1 2; do
    test_case "n$n handles the VXLAN headers without the device" wait_for 20 "the fast path" skips_vxlan service $n
done
test_case "large and small packets arrive intact" eval 'answers service "20 50000 60" ok && answers service "200 100 60" ok'
test_case "with valid checksums" eval 'has_no_checksum_errors "$client" && has_no_checksum_errors "$far"'
kill "${helpers[@]}" 2>/dev/null
finish
