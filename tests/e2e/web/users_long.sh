#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# People at the published web UI, in Chromium: an invitation, a lost node, a tenant's page, and the real oauth2-proxy.
# SHOTS=FOLDER saves pictures of each screen: phone and desktop, light and dark.
# shellcheck source=../../ui/lab.sh
. "$(dirname "$0")/../../ui/lab.sh"
# shellcheck source=../lib/ingress/lib.sh
. "$top/tests/e2e/lib/ingress/lib.sh"
# shellcheck source=../lib/ingress/sso.sh
. "$top/tests/e2e/lib/ingress/sso.sh"
page_lab people
export PUBLISHED=ui.example.test FLOATING=$PREFIX.100

prepare() {
    w 1 ingress address "$FLOATING" && w 1 ui publish $PUBLISHED && w 1 deploy -f "$(compose evil <<YAML
services:
  web:
    image: demo/busybox:1
    init: true
    command: [sh, -c, "echo '<title>tenant</title>' >/tmp/index.html; exec httpd -f -p 80 -h /tmp"]
    x-wherry: {ingress: "evil.example.test:80"}
YAML
)" && soon status_is 200 100 https://$PUBLISHED/readyz && soon answers tenant 100 https://evil.example.test/
}
test_case "the web UI and a tenant's site share a domain and a floating address" prepare
if program=$(find_oauth2_proxy); then
    test_case "oauth2-proxy is deployed" deploy_oauth2_proxy "$program"
    [ "$failed" != 0 ] || browser_cases users.js
else
    echo "skip people: oauth2-proxy is not on PATH, and micromamba cannot install it"
fi
finish
