#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# New apps in the web UI, in Chromium: the real WordPress from a catalog, a Dockerfile from git, and an image.
# The catalog, the repositories and the registry are served in the lab.
# SHOTS=FOLDER saves pictures of each screen: phone and desktop, light and dark.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=../../ui/lab.sh
. "$(dirname "$0")/../../ui/lab.sh"
"$top/node/frontend/ui/fetch.sh" "$top/tests/ui" "$top/build/page-tests" || exit 1
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
begin newapp 0
# shellcheck source=../lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
trap 'count_exit; registry_stop; finish' EXIT
registry=$PREFIX.254:5000

start_node() {
    local n
    for n in 1 9 213; do host_net "$n" && ip -n "$LAB-$n" route del default || return 1; done
    OF_THE_MEMBER=private daemon_start 1 --http 0.0.0.0:7480 --plain-http "$registry" --catalog "git://$PREFIX.213/catalog"
    cluster_form 1 && wait_for 30 "the web UI" w 1 ui -q
}

push_image() { skopeo copy -q --dest-tls-verify=false "oci-archive:$images/$1.tar" "docker://$registry/$2"; }
fill_registry() {
    "$top/tests/e2e/lib/apps/images.sh" "$images/apps" mariadb wordpress &&
        push_image apps/mariadb mariadb:11 && push_image apps/wordpress wordpress:6 && push_image busybox busybox:1
}

blueprint() { # blueprint NAME DESCRIPTION SERVICE-KEYS
    local dir=$work/catalog/blueprints/$1
    mkdir "$dir" && touch "$dir/template.toml" && jq -n --arg d "$2" '{description: $d}' >"$dir/meta.json" &&
        echo "services: {web: {image: '$registry/busybox:1', command: sleep 100000, init: true, $3}}" >"$dir/docker-compose.yml"
}

# The browser's first case makes the server offer it.
serve_catalog() {
    repository catalog && cp -r "$top/tests/fixtures/catalog/." "$work/catalog" &&
        sed -i "s|image: |&$registry/|" "$work/catalog/blueprints/wordpress/docker-compose.yml" &&
        blueprint markup '<img src=x> is text' 'env_file: /etc/passwd' &&
        blueprint needy 'Needs a key' 'environment: {KEY: "${KEY:?}"}, volumes: [{type: bind, source: ../files/empty, target: /empty}]' &&
        blueprint risky 'Shares the network of its node' 'network_mode: host' && push catalog &&
        offsite_serve 213 git daemon --base-path="$server/repositories" --listen="$PREFIX.213" &&
        wait_for 20 "the catalog's server" offsite_listens 213
}

test_case "a node runs" start_node
registry_start "$registry" >/dev/null
test_case "the registry has the images" fill_registry
test_case "a server has the catalog" serve_catalog
test_case "another one takes repositories" git_server_start ssh
export FLOATING=$PREFIX.1
[ "$failed" != 0 ] || browser_cases new_app.js
registry_stop
finish
