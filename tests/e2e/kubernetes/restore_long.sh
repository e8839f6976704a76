#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A stack from manifests in a cluster that is partly on release 0.9.0, and through a restore.
# shellcheck disable=SC2317,SC2154
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/kubernetes/shop.sh
. "$top/tests/e2e/lib/kubernetes/shop.sh"
name=kube-restore
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
next=$WHERRY WHERRY=$previous/wherry
begin kube-restore 2
load busybox 1 2
WHERRY=$next

upgrade() { stop_for_upgrade "$1" && daemon_start "$1" && wait_for 30 "two nodes" members_up 1 2; }
deploy() { shop_render | w "${via:-1}" "${1:-deploy}" -f - "${@:2}"; }
deploy_client() { shop_client | w "${via:-1}" deploy -f - other; }
level_is() { [ "$(w 1 status --json | jq '.[0].level')" = "$1" ]; }
answers() { wait_for 30 "the password" shop_answers "$password" w 1; }
state() { w 1 ls --json && w 1 secret ls --json && w 1 config ls --json && w 1 network ls --json && w 1 volume ls --json; }

# --- a mixed cluster ------------------------------------------------------------------------------
upgrade 1
has_new_version() { w 1 node ls --json | jq -e 'map(.version) | unique | length == 2'; }
wait_for 30 "the new version of n1" has_new_version || exit 1
before=$(state)
too_old='n2 has version 0\.|[Uu]pgrade'
test_case "an upgraded node refuses the deploy, and names the old node" says "n2 has version" deploy
test_case "and so does a plan" says "n2 has version" deploy plan
test_case "also without a secret or a volume" says "n2 has version" deploy_client
via=2 test_case "through the old node it is refused too" says "$too_old" deploy
via=2 test_case "there also without a secret or a volume" says "$too_old" deploy_client
test_case "nothing of it was applied" diff <(echo "$before") <(state)
upgrade 2
wait_for 30 "the new level" level_is "$current_level"

# --- a restore ------------------------------------------------------------------------------------
test_case "once all nodes are upgraded, it is deployed" deploy
test_case "and another stack too" deploy_client
wait_for 30 "an answer" shop_ask w 1
password=$(shop_ask w 1)
test_case "which reaches it by name and service port" grep '^Pw1' <<<"$password"
w 1 exec shop.db.1 sh -c 'echo row >/data/rows'
test_case "the cluster is backed up" w 1 backup "$LAB_RUN/backup"
cp "$LAB_DATA/1/identity/cluster.key" "$LAB_RUN/cluster.key"

reinstall() { # reinstall N: only its volumes stay
    host_kill "$1" && find "$LAB_DATA/$1" -mindepth 1 -maxdepth 1 ! -name volumes -exec rm -rf {} + && host_boot "$1"
}
restore() { # restore [OPTION...]
    local token
    reinstall 1 && reinstall 2 &&
        token=$(w 1 restore --json "$@" "$LAB_RUN/backup" | jq -er '.[0].join_token') && load busybox 1 &&
        w 2 join "$PREFIX.1" --token "$token" && load busybox 2
}
has_rows() { [ "$(w 1 exec shop.db.1 cat /data/rows)" = row ]; }
plans_nothing() { deploy plan --exit-code; }

test_case "it is restored on new nodes" restore --old-key "$LAB_RUN/cluster.key"
test_case "names, ports, the init container and the password work" answers
test_case "the replica has its data" has_rows
test_case "a new rendering plans nothing" plans_nothing
test_case "and is deployed" deploy
test_case "all is well" wait_for 30 "it" w 1 status

test_case "it is restored without the old key" restore
test_case "status names the lost password" wait_for 60 "the problem" unwell "shop.db.*(lost in a restore|has no content)" 1
test_case "a new rendering does not take its place" says "shop_db.password was lost in a restore" deploy
test_case "it can be set by hand" w 1 secret update shop_db.password - < <(printf %s "$password")
test_case "and the next deploy keeps that" deploy
test_case "so that the stack works again" answers
test_case "with its data" has_rows

# --- roles ----------------------------------------------------------------------------------------
viewer=$(w 1 token create -q --role viewer viewer) tenant=$(w 1 token create -q --role deployer --stack tenant tenant)
as() { shop_render | in_host 2 env WHERRY_HOST="$PREFIX.1" WHERRY_TOKEN="$1" "$WHERRY" deploy -f - "${@:2}" 2>&1; }
test_case "a viewer cannot replace a kept secret" says "role|token" as "$viewer" --replace-secret db
test_case "nor can the deployer of another stack" says "no access|no such stack" as "$tenant" --replace-secret db
test_case "who deploys the same manifests as its own stack" as "$tenant" tenant
test_case "and keeps its own password" grep "keeping the stored value of tenant_db.password" <(as "$tenant" tenant)
joins() { w 1 inspect --json "$1" | grep wherry-cluster; }
test_case "outside the cluster network" eval "joins shop.db && ! joins tenant.db"
test_case "the first stack is not affected" answers
finish
