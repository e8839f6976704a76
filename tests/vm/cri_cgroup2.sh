#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Pod limits, OOM kills and statistics on cgroup v2, in one QEMU guest: through wherry-cri's gRPC
# interface, and on the runtime core with crun and runc.
#
#   tests/vm/cri_cgroup2.sh      (root)
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/vm/lib.sh
. tests/vm/lib.sh
cpu=(-accel tcg -cpu Nehalem -smp 1)
# shellcheck disable=SC2016 # the guest expands it
LAB_CRI=1 run_in_guest '
mkdir -p /var/lib/tmp && mount --bind /var/lib/tmp /var/tmp # a writable layer cannot be on the overlay root
tests/e2e/cri/stats.sh || exit
if out=$(build/tests/unit/runtime/pod_test 2>&1); then echo "ok   vm: pod_test"; else echo "FAIL vm: pod_test: $out"; fi'
