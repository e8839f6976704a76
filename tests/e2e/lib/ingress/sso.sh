# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Services for tests of single sign-on. They run this machine's programs in demo/busybox:1.

: "${top:?}"
libraries=$(for folder in /usr /lib /lib64; do [ ! -e $folder ] || echo -n "$folder:$folder:ro, "; done)

# The keys of a service that runs sso.py.
python="image: demo/busybox:1
    init: true
    command: /usr/bin/python3 -S /app.py
    volumes: [$libraries \"$top/tests/e2e/lib/ingress/sso.py:/app.py:ro\"]"

find_oauth2_proxy() {
    local own=$top/build/oauth2-proxy
    type -p oauth2-proxy || type -p "$own/bin/oauth2-proxy" ||
        { command -v micromamba >/dev/null && micromamba create -q -y -p "$own" -c conda-forge oauth2-proxy >&2 && echo "$own/bin/oauth2-proxy"; }
}

# The stack "sso": oauth2-proxy, and a provider at https://login.test that signs everybody in as ann@example.org.
deploy_oauth2_proxy() { # deploy_oauth2_proxy PROGRAM
    w 1 deploy -f "$(compose sso <<YAML
services:
  provider:
    $python
    x-wherry: {probe: {tcp: {port: 80}}, ingress: "login.test:80"}
  proxy:
    image: demo/busybox:1
    volumes: [$libraries "$1:/oauth2-proxy:ro"]
    command: >-
      /oauth2-proxy --http-address=0.0.0.0:4180 --reverse-proxy --upstream=static://202 --set-xauthrequest
      --skip-provider-button --email-domain=* --cookie-secret=0123456789abcdef0123456789abcdef --cookie-name=__Host-sso
      --provider=keycloak --client-id=id --client-secret=secret --login-url=https://login.test/authorize
      --redeem-url=http://provider/token --profile-url=http://provider/user --validate-url=http://provider/user
    x-wherry: {probe: {http: {port: 4180, path: /ping}}}
YAML
)"
}
