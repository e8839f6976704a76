#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Gitea's Helm chart, which the manual shows, runs its own init scripts and those of its image, with the real Gitea,
# PostgreSQL and Redis: through an install, an upgrade that changes everything, and a rollback.
#
#   GITEA_CHART    the unpacked chart with its dependencies, as from 'helm pull --untar gitea/gitea'
#   GITEA_SOURCE   Gitea's source, of which docker/rootless has the scripts of the image
#
# Gitea comes from conda-forge. That package lacks environment-to-ini, so gitea/environment-to-ini takes its place.
# shellcheck disable=SC2015,SC2031 source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
. "$top/tests/e2e/lib/kubernetes/lib.sh"
[ -d "${GITEA_CHART:-}" ] && [ -d "${GITEA_SOURCE:-}/docker/rootless" ] ||
    skip_all "set GITEA_CHART to the chart's directory, and GITEA_SOURCE to a checkout that has docker/rootless"
chart=$(realpath "$GITEA_CHART") scripts=$(realpath "$GITEA_SOURCE/docker/rootless")
files=$top/tests/e2e/lib/kubernetes/gitea
old=1.25.4 new=1.25.5
need_helm
for version in "$old" "$new"; do
    [ -x "$top/build/gitea-$version/bin/gitea" ] ||
        micromamba create -q -y -p "$top/build/gitea-$version" -c conda-forge --no-deps "gitea=$version" >&2 ||
        skip_all "it needs micromamba"
done
begin gitea 1
cd "$LAB_RUN" || exit 1

load_gitea() ( # load_gitea VERSION: laid out as Gitea's Dockerfile.rootless does
    out=$LAB_DATA work=$LAB_DATA/image
    . "$top/deploy/demo/pack.sh"
    mkdir -p "$work" && cd "$work" && cp -r "$scripts" root && cp "$files/environment-to-ini" root/usr/local/bin/ &&
        chmod -R a+rX root && chmod 755 root/usr/local/bin/* && install -D "$top/build/gitea-$1/bin/gitea" root/app/gitea/gitea &&
        install -d -o 1000 -g 1000 root/var/lib/gitea root/etc/gitea && tar_layer root layer &&
        REFERENCE=apps/gitea:$1-rootless pack gitea "$(<"$files/image.json")" "$images"/apps/layers/{base,git}.tar:none layer:none &&
        w 1 image load "$out/gitea.tar" && rm -r "$work" "$out/gitea.tar"
)
load_images() {
    "$top/tests/e2e/lib/apps/images.sh" "$images/apps" postgres git && load apps/postgres 1 && load redis 1 &&
        load_gitea "$old" && load_gitea "$new"
}

render() { helm template git "$chart" --namespace forge -f "$files/values.yaml" "$@"; }
deploy() { render "$@" | w 1 deploy -f - git || { w 1 logs -n 15 git.git-gitea; return 1; }; }
unchanged() { render "$@" >again.yaml && nothing_to_do again.yaml git; }

# runs VERSION HOST TITLE PASSWORD. When the chart's script sets the admin's password again, a race in one of its
# pipelines decides whether she must then change it. Either answer means that the password is right.
runs() {
    soon answers "\"version\":\"$1\"" 1 "http://$2/api/v1/version" && answers "<title>$3</title>" 1 "http://$2/" &&
        answers '"is_admin":true|must change your password' 1 "http://$2/api/v1/user" -u "ann:$4"
}
create() { status_is 201 1 "http://git.test/api/v1/$1" -u ann:first-Password -H 'Content-Type: application/json' -d "$2"; }
push() { # push HOST FILE
    local options=(-C clone -c user.name=Bob -c user.email=bob@git.test -c "http.curloptResolve=$1:80:$PREFIX.1" -c http.proxy=)
    git init -q -b main clone && echo "$2" >"clone/$2" && git "${options[@]}" add . && git "${options[@]}" commit -qm "$2" &&
        git "${options[@]}" push -q "http://bob:own-Password@$1/bob/notes.git" main
}
has_file() { soon answers "^$2\$" 1 "http://$1/bob/notes/raw/branch/main/$2"; } # has_file HOST FILE
sql() { w 1 exec git.db psql -qAt -U gitea -c "$1"; }
key() { w 1 exec git.git-gitea grep -E '^(SECRET_KEY|INTERNAL_TOKEN)' /data/gitea/conf/app.ini; }

test_case "the chart's defaults translate" w 1 convert -f <(helm template git "$chart") git
test_case "the images load" load_images
[ $failed = 0 ] || exit 1

test_case "the chart installs" deploy --set "image.tag=$old"
test_case "with its settings and its admin" runs "$old" git.test First first-Password
test_case "who creates a user" create admin/users \
    '{"username": "bob", "email": "bob@git.test", "password": "own-Password", "must_change_password": false}'
test_case "a repository is created" create admin/users/bob/repos '{"name": "notes"}'
test_case "and takes a push" push git.test milk
test_case "it is in PostgreSQL" [ "$(sql 'SELECT name FROM repository')" = notes ]
test_case "Gitea uses Redis" shows '^cmdstat_(get|set|lpop|rpush):' w 1 exec git.cache redis-cli info commandstats
test_case "its SSH server answers" shows ^SSH-2.0 w 1 exec git.cache sh -c 'sleep 2 | nc git-gitea-ssh 2222'
test_case "a second rendering, with a new database password, is no change" unchanged --set "image.tag=$old"
first_key=$(key)

test_case "an upgrade changes everything" deploy --set "image.tag=$new" -f "$files/upgrade.yaml"
test_case "the version, the host, the title and the admin's password" runs "$new" code.test Second second-Password
test_case "the old host is gone" status_is 404 1 http://git.test/
test_case "the database has its new setting" [ "$(sql 'SHOW max_connections')" = 60 ]
test_case "the repository is still there" has_file code.test milk
test_case "and takes another push" push code.test eggs

test_case "a rollback succeeds" w 1 rollback git
test_case "and brings back the first version and settings" runs "$old" git.test First first-Password
test_case "also of the database" [ "$(sql 'SHOW max_connections')" = 50 ]
test_case "with all commits" has_file git.test eggs
test_case "Gitea's own keys have stayed" [ "${first_key:-none}" = "$(key)" ]
test_case "all is well" soon w 1 status
finish
