#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The scripts about containers once more, on members whose default runtime is vm: vm_again.sh [NAME...]
. "$(dirname "$0")/lib.sh"
. "$top/tests/e2e/vm/kernel.sh"
[ $# -gt 0 ] || set -- container_files volume
status=0
for script; do
    LAB_VM=$vm_kernel LAB_RUNTIME=vm LAB_SUFFIX=-g${LAB_SUFFIX:-} "$top/tests/e2e/$script.sh" || status=1
done
exit $status
