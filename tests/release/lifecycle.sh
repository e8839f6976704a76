# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# What came with 0.11.0 in a stored cluster (make_lifecycle.sh), and the cases that show that it works. Part of lib.sh.

has_lifecycle() { [ -e "$LAB_DATA/files/notes.yaml" ]; }

plan_as_tenant() { # plan_as_tenant YAML
    in_host 8 "$WHERRY" -H "$PREFIX.1" --token "$(cat "$LAB_DATA/files/token.notes")" plan --adopt -f - notes <<<"$1"
}

restores_old_data() {
    w 1 volume old restore "$(w 1 volume old ls -q | grep ^notes_data)" &&
        soon outputs "before the move" w 1 exec notes.app /hold cat /data/rows
}

lifecycle_cases() { # lifecycle_cases VERSION
    test_case "$1: the log of a replaced task is kept" prints "the first task" w 1 logs notes.app
    test_case "$1: a file with a hook that has run needs no deploy" w 1 plan --exit-code --adopt -f "$LAB_DATA/files/notes.yaml"
    test_case "$1: a pod has its namespace file" \
        outputs office w 1 exec notes.app /hold cat /var/run/secrets/kubernetes.io/serviceaccount/namespace
    test_case "$1: a token is still limited to its domain" says 'notes\.lan' \
        plan_as_tenant 'services: {web: {image: "release/hold:1", x-wherry: {ingress: "http://other.lan:80"}}}'
    test_case "$1: a removed stack still owns its volume" says notes_old_data \
        plan_as_tenant '{services: {web: {image: "release/hold:1", volumes: ["old_data:/data"]}}, volumes: {old_data: {}}}'
    test_case "$1: a moved volume has its content" outputs "after the volume moved" w 1 exec notes.app /hold cat /data/rows
    test_case "$1: the data that stayed behind can be restored" restores_old_data
}

# Commands with --json, as for said(). Most are the new spellings of commands in lib.sh.
of_lifecycle() {
    local files=$LAB_DATA/files
    cat <<COMMANDS
cluster backup inspect | $files/state.backup --json
cluster backup save | $LAB_RUN/saved.backup --json
cluster backup schedule | --json
cluster ca inspect | --json
cluster events | --json
cluster notify ls | --json
cluster quota ls | --json
cluster quota set | tenant ports=6 --json
cluster usage | --json
image registry inspect | registry.example:5000 --json
image registry ls | --json
network dns ls | --json
network egress ls | --json
service history | shop.web --json
service inspect | shop.web --json
template new | --catalog $top/tests/fixtures/catalog --yes wordpress $LAB_RUN/blog --json
template search | --catalog $top/tests/fixtures/catalog --json
volume old ls | --json
volume path ls | --json
COMMANDS
}
