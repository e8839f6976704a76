#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An image of one layer is updated: the bytes on the link and the time, for the whole image and then for the update.
# The last column is what zstd --patch-from would send; it needs both versions on the sender, and in memory.
#
#   sudo tests/bench/difference.sh          BENCH_FILES=/usr/include/c++
. "$(dirname "$0")/../e2e/lib.sh"
. "$top/tests/e2e/registries/versions.sh"
begin bench-difference 2
trap 'finish >/dev/null' EXIT
mkdir "$LAB_DATA/work" && cd "$LAB_DATA/work" && cp -a "${BENCH_FILES:-/usr/include/c++}" root || exit
middle=$(find root -type f | LC_ALL=C sort | awk '{file[NR] = $0} END {print file[int((NR + 1) / 2)]}')
token=$(w 1 token create -q --role deployer laptop)

timed() { local start=${EPOCHREALTIME/[.,]/} bytes; bytes=$("$@") && echo "$bytes $(((${EPOCHREALTIME/[.,]/} - start) / 1000))"; }
members() { load_archive 1 && timed take 2; }
push() { timed traffic 1 "$WHERRY" -H "$PREFIX.1" --token "$token" push -f image.tar "$1"; } # with the second copy
one_file() { head -c 3000 /dev/urandom >>"$middle"; }
all_times() { one_file && find root -exec touch -hd "@$RANDOM" {} +; }

row() { # row TITLE WAY CHANGE [COMPRESSOR]
    local app=localhost:1/app$((++rows)) whole update
    one_file && archive "$app:1" "$4" && whole=$($2 "$app:1") && mv layer old || exit
    $3 && archive "$app:2" "$4" && update=$($2 "$app:2") || exit
    echo "$whole $update $(zstd -qq --patch-from old -c layer | wc -c)" | awk -v title="$1" \
        '{printf "%-42s %9d %6d %9d %6d %6.1f %% %9d\n", title, $1 / 1000, $2, $3 / 1000, $4, 100 * $3 / $1, $5 / 1000}'
}
printf '%-42s %9s %6s %9s %6s %8s %9s\n' "" "whole kB" ms "update kB" ms share "zstd kB"
row "between members, one file" members one_file
row "between members, and all time stamps" members all_times
row "between members, one file, usual gzip" members one_file gzip
row "wherry push, one file" push one_file
row "wherry push, and all time stamps" push all_times
