#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Test the runtime and a daemon on cgroup v2, whichever version this machine has: limits, OOM kill,
# pause, stats and disk quotas. This is the first boot of check.sh, cut down for CI.
#
#   tests/vm/cgroup2.sh [BUILD-DIR]          (root; default: build/release)
#
# Debian's user-mode-linux cannot replace QEMU here: its 6.1 kernel has no NAT in nftables, and
# panics at boot on CPUs with AMX.
cd "$(dirname "$0")/../.." || exit 2
. tests/vm/lib.sh
# One CPU without AVX is the cheapest to emulate.
cpu=(-accel tcg -cpu Nehalem -smp 1)
make_disks "${1:-build/release}" || exit 1
boot cgroup2 "${drives[@]}"
await 1500 cgroup2 READY
end
report cgroup2
