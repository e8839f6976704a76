#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The scripts about containers once more, on members whose default runtime is vm: vm_again.sh [NAME...]
# vm/skipped lists the cases that make no sense there. app stands in for network, which runs no containers.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/vm/kernel.sh"
[ $# -gt 0 ] || set -- container_files volume run exec logs port_forward app container
status=0
for script; do
    LAB_VM=$vm_kernel LAB_RUNTIME=vm LAB_DEPLOY=10m LAB_SUFFIX=-g${LAB_SUFFIX:-} "$top"/tests/e2e/*/"$script.sh" || status=1
done
exit $status
