#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Git deploys on three nodes, from an https server in the lab. Prints the median time from a change
# until the new version answers, by 'wherry deploy' and by a webhook after a push; the aim is a ratio
# of at most 1.2. Then it counts what the nodes write while they poll unchanged repositories.
#
#   git.sh        BENCH_ROUNDS=11, BENCH_REPOSITORIES=50, BENCH_POLLS=3 of each
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
rounds=${BENCH_ROUNDS:-11} repositories=${BENCH_REPOSITORIES:-50} polls=${BENCH_POLLS:-3}
begin bench-git 3
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
load busybox 1 2 3
git_server_start https
token=$(w 1 token create --role deployer -q)
repository pushed && site pushed v0 && push pushed && site manual v0
w 1 git add pushed "$https/pushed" "${trust[@]}" --interval 1h >/dev/null || { failed=1; exit; }
signed="X-Hub-Signature-256: sha256=$(signature "$(w 1 git webhook pushed --json | jq -r '.[0].webhook_secret')")"

by_hand() { "$WHERRY" -H "$PREFIX.1" --token "$token" deploy -f "$work/manual/compose.yaml" >/dev/null; }
by_webhook() { hook 1 pushed -H "$signed" >/dev/null; }
median() { sort -n "$LAB_RUN/$1.times" | awk '{v[NR] = $1} END {print v[int((NR + 1) / 2)] / 1000}'; }
has_version() { [ "$(ask 1 "https://$1.test/" 2>&1)" = "$2" ]; }
measure() { # measure STACK VERSION COMMAND
    local began=${EPOCHREALTIME/[.,]/}
    "$3" &
    wait_for 30 "$1 $2" has_version "$1" "$2" || { failed=1; exit; }
    echo $((${EPOCHREALTIME/[.,]/} - began)) >>"$LAB_RUN/$1.times"
    wait $!
}
by_hand
for i in $(seq "$rounds"); do
    site manual "v$i" && measure manual "v$i" by_hand
    site pushed "v$i" && push pushed && measure pushed "v$i" by_webhook && deployed pushed
done
echo "| until the new version answers | wherry deploy, ms | webhook, ms | ratio |"
echo "| --- | --: | --: | --: |"
awk -v a="$(median manual)" -v b="$(median pushed)" 'BEGIN {printf "| one changed file | %.0f | %.0f | %.2f |\n", a, b, b / a}'

w 1 git rm pushed >/dev/null && w 1 rm pushed manual >/dev/null
for i in $(seq "$repositories"); do
    repository "r$i" && echo "services: {a: {image: demo/busybox:1, deploy: {replicas: 0}}}" >"$work/r$i/compose.yaml" && push "r$i"
    w 1 git add "r$i" "$https/r$i" "${trust[@]}" --branch main --interval 10s >/dev/null || { failed=1; exit; }
done
# A process's count includes the children that it has waited for.
written() { for n in 1 2 3; do cat "/proc/$(daemon_pid $n)/io"; done | awk '$1 == "write_bytes:" {n += $2} END {print n}'; }
count_polls() { grep -c info/refs "$LAB_RUN/211.log"; }
await_polls() {
    local end=$(($(count_polls) + $1 * repositories))
    until [ "$(count_polls)" -ge $end ]; do sleep 1; done
}
await_polls 1
before=$(written) first=$(count_polls)
await_polls "$polls"
printf '\n| unchanged repositories | polls | bytes written by all nodes |\n| --: | --: | --: |\n'
echo "| $repositories | $(($(count_polls) - first)) | $(($(written) - before)) |"
