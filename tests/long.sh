#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Run the parts of long.mk, and keep the last result of each in tests/long_results.
#
#   long.sh run PART...       run these
#   long.sh resume PART...    run those that have not passed on this product code, the stalest first. Three lanes
#                             run at once: the parts in $WAITING, those in $COMPUTING, and the others
#   long.sh status PART...    list them in that order, and add up the time of each lane
#   long.sh verdict PART...   fail unless the committed results say that all have passed on the committed product code
#   long.sh turn N PART...    run the Nth, counting round and round
cd "$(dirname "$0")/.." || exit 2
git() { command git -c safe.directory='*' "$@" 2>/dev/null; }
RESULTS=tests/long_results
# A clone records its results in the work tree that it was made from.
recorded=${LONG_WORK_TREE:-.}/$RESULTS
# These variables say where to find something. Any other one might shorten a test.
NEUTRAL='PATH|HOME|TERM|LANG|TMPDIR|CC|CCACHE_.*|ZIG|V|TURN|LAB_SUFFIX|DEBIAN_.*MIRROR|.*_proxy|.*CERT.*|.*_CAINFO|.*_CA_BUNDLE'
NEUTRAL+='|(NPM|CONDA|MAMBA)_.*|CRITEST|PUBLISHED_APPS|KUBERNETES_SAMPLE|GITEA_(CHART|SOURCE)|(DOKPLOY|COOLIFY)_CATALOG'

# Prints a digest of the committed product code, which is all but the tests, the manual and the settings of tools.
product() { git ls-tree HEAD | grep -vP '\t(tests|docs|\..*|.*\.md)$' | sha256sum | cut -c1-12; }

is_committed() {
    local changes
    changes=$(git status --porcelain -- . ":!$RESULTS") && [ -z "$changes" ]
}

# Prints the variables on make's command line that are not neutral.
overrides() { grep -oP '(?<=^| )\w+(?=:?=)' <<<"${MAKEFLAGS:-}" | grep -vixE "$NEUTRAL" | xargs; }

record() { # record PART OUTCOME MINUTES
    local rows
    flock 9
    rows=$({ grep -sv -e '^#' -e "^$1 " "$recorded"; printf '%-12s %-7s %-13s %-18s %s\n' "$1" "$2" "$(product)" "$(date -u +%FT%RZ)" "$3"; } | LC_ALL=C sort)
    printf '%s\n' '# part       result  product code  end                minutes' "$rows" >"$recorded"
} 9<"${recorded%/*}"

run() { # run PART...
    local part outcome before began environment name failed=()
    for part; do
        outcome=passed began=$SECONDS before=$(is_committed && product) environment=()
        if [ -z "$(overrides)" ]; then
            for name in $(compgen -e | grep -vixE "$NEUTRAL"); do environment+=(-u "$name"); done
        fi
        env "${environment[@]}" STRICT=1 make -s say= "long-$part" || outcome=failed failed+=("$part")
        if [ -n "$(overrides)" ]; then
            echo "$part $outcome, which is not recorded because of $(overrides)"
        elif is_committed && [ "$before" = "$(product)" ]; then
            record "$part" $outcome $(((SECONDS - began + 59) / 60))
            echo "$part $outcome: commit $RESULTS"
        else
            echo "$part $outcome, which is not recorded: it did not run on one commit's files"
        fi
    done
    [ ${#failed[@]} = 0 ] || { echo "failed: ${failed[*]}"; return 1; }
}

lane_of() { # lane_of PART
    if [[ " ${WAITING:-} " == *" $1 "* ]]; then
        echo waiting
    elif [[ " ${COMPUTING:-} " == *" $1 "* ]]; then
        echo computing
    else
        echo main
    fi
}

# Two makes in one work tree would write the same files.
run_in_clone() { # run_in_clone NICENESS PART...
    local clone
    clone=$(mktemp -d -p "${TMPDIR:-/var/tmp}") && chmod 755 "$clone" && git clone -q . "$clone" || return 2
    # A background job would ignore Ctrl-C.
    LONG_WORK_TREE=$PWD LAB_SUFFIX=${LAB_SUFFIX:-}b nice -n "$1" env --default-signal=INT "$clone/tests/long.sh" run "${@:2}" ||
        { echo "the logs of ${*:2} are in $clone/build/logs"; return 1; }
    rm -rf "$clone"
}

run_in_lanes() { # run_in_lanes PART...
    local part lane job jobs=() status=0
    local -A lanes=() niceness=([waiting]=0 [computing]=5)
    for part; do lanes[$(lane_of "$part")]+=" $part"; done
    if [ ${#lanes[@]} -lt 2 ] || ! is_committed; then
        run "$@"
        return
    fi
    for lane in "${!niceness[@]}"; do
        [ -n "${lanes[$lane]}" ] || continue
        # shellcheck disable=SC2086 # a list of parts
        run_in_clone "${niceness[$lane]}" ${lanes[$lane]} &
        jobs+=($!)
    done
    # shellcheck disable=SC2086
    run ${lanes[main]} || status=1
    for job in "${jobs[@]}"; do wait "$job" || status=1; done
    return $status
}

# Reads results, and prints "PART STATE", the stalest first. What has failed on this code follows the others, so that it
# cannot hold them up.
states() { # states PART...
    awk -v parts="$*" -v product="$(product)" '
        $3 == product {rank[$1] = $2 == "passed" ? 3 : 2; state[$1] = $2 " on this code, in " $5 " min"; next}
        {rank[$1] = 1 $4; state[$1] = $2 " on other code (" substr($4, 1, 10) "), in " $5 " min"}
        END {
            for (i = 1; i <= split(parts, part); i++)
                printf "%s %-12s %s\n", part[i] in state ? rank[part[i]] : 0, part[i], part[i] in state ? state[part[i]] : "has no result"
        }' | LC_ALL=C sort -s -k1,1 | cut -d' ' -f2-
}

status() { grep -sv '^#' $RESULTS | states "$@"; }

# Reads the lines of status.
lane_times() {
    local part state
    while read -r part state; do echo "$(lane_of "$part") $state"; done |
        awk '/ min$/ {sum[$1] += $(NF - 1)} END {for (lane in sum) printf "the %s lane took %.1f hours\n", lane, sum[lane] / 60}' | sort
}

DONE=' passed on this code'
command=$1
shift
case $command in
run) run "$@" ;;
status) status "$@" && status "$@" | lane_times ;;
resume)
    is_committed || DONE='^$'
    mapfile -t due < <(status "$@" | grep -v "$DONE" | cut -d' ' -f1)
    echo "${#due[@]} of $# parts are due: ${due[*]}"
    run_in_lanes "${due[@]}"
    ;;
verdict)
    passed=$(git show HEAD:./$RESULTS | states "$@")
    [ "$(grep -c "$DONE" <<<"$passed")" = $# ] || {
        grep -v "$DONE" <<<"$passed"
        echo "these long tests have not passed on this product code: run 'sudo make check-long', and commit $RESULTS"
        exit 1
    } >&2
    ;;
turn) run "${@:2 + $1 % ($# - 1):1}" ;;
*) echo "usage: long.sh run|resume|status|verdict|turn N PART..." >&2; exit 2 ;;
esac
