#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# total.sh STATUS FILE...: add up the lines "PASSED FAILED SKIPPED" of the files. A run that failed has at least one failure.
cat "${@:2}" 2>/dev/null | awk -v status="$1" '{p += $1; f += $2; s += $3}
    END {if (status && !f) f = 1; printf "%d passed, %d failed, %d skipped\n", p, f, s; exit f > 0}'
