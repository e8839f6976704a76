# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Gitea under s6, with PostgreSQL. It is set up by its installation page, which leaves the update check off, and used with git.

prepare() { cp "$(published docker/awesome-compose@18f59bd gitea-postgres/compose.yaml)" . && git init -qb main code; }

install_gitea() {
    http 3000/ -o /dev/null -d 'db_type=postgres&db_host=db:5432&db_user=gitea&db_passwd=gitea&db_name=gitea&ssl_mode=disable' \
        -d 'app_name=Gitea&repo_root_path=/data/git/repositories&log_root_path=/data/gitea/log&run_user=git&offline_mode=on' \
        -d "domain=$address&http_port=3000&app_url=http://$address:3000/&password_algorithm=pbkdf2" \
        -d 'admin_name=ann&admin_email=ann@site.test&admin_passwd=long-secret&admin_confirm_passwd=long-secret'
}

set_up() {
    eventually inside db pg_isready -h 127.0.0.1 && eventually http 3000/ && install_gitea &&
        eventually prints '"ann/code"' http 3000/api/v1/user/repos -u ann:long-secret --json '{"name": "code"}'
}

in_clone() { on 9 git -C "$project/code" -c user.name=Ann -c user.email=ann@site.test "$@"; }

write() {
    echo "text $1" >"$project/code/$1" && in_clone add . && in_clone commit --allow-empty -m "Add $1" &&
        in_clone push "http://ann:long-secret@$address:3000/ann/code" main
}

has() { outputs "text $1" http "3000/ann/code/raw/branch/main/$1"; }
