#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# tier.sh TIER: make the targets TIER-build, TIER-scripts and TIER-computed of tests.mk, and count in build/TIER.
# Scripts mostly wait for daemons; meanwhile what computes (unit tests, simulation, sanitizers, fuzzing) has the
# processors, with a lower priority.
cd "$(dirname "$0")/.." || exit 2
results=$PWD/build/$1
rm -rf "$results" && mkdir -p "$results" || exit 2
export WHERRY_COUNTS=$results/counts WHERRY_TIMES=$results/times WHERRY_FAILURES=$results/failures WHERRY_SKIPS=$results/skips
make=(make -s say=)

echo "Building, which takes a few minutes the first time"
tests/cpu_time.py build "${make[@]}" -j$(($(nproc) + 1)) "$1-build" || exit 1

lowered() { # The kernel shares processors among sessions first: this one is its own.
    { echo 5 >/proc/self/autogroup; } 2>/dev/null
    exec nice -n 5 "$@"
}
export -f lowered
setsid bash -c 'lowered "$@"' lowered "${make[@]}" -k -j"$(nproc)" "$1-computed" &
computing=$!
trap 'kill -- -$computing 2>/dev/null' EXIT
trap 'exit 1' INT TERM
status=0
"${make[@]}" -k "$1-scripts" || status=1
wait $computing || status=1

[ "$(wc -l <"$WHERRY_TIMES")" -lt 20 ] || tests/cpu_time.py --top
[ ! -e "$WHERRY_SKIPS" ] || { printf '\nLeft out:\n' && sort "$WHERRY_SKIPS"; }
[ ! -s "$WHERRY_FAILURES" ] || { printf '\nFailed:\n' && cat "$WHERRY_FAILURES"; }
printf '\nThis took %d min %d s.\n' $((SECONDS / 60)) $((SECONDS % 60))
tests/total.sh $status "$WHERRY_COUNTS"
