#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Storage x operations: every kind of storage goes through every operation. After each, the data is there,
# or the user is told, or the task waits and status says why. The tables are in tests/e2e/lib/storage/.
# CI runs the most common operations, and LONG=10 all, also with the kind "pod". Arguments name the
# operations to run, and ONLY_KINDS="named path" the kinds.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
if [ "${LONG:-1}" != 1 ] || [[ ${ONLY_KINDS:-} == *pod* ]]; then export WITH_POD=yes; fi
# shellcheck source=tests/e2e/lib/storage/lib.sh
. "$top/tests/e2e/lib/storage/lib.sh"

if [ $# = 0 ]; then
    mapfile -t rows < <(if [ "${LONG:-1}" = 1 ]; then operations check; else operations; fi)
    set -- "${rows[@]}"
fi
storage_begin storage "${WHERRY%/*}"
run_table "$@"
finish_nodes
