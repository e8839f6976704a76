#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The kernel's WireGuard, in one QEMU guest: the device's unit tests, then the scripts named
# kernel_*.sh, whose hosts are network namespaces there.
#
#   tests/vm/wireguard.sh [unit|lan|relay|fast|probes]...      (root; default: all)
cd "$(dirname "$0")/../.." || exit 2
. tests/vm/lib.sh
[ $# -gt 0 ] || set -- unit lan relay fast probes
command='status=0'
for part; do
    if [ "$part" = unit ]; then
        make -s build/release/tests/unit/runtime/wireguard_test || exit 1
        command+='; build/tests/unit/runtime/wireguard_test && echo "ok   vm: the unit tests of the device" || status=1'
    else
        command+="; bash tests/e2e/lib/network/kernel_$part.sh || status=1"
    fi
done
# One CPU without AVX is the cheapest to emulate.
cpu=(-accel tcg -cpu Nehalem -smp 1)
run_in_guest "$command; exit \$status"
