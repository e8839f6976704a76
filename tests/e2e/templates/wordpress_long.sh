#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# From 'wherry template new' to a page of the real WordPress over HTTPS, with the template in tests/fixtures/catalog.
# Also what the command prints and asks about a hostile template.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
begin template 1
cd "$LAB_RUN" || exit 2

export XDG_CACHE_HOME=$LAB_RUN/cache WHERRY_CONFIG=$LAB_RUN/settings
printf '[template %s]\ncatalog = %s\n' search "file://$LAB_RUN/catalog" new "file://$LAB_RUN/catalog" >settings
cp -r "$top/tests/fixtures/catalog" catalog
mkdir catalog/blueprints/hostile
echo '{"description": "Title \u001b]0;x\u0007 here"}' >catalog/blueprints/hostile/meta.json
printf '%s\n' 'services: {web: {image: web, volumes: ["/etc/\e[2J:/etc/host"]}}' >catalog/blueprints/hostile/docker-compose.yml
touch catalog/blueprints/hostile/template.toml
git -C catalog init -q && git -C catalog add . && git -C catalog -c user.name=test -c user.email=test@example.invalid commit -qm all

answer() { echo "$1" | script -qec "$WHERRY template new hostile" /dev/null; }
test_case "search prints no control character" prints '^hostile +Title \?\]0;x\? here$' w 1 template search title
test_case "a host path needs consent" says 'host path /etc/\?\[2J' w 1 template new hostile
test_case "on a terminal, no is a refusal" exits 12 answer n
test_case "and nothing was written" test ! -e hostile
test_case "yes writes the project" answer y

load_images() {
    "$top/tests/e2e/lib/apps/images.sh" "$images/apps" mariadb wordpress && load apps/mariadb 1 && load apps/wordpress 1 &&
        w 1 image tag apps/mariadb:1 mariadb:11 && w 1 image tag apps/wordpress:1 wordpress:6
}
deploy() { (cd blog && w 1 deploy) && w 1 ingress ca >ca.crt; }
site() { curl -sS --fail-with-body -m 60 --noproxy '*' --cacert ca.crt --resolve "blog.lan:443:$PREFIX.1" "https://blog.lan$1" "${@:2}"; }
set_up() {
    wait_for 60 "the site" site /wp-admin/install.php -o /dev/null &&
        prints 'Success!' site '/wp-admin/install.php?step=2' -d weblog_title=Blog -d user_name=admin -d pw_weak=1 \
            -d admin_password=test-password -d admin_password2=test-password -d admin_email=admin@example.invalid
}
dump() {
    local command
    command=$(python3 -c 'import yaml; print(yaml.safe_load(open("blog/compose.yaml"))["services"]["db"]["x-wherry"]["backup"]["dump"])') &&
        w 1 exec blog.db sh -c "${command//\$\$/\$}" | grep -a 'Hello world'
}
no_published_port() { w 1 ls --json | jq -e 'length == 2 and all(.spec.ports == [] or .spec.ports == null)'; }

test_case "the images are there" load_images
test_case "the command says what to do next" prints 'cd blog && wherry deploy$' w 1 template new wordpress blog
test_case "the project deploys" deploy
[ "$failed" = 0 ] || finish
test_case "WordPress is set up over HTTPS" set_up
test_case "its page links to itself by HTTPS" prints 'action="https://blog.lan/wp-login.php"' site /wp-login.php
test_case "it serves its first post" prints 'Hello world' site '/?rest_route=/wp/v2/posts'
test_case "the template's file is mounted" prints 64M w 1 exec blog.wordpress cat /usr/local/etc/php/conf.d/uploads.ini
test_case "the dump command works" dump
test_case "no port is published" no_published_port
update() { sed -i 's/^  wordpress:$/&\n    stop_grace_period: 9s/' blog/compose.yaml && (cd blog && w 1 deploy -d); }
test_case "without a backup target, an update warns and is deployed" prints 'has backup-before-deploy, but its data is not backed up' update
finish
