#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# One tenant's previews never become ready, and then its builds hang. Another tenant goes on deploying.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin git-queues 2
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
export XDG_CACHE_HOME=$LAB_RUN/cache
load busybox 1 2 && git_server_start https && repository noisy && repository shop || exit 1
noisy_token=$(w 1 token create -q --role deployer --stack noisy --domain noisy.test noisy)
shop_token=$(w 1 token create -q --role deployer --stack shop shop)
# The tenants call the node that does not lead.
noisy() { WHERRY_TOKEN=$noisy_token "$WHERRY" -H "$PREFIX.2" "$@" </dev/null; }
shop() { WHERRY_TOKEN=$shop_token "$WHERRY" -H "$PREFIX.2" "$@" </dev/null; }
write() { # write REPOSITORY KEYS [RUN-STEP]
    echo "services: {web: {command: sleep 9999, init: true, deploy: {update_config: {monitor: 100ms}}, $2}}" >"$work/$1/compose.yaml"
    printf 'FROM demo/busybox:1\nRUN %s\n' "${3:-true}" >"$work/$1/Dockerfile"
}
counts() { equal "$("${@:3}" 2>&1 | grep -cE -- "$2")" "$1"; } # counts N PATTERN COMMAND...
image='image: demo/busybox:1'

write noisy "$image" && push noisy && write shop "$image" && push shop || exit 1
noisy git add noisy "$https/noisy" "${trust[@]}" --interval 1h --previews '*' --preview-domain p.noisy.test >/dev/null
shop git add shop "$https/shop" "${trust[@]}" --interval 1h >/dev/null

write noisy "$image, healthcheck: {test: 'false', start_period: 1h}"
push noisy HEAD:{a,b,c,d} && noisy git sync --detach noisy
test_case "four previews wait for their health" soon counts 4 'deploying.*waits for its services' noisy git ls
write shop "$image, environment: {V: 2}" && push shop
test_case "another tenant's commit is deployed" shop git sync shop
test_case "while they still wait" counts 4 'deploying.*waits for its services' noisy git ls
checkouts() { # prints a line for each deploy of node 1 that is in its sandbox: the number of its files
    local pid
    for pid in $(ip netns pids "$LAB-1"); do
        grep -qsa git-job "/proc/$pid/cmdline" && find "/proc/$pid/root/" -mindepth 1 -maxdepth 1 | wc -l
    done
    true
}
test_case "and keep no checkout in memory" outputs $'0\n0\n0\n0' checkouts
test_case "git log shows a deploy that runs" prints 'output so far' noisy git log noisy--a
git -C "$work/noisy" push -q origin :a :b :c :d

write noisy 'build: .' 'echo begun; sleep 100000' && push noisy && noisy git sync --detach noisy
test_case "git log shows the output of a build that hangs" soon prints '\| +begun$' noisy git log noisy
test_case "git ls shows its last line" prints 'deploying.*\| +begun$' noisy git ls
test_case "status lists it" shows 'build of .* has been running on n1' w 2 status
test_case "but not to another tenant" has_but_lacks . noisy shop status
write shop 'build: .' 'echo built >/page' && push shop
test_case "another tenant's commit is built and deployed" shop git sync shop
test_case "from its own source" outputs built shop exec shop.web cat /page
test_case "while that build still hangs" prints 'deploying.*\| +begun$' noisy git ls

by_hand() { noisy image build -f "$work/noisy/compose.yaml" --stack noisy --node n1 >"$LAB_RUN/by_hand" 2>&1; }
by_hand &
client=$!
test_case "a second build of the stack says what it waits for" soon shows 'waiting on n1 for an earlier build of the same stack' cat "$LAB_RUN/by_hand"
test_case "so does status" shows 'build of .* waits on n1 for an earlier build' noisy status
w 1 image prune --all >/dev/null 2>&1
test_case "a prune deletes only the cache that no build uses" outputs noisy ls "$LAB_DATA/1/builds/caches"
test_case "a tenant cannot cancel another's builds" says "no such stack" shop cancel noisy
test_case "it cancels its own, on any node" prints 'Canceled 2 builds' noisy cancel noisy
wait $client
test_case "the caller of the waiting one is told" shows 'the build was canceled' cat "$LAB_RUN/by_hand"
test_case "the commit shows as canceled" prints '^noisy .* canceled' noisy git ls
test_case "the running one ends" soon lacks 'build of' w 1 status

noisy git sync --detach noisy
test_case "a sync tries the commit again" soon prints '\| +begun$' noisy git log noisy
test_case "an admin cancels it" prints 'Canceled 1 build' w 1 cancel noisy
no_traces() { lacks 'work|unpacked' ls "$LAB_DATA/1/builds" && lacks '^build' ls "$LAB_RUN/1" && lacks '/build(-.)?$' allowing 1 host_cgroup_dirs 1; }
test_case "nothing is left of the builds" soon no_traces

upload() { in_host 1 curl -sS --noproxy '*' -H "Authorization: Bearer $1" -d '{}' http://127.0.0.1:7480/v1/files.upload; }
uploads() { for _ in {1..20}; do upload "$1"; done; }
test_case "a tenant gets half of the places for uploads" counts 4 'too many uploads' uploads "$noisy_token"
test_case "and the next one half of the rest" counts 12 'too many uploads' uploads "$shop_token"
rm "$LAB_DATA"/1/upload/*
test_case "a place is free once its file is gone" prints '"id"' upload "$noisy_token"
finish
