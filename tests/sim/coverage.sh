#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Prints how many lines the random runs of the system simulation execute, by directory: coverage.sh BUILD-DIRECTORY SEEDS.
# The annotated sources are left in BUILD-DIRECTORY/lines.
set -euo pipefail
build=$1

find "$build" -name '*.gcda' -delete
"$build/tests/sim/system_test" --seeds "$2" || [ $? = 1 ] # what they find is not judged here
rm -rf "$build/lines" && mkdir "$build/lines"
find "$build" -name '*.gcno' -print0 | xargs -0 gcov --stdout 2>/dev/null | awk -F: -v out="$build/lines" '
    $3 == "Source" {
        close(file)
        source = $4
        sub(/^\.\//, "", source)
        counts = source ~ /^(cluster|node|scheduler|store)\/.*\.c$/
        directory = file = source
        sub(/\/[^\/]*$/, "", directory)
        gsub(/\//, "-", file)
        file = out "/" file
    }
    !counts { next }
    { print >file }
    $1 ~ /[0-9#]/ { lines[directory]++; lines["all"]++ }
    $1 ~ /[0-9]/ { executed[directory]++; executed["all"]++ }
    END {
        for (d in lines)
            printf "%-28s %6d of %6d lines  %3d %%\n", d, executed[d], lines[d], 100 * executed[d] / lines[d]
    }' | sort
