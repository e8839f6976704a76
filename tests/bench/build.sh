#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# What an unchanged build adds to a deploy. Three members; one stack names an image, the other builds
# its own. They are deployed in turns. Prints medians; the aim is a ratio below 2.
#
#   build.sh        BENCH_ROUNDS=21, BENCH_FILES=500 of 20 kB in the context
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
rounds=${BENCH_ROUNDS:-21} files=${BENCH_FILES:-500}
begin bench-build 3
load busybox 1 2 3
export XDG_CACHE_HOME=$LAB_RUN/cache
token=$(w 1 token create --role deployer -q)
rest='command: [sleep, "1000000"], init: true, environment: [ROUND]'
compose plain <<<"services: {web: {image: demo/busybox:1, $rest}}" >/dev/null
compose built <<<"services: {web: {build: ., $rest}}" >/dev/null
cd "$LAB_RUN/projects" || exit 1
printf 'FROM demo/busybox:1\nCOPY . /src\n' >built/Dockerfile
head -c $((files * 20000)) /dev/urandom | split -b 20000 -a 4 - built/file.

laptop() { "$WHERRY" -H "$PREFIX.1" --token "$token" "$@"; }
median() { sort -n "$1" | awk '{v[NR] = $1} END {print v[int((NR + 1) / 2)] / 1000}'; }

row() { # row WHAT STEP COMMAND...: ROUND grows by STEP from one deploy to the next
    local what=$1 step=$2 i stack began
    shift 2
    rm -f ./*.times
    for i in $(seq 0 "$rounds"); do
        for stack in plain built; do
            began=${EPOCHREALTIME/[.,]/}
            ROUND=$((i * step)) "$@" deploy -f $stack/compose.yaml >out 2>&1 || { cat out; failed=1; exit; }
            [ "$i" = 0 ] || echo $((${EPOCHREALTIME/[.,]/} - began)) >>$stack.times
        done
    done
    awk -v what="$what" -v a="$(median plain.times)" -v b="$(median built.times)" \
        'BEGIN {printf "| %s | %.1f | %.1f | %.2f |\n", what, a, b, b / a}'
}
echo "| deploy, context of $files files | without a build, ms | with an unchanged one, ms | ratio |"
echo "| --- | --: | --: | --: |"
rounds=3 row "a variable changed, on a member" 1 w 1
row "nothing changed, on a member" 0 w 1
row "nothing changed, from a laptop" 0 laptop
finish
