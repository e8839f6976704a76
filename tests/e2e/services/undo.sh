#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The history of a stack and its rollbacks, with real containers. tests/sim/staged/undo.c has the rarer cases.
# shellcheck disable=SC2317,SC2016 source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin undo 1
load busybox 1

base='x-base: &base {image: demo/busybox:1, command: [sleep, "100000"], stop_grace_period: 0s}'
quick='update_config: {monitor: 1s}, rollback_config: {monitor: 1s}'
# deploy STACK RELEASE <SERVICES: the release is a variable in .env.
deploy() {
    local file
    file=$({ echo "$base" && echo "name: $1" && echo "volumes: {data: {}}" && echo services: && cat; } | compose "$1")
    echo "RELEASE=$2" >"${file%/*}/.env"
    w 1 deploy -f "$file"
}
# runs RELEASE SERVICE...
runs() {
    local service
    for service in "${@:2}"; do equal "$(w 1 exec "$service" sh -c 'echo $RELEASE')" "$1" || return; done
}

# --- going back and forth -------------------------------------------------------------------------

# shop RELEASE REPLICAS [MORE]
shop() {
    deploy shop "$1" <<YAML
  web: {<<: *base, environment: [RELEASE], deploy: {replicas: $2, $quick}}
  nightly: {<<: *base, command: [echo, "release \$RELEASE"], deploy: {mode: replicated-job}, x-wherry: {schedule: "0 3 1 1 *"}}
${3:-}
YAML
}
in_project() { (cd "$LAB_RUN/projects/shop" && w 1 "$@"); }
has_no_change() { w 1 plan --exit-code --adopt -f "$1/compose.yaml"; }

test_case "two releases are deployed, and then only more replicas" eval 'shop one 1 && shop two 1 && shop two 2'
test_case "a restart is no deploy" eval 'w 1 restart shop && equal "$(in_project history -q | xargs)" "1 2 3"'
test_case "the history names the variable that changed" prints 'shop.web .*RELEASE' w 1 history shop 1 2
test_case "the history hides its values" lacks 'RELEASE.*(one|two)' w 1 history shop 1 2
test_case "a rollback in the project's directory undoes only the scaling" \
    eval 'in_project rollback && soon running_is 1 shop.web 1 && runs two shop.web'
test_case "the next one goes further back" eval 'w 1 rollback shop && runs one shop.web'
test_case "the scheduled job has gone back too" prints 'release one' eval 'w 1 job run shop.nightly && w 1 logs shop.nightly'
test_case "checkout writes the project that runs" \
    eval 'w 1 checkout -o "$LAB_RUN/copy" shop && has_no_change "$LAB_RUN/copy" && grep -x "RELEASE=.one." "$LAB_RUN/copy/.env"'
test_case "a release that adds a crashing service fails" exits 1 shop one 1 "  added: {<<: *base, command: ['false'], restart: always}"
test_case "its rollback removes that service" eval 'w 1 rollback shop && has_no_change "$LAB_RUN/copy" && soon lacks shop.added w 1 ls'

# --- a migration that has not begun ---------------------------------------------------------------

# chain RELEASE: the database of release "bad" never gets healthy.
chain() {
    deploy chain "$1" <<YAML
  db:
    <<: *base
    environment: [RELEASE]
    healthcheck: {test: [CMD, test, "\$RELEASE", "!=", bad], interval: 1s, retries: 2}
    deploy: {$quick}
  migrate:
    <<: *base
    command: [sh, -c, "echo \$RELEASE >>/data/migrated"]
    volumes: ["data:/data"]
    depends_on: {db: {condition: service_healthy}}
    deploy: {mode: replicated-job}
  web: {<<: *base, environment: [RELEASE], depends_on: {migrate: {condition: service_completed_successfully}}, deploy: {$quick}}
YAML
}
migrated() { equal "$(xargs <"$LAB_DATA/1/volumes/chain_data/migrated")" "$1"; }

test_case "a release with a migration is deployed" chain one
test_case "the next one fails before its migration" exits 1 chain bad
test_case "the rollback withdraws the migration" prints 'chain.migrate has not begun' w 1 rollback chain
test_case "it does not run, even after a restart" eval 'w 1 restart chain && runs one chain.db chain.web && migrated one'
test_case "the next release runs its own" eval 'chain two && runs two chain.web && migrated "one two"'

# --- safe deploys ---------------------------------------------------------------------------------

site() {
    deploy site "$1" <<YAML
  web: {<<: *base, environment: [RELEASE], command: [sh, -c, "test \$RELEASE != bad && exec sleep 100000"], restart: always, deploy: {$quick}}
  worker: {<<: *base, environment: [RELEASE], deploy: {$quick}}
YAML
}
web_task() { tasks 1 site.web | jq -r '.[] | select(.state == "running" and .desired == "run") | .id'; }

test_case "safe deploys are turned on" eval 'w 1 cluster set safe_deploys=on && site one'
first=$(web_task)
test_case "a release whose web service exits fails" exits 1 site bad
test_case "it is undone as a whole" soon runs one site.web site.worker
test_case "the old task has never stopped" eval '[ -n "$first" ] && equal "$(web_task)" "$first"'
test_case "the history says so" prints 'automatic rollback to 1' w 1 history site
finish
