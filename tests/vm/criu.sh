#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Live moves and wherry-cri's CheckpointContainer, in a guest with Debian's kernel, CRIU and runc.
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/vm/lib.sh
. tests/vm/lib.sh
cpu=(-accel tcg -cpu Nehalem -smp 1) memory=2048
# shellcheck disable=SC2016 # the guest expands it
LAB_CRI=1 LAB_CRIU=1 run_in_guest '
mkdir -p /var/lib/tmp && mount --bind /var/lib/tmp /var/tmp # a writable layer cannot be on the overlay root
export LAB_RUNTIME=runc
tests/e2e/lib/vm/live_move.sh; status=$?
tests/e2e/lib/cri/run.sh checkpoint && exit $status'
