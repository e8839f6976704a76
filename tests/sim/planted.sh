#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Plants faults in the product, one at a time, and fails unless the random runs of the system simulation find nine in ten.
#
#   planted.sh [--applies | --build] [NAME | PATCH | DIRECTORY]...
#
# A NAME is that of a patch in tests/sim/planted, and the default is all of them. --applies only checks that the patches
# apply, and --build stops before the runs. The checkout's sources are never changed. Each fault's binary stays in
# build/planted/NAME, so that you can replay a seed.
#
# Choose a new fault from the guarantees without looking at the checks, and make sure that no second guard masks it. If a patch
# no longer applies, make the same mistake in the new code, and replace the diff with that of 'git diff -U1'.
#
#   PLANTED_SECONDS=300   the CPU time for each fault
#   PLANTED_BASELINE=0    do not check first that the unchanged product runs for as long without a violation
#   CHECK_JOBS=N          how many run at once; the default is the number of cores
set -u
root=$(realpath "$(dirname "$0")/../..")
out=$root/build/planted
seconds=${PLANTED_SECONDS:-300}

plant() { patch -p1 --force --fuzz=0 --silent --no-backup-if-mismatch "$@"; }

applies() { # applies NAME
    plant --dry-run -i "${patches[$1]}" >/dev/null 2>&1 && return
    echo "FAILED $1 no longer applies: make the same mistake in today's code, and put its 'git diff -U1' into the patch"
    return 1
}

# Whole groups are compiled again, because a file's neighbours may have inlined its functions. The new objects come after
# the models and before the library, whose own versions are then not linked.
build() ( # build NAME
    set -e
    dir=$out/$1 planted=()
    mapfile -t touched < <(sed -n 's|^+++ b/\([^[:space:]]*\).*|\1|p' "${patches[$1]}")
    cp --parents "${touched[@]}" "$dir"
    plant -d "$dir" -i "${patches[$1]}"
    while read -r dependencies; do
        source=${dependencies#"$build/"} source=${source%.d}.c
        planted+=("$dir/${#planted[@]}.o")
        members=("$source")
        [[ $source != build/groups/* ]] || mapfile -t members < <(sed -n 's/^#include "\(.*\)"$/\1/p' "$source")
        for member in "${members[@]}"; do
            [ -e "$dir/$member" ] || cp --parents "$member" "$dir"
        done
        group=$root/$source
        [[ $source == build/groups/* ]] || { group=$dir/alone.c && echo "#include \"$source\"" >"$group"; }
        env -C "$dir" "$root/deploy/compile/group.sh" "$group" "${planted[-1]}" "${compile[@]}" -I"$root"
    done < <(printf '%s\n' "${touched[@]}" | grep -lwFf - "${objects[@]/%.o/.d}")
    [ ${#planted[@]} -gt 0 ] || { echo "the simulation has none of the files that it changes"; exit 1; }
    "${link[@]}" -o "$dir/system_test" "${planted[@]}" "${libraries[@]}"
)

prepare() { # prepare NAME
    rm -rf "${out:?}/$1"
    mkdir -p "$out/$1"
    applies "$1" || return
    build "$1" >"$out/$1/build.log" 2>&1
    [ -x "$out/$1/system_test" ] || { echo "FAILED $1 does not build:"; cat "$out/$1/build.log"; }
}

hunt() { # hunt NAME
    local dir=$out/$1 verdict
    [ -x "$dir/system_test" ] || return
    "$dir/system_test" --hunt "$seconds" >"$dir/hunt.log" 2>"$dir/errors.log"
    case $? in
    0) verdict=missed ;;
    1) verdict=found ;;
    *) verdict=FAILED && echo "system_test exited with an error: see $dir/errors.log" >>"$dir/hunt.log" ;;
    esac
    touch "$dir/$verdict"
    printf '%-6s %-42s %s\n' $verdict "$1" "$(tail -1 "$dir/hunt.log")"
}

for_each() { # for_each FUNCTION
    local name started=0
    for name in "${names[@]}"; do
        [ $((started++)) -lt "$at_once" ] || wait -n
        "$1" "$name" &
    done
    wait
}

# Prints how many faults have FILE in their directory.
count() { # count FILE
    local name n=0
    for name in "${names[@]}"; do [ ! -e "$out/$name/$1" ] || n=$((n + 1)); done
    echo $n
}

mode=hunt
case ${1:-} in --applies | --build) mode=${1#--} && shift ;; esac
declare -A patches
names=()
for given in "${@:-$root/tests/sim/planted}"; do
    files=("$root/tests/sim/planted/$given.patch")
    [ ! -f "$given" ] || files=("$given")
    [ ! -d "$given" ] || files=("$given"/*.patch)
    for file in "${files[@]}"; do
        name=$(basename "$file" .patch)
        [ -f "$file" ] || { echo "no such patch: $file" >&2; exit 2; }
        [ -z "${patches[$name]:-}" ] || { echo "two patches are named $name" >&2; exit 2; }
        patches[$name]=$(realpath "$file")
        names+=("$name")
    done
done
cd "$root" || exit 2

if [ "$mode" = applies ]; then
    status=0
    for name in "${names[@]}"; do applies "$name" || status=1; done
    [ $status != 0 ] || echo "ok     ${#names[@]} planted faults apply"
    [ -z "${WHERRY_COUNTS:-}" ] || echo "$((1 - status)) $status 0" >>"$WHERRY_COUNTS"
    exit $status
fi

at_once=${CHECK_JOBS:-$(nproc)}
commands=$(make -s --no-print-directory say= -j"$at_once" planted-commands) || { echo "$commands"; exit 2; }
{ read -r build; read -ra objects; read -ra compile; read -ra link; read -ra libraries; } < <(tail -5 <<<"$commands")

# Everything is built first, so that you can edit the checkout during the runs.
install -D "$build/tests/sim/system_test" "$out/system_test" || exit 2
for_each prepare
if [ "$mode" = build ]; then
    echo "$(count system_test) of ${#names[@]} planted faults were built"
    [ "$(count system_test)" = ${#names[@]} ]
    exit
fi

if [ "${PLANTED_BASELINE:-1}" != 0 ]; then
    said=$("$out/system_test" --hunt "$seconds") || { echo "FAILED without a planted fault: $said"; exit 1; }
    echo "ok     without a planted fault: $said"
fi
for_each hunt
found=$(count found)
echo "$found of ${#names[@]} planted faults were found, each within $seconds CPU seconds; nine in ten are required"
[ $((found + $(count missed))) = ${#names[@]} ] && [ $((found * 10)) -ge $((${#names[@]} * 9)) ]
