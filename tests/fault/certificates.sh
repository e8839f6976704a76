#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Certificates of sites: from a real CA that also misbehaves, from a secret, from the site CA.
# LONG adds the rarer cases.
. "$(dirname "$0")/../e2e/lib/acme/lib.sh"
begin certificates 3
load nginx 1 && world_up || exit 1

check() { # ingress check, as a visitor
    SSL_CERT_FILE=$world/roots WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock in_host 9 unshare -m sh -c \
        'mount --bind "$0" /etc/resolv.conf && exec "$@"' "$world/resolv.conf" "$WHERRY" ingress check "$@"
}

site_ca() {
    site 1 lan '{host: nas.test, port: 80, certificate: cluster}' && wait_for 10 "the CA" w 2 ingress ca &&
        w 2 ingress ca >"$world/site.crt" && roots=$world/site.crt served nas.test 1 2 3 || return 1
    shown nas.test 1 >"$world/nas.crt"
    in_host 9 openssl s_client -showcerts -connect "$PREFIX.1:7401" </dev/null >"$world/members.crt" 2>/dev/null
    openssl verify -CAfile "$world/members.crt" "$world/members.crt" &&
        says "unable to get local issuer" openssl verify -CAfile "$world/members.crt" "$world/nas.crt"
}
test_case "the site CA signs private names, and is not the members' CA" site_ca

dns_first() {
    use_pebble --email ops@shop.test && site 2 shop shop.test:80 1 | grep "certificate: missing: no DNS record" &&
        complains "broken shop.test .*no DNS record for shop.test: add an A record" &&
        roots=$world/site.crt served shop.test 1 && says "FAIL +dns" check shop.test &&
        dns shop.test A "$PREFIX.9" && says "port 80 .*connection refused" check shop.test &&
        says "port 443 .*another server" check shop.test &&
        w 1 ingress renew shop.test && complains "$PREFIX.9, which is not the address of a running node" && [ "$(orders)" = 0 ]
}
test_case "nothing is ordered while DNS is wrong, and the status says what is missing" dns_first

no_findings() { [ -z "$(findings)" ]; }
one_line() {
    dns shop.test A "$PREFIX".{1,2,3} && served shop.test 1 2 3 && wait_for 10 "the page" visit shop.test 3 / &&
        [ "$(issued)" = 1 ] && wait_for 10 "no findings" no_findings && wait_for 10 "a good check" check https://Shop.test/ &&
        check --json shop.test | jq -e 'length == 9 and all(.ok)'
}
test_case "one line gives https on every member, with one certificate" one_line

redeploys() {
    local i before
    before="$(serial shop.test 1) $(orders)"
    w 1 rm shop || return 1
    for i in $(seq 10); do site 1 shop "{host: shop.test, port: 80, timeout: ${i}m}" $((i / 10)) || return 1; done
    w 2 key rotate && served shop.test 1 && [ "$(serial shop.test 1) $(orders)" = "$before" ]
}
test_case "a removal, ten deploys and a new cluster key order nothing" redeploys

under_load() {
    local serial
    serial=$(serial shop.test 1 | cut -d= -f2 | sed 's/^[89A-F]/00&/') # as in DER
    wait_for 10 "the page" visit shop.test 1 / && load_begin shop.test 1 &&
        renewed shop.test w 1 ingress renew shop.test && [ "$(load_end 1)" = 0 ] &&
        tail -1 "$world/orders" | grep "\.$(basenc -d --base16 <<<"$serial" | basenc --base64url | tr -d =)$"
}
test_case "a renewal under load fails no request, and names what it replaces" under_load

misbehaves() { # misbehaves FAULT WORDS
    local before
    before=$(serial shop.test 1)
    fault "$1" && w 1 ingress renew shop.test && complains "warning shop.test .*$2" &&
        served shop.test 1 2 3 && [ "$(serial shop.test 1)" = "$before" ]
}
test_case "a CA that lies leaves the old certificate" misbehaves lie "key does not match.*next retry at"
long_case "... and so does a rate limit" misbehaves limit "rateLimited.: too many.*next retry at"
long_refusal() {
    misbehaves paused "This account is paused.*full text in the leader's log" &&
        grep -E 'https://ca.test/unpause\?jwt=x{400}end' "$LAB_RUN"/[123].log
}
long_case "... and a long refusal, whose link is in the log" long_refusal
test_case "... and a CA that is down" misbehaves down "HTTP status 503"
test_case "... until it is back" renewed shop.test fault

lags() {
    local before
    before=$(issued)
    fault lag && renewed shop.test w 1 ingress renew shop.test && [ "$(issued)" = $((before + 1)) ]
}
long_case "a CA whose replicas lag issues only one certificate" lags

stuck() {
    fault stuck && dns stuck.test A "$PREFIX.1" && site 1 stuck stuck.test:80 &&
        complains "stuck.test .*still pending.*next retry at" && fault && w 1 ingress renew stuck.test &&
        served stuck.test 1 && [ "$(orders stuck.test)" -ge 2 ] && w 1 rm stuck
}
long_case "an order that stays pending is shown, and a renewal replaces it" stuck
fault

refused() {
    dns blocked.test A "$PREFIX.2" && site 1 blocked blocked.test:80 &&
        complains "broken blocked.test .*rejectedIdentifier.*next retry at" &&
        w 1 ingress ls | grep rejectedIdentifier && w 1 rm blocked && wait_for 10 "no findings" no_findings
}
test_case "a refusal is shown in the CA's words" refused

by_zone() {
    says "wildcard certificate requires DNS-01" site 1 zone '"*.zone.test:80"' &&
        w 1 ingress set --dns-zone ACME.test. && site 1 zone '"*.zone.test:80"' &&
        complains "_acme-challenge.zone.test. CNAME zone.test.acme.test." &&
        dns acme.test NS shop.test. && dns _acme-challenge.zone.test CNAME zone.test.acme.test. &&
        served any.zone.test 1 2 3 && in_host 9 dig "@$PREFIX.1" web.shop | grep REFUSED
}
test_case "a wildcard, by a CNAME into the members' zone" by_zone

write_hook() {
    cat >"$world/hook" <<END
#!/bin/sh
echo "\$1 \$2" >>$world/hooked
# The record shows later, as with real providers.
[ \$1 = cleanup ] || { sleep 1; echo "\$2 0 TXT \$3" >>$world/zone; kill -HUP $(cat "$world/unbound.pid"); } &
END
}

by_hook() {
    printf '#!/bin/sh\r\nexit 7\r\n' >"$world/hook"
    w 2 ingress set --dns-hook "$world/hook" && site 1 hook '"*.hook.test:80"' &&
        complains "hook exited with status 7" || return 1
    write_hook
    w 2 ingress set --dns-hook "$world/hook" && rm "$world/hook" && served any.hook.test 1 2 3 &&
        tail -1 "$world/hooked" | grep -x "cleanup _acme-challenge.hook.test." && w 1 ingress set --dns-hook ''
}
test_case "a wildcard, by a hook" by_hook

closed_port() {
    local n public=203.0.113.9
    ip -n "$LAB-9" addr add "$public/32" dev eth0 || return 1
    for n in 1 2 3; do ip -n "$LAB-$n" route add "$public" via "$PREFIX.9" || return 1; done
    write_hook && w 1 ingress set --dns-hook "$world/hook" && dns closed.test A "$public" &&
        site 1 closed closed.test:80 && served closed.test 1 && grep -x "present _acme-challenge.closed.test." "$world/hooked" &&
        w 1 rm closed
}
long_case "a hook serves a public name whose port 80 is closed" closed_port

closed_to_the_ca() {
    echo 'wait; sleep 1' >>"$world/hook" # without checks, the hook itself must wait for its record
    w 1 ingress set --dns-check off --dns-hook "$world/hook" && dns walled.test A 203.0.113.9 && site 1 walled walled.test:80 &&
        complains "walled.test .*CA error" && wait_for 150 "the second order" gently visit walled.test 1 &&
        w 1 rm walled
}
long_case "a hook takes over after HTTP-01 failed at the CA" closed_to_the_ca
[ -z "${LONG:-}" ] || w 1 ingress set --dns-check on --dns-hook '' >/dev/null

behind_redirect() {
    cat >"$world/balancer.cfg" <<END
defaults
    timeout connect 5s
    timeout client 5s
    timeout server 5s
frontend plain
    mode http
    bind $PREFIX.8:80
    http-request redirect prefix https://balanced.test
listen passed_on
    bind $PREFIX.8:443
    server node $PREFIX.1:443
END
    ip -n "$LAB-9" addr add "$PREFIX.8/24" dev eth0 && world_run balancer haproxy -db -f "$world/balancer.cfg" &&
        dns balanced.test A "$PREFIX.8" && site 1 balanced balanced.test:80 && served balanced.test 8 && w 1 rm balanced
}
test_case "a site gets its first certificate behind a load balancer that redirects to https" behind_redirect

own() { site 1 own '{host: own.test, port: 80, certificate: tls}' 0 "secrets: {tls: {file: $world/own.pem}}"; }

own_certificate() {
    self_signed one DNS:own.test 5 && self_signed two DNS:own.test && cat "$world"/one.{crt,key} >"$world/own.pem" &&
        own && roots=$world/one.crt served own.test 1 2 3 && complains "warning own.test .*valid until" &&
        cat "$world"/{two.crt,one.key} >"$world/own.pem" && says "own.test: secret .*key does not match" own &&
        cat "$world"/two.{key,crt} >"$world/own.pem" && own && roots=$world/two.crt served own.test 1 2 3
}
test_case "an own certificate is checked at the deploy, and its end is announced" own_certificate

broken_secret() {
    w 1 secret create byhand "$world/own.pem" &&
        site 1 own '{host: own.test, port: 80, certificate: byhand}' 0 "secrets: {byhand: {external: true}}" &&
        w 1 secret update byhand "$world/two.crt" && complains "warning own.test .*no private key" &&
        roots=$world/two.crt served own.test 1 2 3
}
test_case "a secret that breaks later leaves the old certificate" broken_secret

host_up 4
restored() {
    local before
    before=$(orders)
    w 1 rm shop && site 1 shop shop.test:80 && # no task: these machines have no image
        w 1 ingress key >"$world/key" && w 1 key rotate && w 1 backup "$world/backup" &&
        exits 1 grep -aq "PRIVATE KEY" "$world/backup" && tr 0-9 1-90 <"$world/key" >"$world/wrong" &&
        says "does not match the backup" w 4 restore --site-key "$world/wrong" "$world/backup" &&
        w 4 restore --site-key "$world/key" "$world/backup" | grep "site certificates kept" &&
        served shop.test 4 && served any.zone.test 4 && roots=$world/two.crt served own.test 4 &&
        [ "$(serial shop.test 4)" = "$(serial shop.test 1)" ] && [ "$(orders)" = "$before" ]
}
test_case "a backup that is restored with the site key orders nothing" restored
host_down 4

[ -z "${LONG:-}" ] || host_up 5
restored_without() {
    dns shop.test A "$PREFIX.5" && w 5 restore "$world/backup" | grep "to be reissued" && served shop.test 5
}
long_case "... and without it, certificates are ordered again" restored_without
host_down 5
dns shop.test A "$PREFIX".{1,2,3}
for stack in zone hook own; do w 1 rm $stack >/dev/null; done

pebble_start 1200 true
forgotten() {
    w 1 ingress renew shop.test && complains "requires an external account" &&
        renewed shop.test w 1 ingress set --eab shop <<<"$eab_key" && roots=$world/root served shop.test 1 &&
        lacks "$eab_key" w 1 ingress ca --json
}
test_case "a CA that forgot the account gets a new one, bound to an external account" forgotten

rotated() {
    renewed shop.test w 1 ingress key --rotate && w 1 ingress key >"$world/new.key" && exits 1 cmp "$world"/{,new.}key &&
        w 1 ingress ca >"$world/new.crt" && exits 1 cmp "$world"/{site,new}.crt && roots=$world/new.crt served nas.test 1 2 3
}
long_case "a new site key replaces every certificate" rotated

has_orders() { [ "$(orders "$1")" -ge "$2" ]; }

by_ari() {
    dns early.test A "$PREFIX.1" && touch "$world/revoked" && site 1 early early.test:80 &&
        wait_for 30 "the renewal" has_orders early.test 2 && served early.test 1
}
test_case "a certificate is renewed early when the CA asks for that (ARI)" by_ari

locked_leader() {
    local n key
    key=$(w 1 lock on | grep -o 'WHRU-[0-9a-fA-F-]*') || return 1
    for n in 1 2 3; do daemon_stop $n && daemon_start $n && wait_for 30 "all members" members_up $n 3 || return 1; done
    n=$(($(leader 1) % 3 + 1))
    w $n unlock <<<"$key" && dns late.test A "$PREFIX.$n" && site $n late late.test:80 && served late.test $n
}
long_case "a locked leader hands on to a member that can get certificates" locked_leader
finish
