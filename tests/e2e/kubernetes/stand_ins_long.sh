#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Ten public applications run side by side on three nodes, with stand-ins for their images. inside.py
# compares what their containers see with what the manifests ask for. sample_long.sh says where the
# manifests come from; APPS="redis grafana" picks some.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/kubernetes/lib.sh
. "$top/tests/e2e/lib/kubernetes/lib.sh"
need_sample
read -ra apps <<<"${APPS:-adguard-home cockroachdb grafana keycloak mariadb paperless postgresql redis vaultwarden voting-app}"
files=()
for app in "${apps[@]}"; do files+=("$KUBERNETES_SAMPLE/$app.yaml"); done
tools=$top/tests/e2e/lib/kubernetes
begin standins 3

load_stand_ins() {
    "$top/tests/e2e/lib/apps/images.sh" "$images/apps" stand-in &&
        python3 -B "$tools/stand_ins.py" "$images/apps/stand-in.tar" "$LAB_DATA/images.tar" "${files[@]}" &&
        w 1 image load "$LAB_DATA/images.tar"
}
inside() { # inside CHECK APP
    WHERRY=$WHERRY WHERRY_HOST=unix://$LAB_RUN/2/wherry.sock NODES=$(echo "$PREFIX".{1,2,3}) \
        python3 -B "$tools/inside.py" "$1" "$manifests" "$2"
}

# The manifests have public host names, and no certificate must be ordered for them.
w 1 ingress set --acme https://127.0.0.1:1/directory >/dev/null || { failed=1; exit; }
test_case "the stand-ins load" load_stand_ins
for app in "${apps[@]}"; do
    by_hand "$app"
    test_case "$app is accepted" w 1 deploy --detach -f "$manifests" "${options[@]}" "$app"
done
for app in "${apps[@]}"; do
    by_hand "$app"
    test_case "$app becomes ready" w 1 deploy -f "$manifests" "${options[@]}" "$app"
    for check in processes environment files owners; do test_case "$app: $check" inside $check "$app"; done
    for check in names ports; do test_case "$app: $check" soon inside $check "$app"; done
    test_case "$app: the output of convert plans as nothing to do" converts_to_the_same "$manifests" "$app" "${options[@]}"
done

has() { [[ " ${apps[*]} " == *" $1 "* ]]; }
! has keycloak || test_case "keycloak sees what its init container copied to a subpath" \
    w 1 exec keycloak.keycloak test -e /opt/bitnami/keycloak/themes/from-image
! has adguard-home || test_case "adguard-home sees what its init container copied to a claim" \
    w 1 exec adguard-home.adguard-home test -s /opt/adguardhome/conf/AdGuardHome.yaml
! has grafana || ! has postgresql || test_case "releases of one namespace find each other" \
    w 1 exec grafana.grafana wget -qO - http://postgresql:5432/
finish
