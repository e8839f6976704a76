#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# How many templates of the public catalogs plan, and why the others do not. Five of each also run, with busybox in
# place of their images. The catalogs are not part of this repository: DOKPLOY_CATALOG names a checkout of
# Dokploy/templates, and COOLIFY_CATALOG one of coollabsio/coolify.
#
# At least 95 % of each must plan. TEMPLATES="ghost umami" plans only those, and all of them must.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
if [ ! -d "${DOKPLOY_CATALOG:-}" ] || [ ! -d "${COOLIFY_CATALOG:-}" ]; then
    echo "skip catalogs_long: set DOKPLOY_CATALOG and COOLIFY_CATALOG to directories"
    exit 0
fi
begin catalogs 1
in_host 1 ip route del default # so that a plan does not wait for registries
export GIT_ALLOW_PROTOCOL=file # some templates are built from GitHub

declare -A catalog=([dokploy]=$DOKPLOY_CATALOG [coolify]=$COOLIFY_CATALOG)
declare -A to_run=([dokploy]="wordpress ghost umami n8n plausible"
    [coolify]="wordpress-with-mariadb gitea-with-postgresql umami vaultwarden miniflux")

# new_project FORMAT TEMPLATE DIRECTORY: its required variables get a value, as its user would give them
new_project() {
    local variable
    w 1 template new --catalog "${catalog[$1]}" --yes --json "$2" "$3" >"$LAB_RUN/report" || return 1
    grep -q '"required": \[\]' "$LAB_RUN/report" && return
    for variable in $(jq -r '.[0].required[]?' "$LAB_RUN/report"); do echo "$variable=1234" >>"$3/.env"; done
}

plans() { # plans FORMAT TEMPLATE
    rm -rf "$LAB_RUN/app"
    new_project "$1" "$2" "$LAB_RUN/app" && w 1 plan -f "$LAB_RUN/app/compose.yaml"
}

for format in dokploy coolify; do
    all=0 good=0
    for template in $(w 1 template search -q --catalog "${catalog[$format]}"); do
        [[ " ${TEMPLATES:-$template} " == *" $template "* ]] || continue
        all=$((all + 1))
        if plans "$format" "$template" >"$LAB_RUN/messages" 2>&1; then
            good=$((good + 1))
        else
            echo "     $format $template: $(grep -E -m 2 '^(error|wherry): ' "$LAB_RUN/messages" | tr '\n' ' ')"
        fi
    done
    least=$(((all * 95 + 99) / 100))
    [ -n "${TEMPLATES:-}" ] || [ $all -ge 100 ] || least=100
    [ -z "${TEMPLATES:-}" ] || least=$all
    test_case "$format: $good of $all templates plan" test $good -ge $least
done

# Each service keeps its variables, mounts and dependencies. It serves its variables on the port of its site.
stand_in() { # stand_in DIRECTORY PORT
    python3 - "$1/compose.yaml" "$2" <<'END'
import re, sys, yaml
# To PyYAML, the port mapping 2222:22 is a number in base 60.
project = yaml.safe_load(re.sub(r"(?m)- (\d+:\d+)$", r'- "\1"', open(sys.argv[1]).read()))
for service in project["services"].values():
    script = f"mkdir -p /dev/shm/www && env >/dev/shm/www/index.html && exec httpd -f -p {sys.argv[2]} -h /dev/shm/www"
    service.update(image="demo/busybox:1", entrypoint=["sh", "-c", script], command=[], stop_signal="SIGKILL",
                   healthcheck={"test": ["CMD", "true"], "interval": "1s"})
yaml.safe_dump(project, open(sys.argv[1], "w"))
END
}

site_of() { curl -sSf -m 10 --noproxy '*' --cacert "$LAB_RUN/ca.crt" --resolve "$1:443:$PREFIX.1" "https://$1/"; }

runs() { # runs FORMAT TEMPLATE
    local stack=$1-$2 host port
    new_project "$1" "$2" "$LAB_RUN/$stack" &&
        read -r host port < <(jq -r '.[0].sites[0] | "\(.host) \(.port)"' "$LAB_RUN/report") &&
        stand_in "$LAB_RUN/$stack" "$port" && w 1 deploy -f "$LAB_RUN/$stack/compose.yaml" &&
        w 1 ingress ca >"$LAB_RUN/ca.crt" && wait_for 60 "the site" prints '^HOSTNAME=' site_of "$host" &&
        w 1 rm "$stack"
}

load busybox 1
for format in dokploy coolify; do
    for template in ${to_run[$format]}; do test_case "$format: $template runs and serves its site" runs "$format" "$template"; done
done
finish
