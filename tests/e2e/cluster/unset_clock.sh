#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Machines without a battery boot in 1970. They sign nothing until their clocks are set, and catch up at once then.
. "$(dirname "$0")/../lib.sh"

faketime=$(find /usr/lib -name libfaketime.so.1 | head -1)
[ -n "$faketime" ] || { echo "FAIL unset: libfaketime is not installed: make deps-test"; exit 1; }
begin unset 0
in_1970=-$(($(date +%s) - 86400))
set_clock() { # set_clock OFFSET N...
    local n
    for n in "${@:2}"; do echo "$1" >"$LAB_RUN/time.new" && mv "$LAB_RUN/time.new" "$LAB_RUN/time.$n"; done
}
start() {
    printf '#!/bin/bash\nexec env LD_PRELOAD=%q FAKETIME_TIMESTAMP_FILE=%q FAKETIME_CACHE_DURATION=1 %s %q "$@"\n' \
        "$faketime" "$LAB_RUN/time.$1" "FAKETIME_DONT_FAKE_MONOTONIC=1 DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1" \
        "$WHERRY" >"$LAB_RUN/wherry.$1"
    chmod +x "$LAB_RUN/wherry.$1"
    WHERRY=$LAB_RUN/wherry.$1 daemon_start "$1"
}
blamed() { # blamed N REASON NAMES
    [ "$(w "$1" status --json | jq -r "[.[0].findings[] | select(.reason == \"$2\") | .about] | join(\" \")")" = "$3" ]
}
finds() { w 1 status --json | jq -e ".[0].findings | any(.reason == \"$1\")"; }
certificates() { cat "$LAB_DATA"/[123]/identity/node.crt | sha256sum; }
valid_in() { openssl x509 -noout -checkend $(($1 * 86400)) -in "$LAB_DATA/1/identity/node.crt"; }
site_valid_in() { w 1 ingress ls --json | jq -e ".[0].certificate_until_ms / 1000 > now + $1 * 86400"; }

set_clock "$in_1970" 1
set_clock +0 2 3
for n in 1 2 3; do host_net $n && start $n; done
test_case "init refuses a clock in 1970" says 'clock is not set .it shows 1970' w 1 init
set_clock +0 1
wait_for 10 "the clock" not finds clock_not_set
cluster_form 1 2 3 || exit 1
wait_for 30 "three voters" survives_a_loss

before=$(certificates)
for n in 1 2 3; do daemon_stop $n; done
set_clock "$in_1970" 1 2 3
for n in 1 2 3; do start $n; done
caught_up 1 2 3
test_case "status says that no clock is set" wait_for 20 "the findings" blamed 1 clock_not_set "n1 n2 n3"
test_case "ca rotate refuses a clock in 1970" says 'clock is not set' w 1 ca rotate
w 1 deploy --detach -f "$(compose site <<'YAML'
name: site
services:
  web:
    image: demo/busybox:1
    pull_policy: never
    deploy: {replicas: 0}
    x-wherry: {ingress: [{host: web.test, port: 80}]}
YAML
)" >/dev/null
set_clock +0 3
test_case "the first node with the right time blames the others" wait_for 20 "the findings" blamed 3 clock_skew "n1 n2"
test_case "the others agree" wait_for 20 "the findings" blamed 1 clock_skew "n1 n2"
test_case "no node replaced its certificate" [ "$(certificates)" = "$before" ]
set_clock +0 1 2
test_case "the site gets its certificate when the clock is set" wait_for 20 "a certificate" site_valid_in 80
test_case "the site CA was not created in 1970" openssl x509 -noout -checkend 86400 -in <(w 1 ingress ca)

set_clock +200d 1 2 3
test_case "an expired node certificate is renewed at once" wait_for 20 "a renewal" valid_in 280
test_case "an expired site certificate is renewed at once" wait_for 20 "a renewal" site_valid_in 280
set_clock +7400d 1 2 3
test_case "a second jump renews the node certificate again" wait_for 20 "a renewal" valid_in 7480
test_case "status reports the expired site CA" wait_for 20 "the finding" finds site_ca_expiring
w 1 ingress key --rotate >/dev/null
test_case "rotating the site key replaces the site CA" wait_for 20 "no finding" not finds site_ca_expiring

client_accepts() {
    w 1 ingress ca >"$LAB_RUN/ca.pem" &&
        in_host 1 curl -sS -m 10 --noproxy '*' --cacert "$LAB_RUN/ca.pem" --connect-to "::$PREFIX.1:" https://web.test/
}
test_case "a client refuses the certificate from the future" soon says 'not yet valid' client_accepts
set_clock +0 1 2 3
test_case "it is replaced when the clocks are put right, and the CA stays usable" soon client_accepts
test_case "status has no complaint about it" soon blamed 1 certificate_problem ""
finish
