#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# DNS-01 by a provider, and shared wildcards. The CA asks Knot, which takes dynamic updates.
# Cloudflare is a stand-in that writes to Knot; lego is the real program.
# shellcheck source=tests/e2e/lib/acme/lib.sh
. "$(dirname "$0")/../lib/acme/lib.sh"
if ! command -v knotd >/dev/null || ! command -v lego >/dev/null; then
    echo "skip provider: requires knot and lego; run 'make deps-dns'"
    exit 0
fi
begin provider 2
load nginx 1 2 && world_up || exit 1
secret=$(head -c 32 /dev/urandom | base64) token=token-$SRANDOM-$SRANDOM

zone() { # zone NAME RECORD...
    printf '%s\n' "@ 1 SOA ns.test. root.test. 1 1 1 1 1" "@ 1 NS ns.test." "${@:2}" >"$world/$1.zone"
}

# Knot takes the place of unbound, which becomes the resolver of a LAN with zones of its own.
name_servers() {
    zone test "ns 1 A $PREFIX.9" "www 1 A $PREFIX.1"
    zone shop.test '_acme-challenge 1 TXT "foreign"' '_acme-challenge.alias 1 CNAME proofs'
    zone wild.test '* 1 CNAME test.'
    zone cloud.test '_acme-challenge 1 TXT "foreign"'
    zone lego.test
    zone fixed.test
    echo "key acme { algorithm hmac-sha512; secret \"$secret\"; };" >"$world/key"
    cat >"$world/knot.conf" <<END
server:
  listen: $PREFIX.9@53
  rundir: $world
database:
  storage: $world
key:
  - id: acme
    algorithm: hmac-sha512
    secret: $secret
acl:
  - id: update
    key: acme
    action: update
  - id: query
    key: acme
    action: transfer
template:
  - id: default
    storage: $world
    acl: update
zone:
  - domain: test
  - domain: shop.test
  - domain: wild.test
  - domain: cloud.test
  - domain: lego.test
  - domain: fixed.test
    acl: query
END
    kill -KILL "$(cat "$world/unbound.pid")"
    wait_for 10 "the end of unbound" not kill -0 "$(cat "$world/unbound.pid")"
    sed -i "s/interface: .*/interface: $PREFIX.8/" "$world/unbound.conf"
    sed -i "s/$PREFIX.9/$PREFIX.8/" "$world/zone"
    ip -n "$LAB-9" addr add "$PREFIX.8/24" dev eth0
    world_run unbound unbound -d -c "$world/unbound.conf"
    world_run knotd knotd -c "$world/knot.conf"
    world_run cloudflare python3 "$top/tests/e2e/lib/acme/cloudflare.py" "$PREFIX.9" "$world" "$token"
    wait_for 30 "Knot" resolves fixed.test SOA &&
        wait_for 30 "the stand-in" in_host 9 curl -sS --cacert "$world/ca.crt" "https://$PREFIX.9:8443/"
}
name_servers || exit 1

tsig() { # tsig SECRET: as an editor on Windows saves it
    printf '\xef\xbb\xbf# the key\r\nRFC2136_NAMESERVER=%s\r\nRFC2136_TSIG_KEY=acme\r\n' "$PREFIX.9:53"
    printf 'RFC2136_TSIG_ALGORITHM=hmac-sha512.\r\nexport RFC2136_TSIG_SECRET="%s"\r\n' "$1"
}
provider() { w 2 ingress set --dns-provider "$1" --dns-credentials - "${@:2}"; }
only_foreign() { [ "$(in_host 9 dig +short "@$PREFIX.9" "_acme-challenge.$1" TXT)" = '"foreign"' ]; }
drop() { local stack && for stack; do w 1 rm "$stack" || return 1; done; }

# --- RFC 2136 -------------------------------------------------------------------------------------

own_first() { use_pebble --dns-check on && site 1 old old.shop.test:80 && tsig "$secret" | provider rfc2136 && served old.shop.test 1 2; }
test_case "a name without a public address gets its certificate by RFC 2136" own_first

wrong_key() {
    tsig d3Jvbmc= | provider rfc2136 --wildcard '*.shop.test' && site 1 apex shop.test:80 &&
        complains '\*.shop.test .*does not accept the TSIG key' && complains ' shop.test .*TSIG key' && visit old.shop.test 1
}
test_case "a wrong key is reported, and a site keeps its certificate until the wildcard's is issued" wrong_key

has_wildcard() { shown "$1" 1 | openssl x509 -noout -ext subjectAltName | grep -F "*.${1#*.}"; }
both() {
    tsig "$secret" | provider rfc2136 && served shop.test 1 2 && wait_for 60 "the wildcard" gently has_wildcard old.shop.test &&
        only_foreign shop.test
}
test_case "a name and its wildcard are ordered at once, and other TXT values stay" both

previews() {
    w 1 ingress set --dns-resolver "$PREFIX.8" --wildcard '*.shop.test,*.Preview.shop.test.' &&
        site 1 one one.preview.shop.test:80 && served one.preview.shop.test 1 &&
        site 2 two two.preview.shop.test:80 && served two.preview.shop.test 1 2 &&
        [ "$(serial one.preview.shop.test 1)" = "$(serial two.preview.shop.test 2)" ] &&
        [ "$(orders one.preview.shop.test)$(orders two.preview.shop.test)" = 00 ] &&
        w 1 ingress ls | grep "two.preview.* until 20" && exits 1 grep "asking the CA anyway" "$LAB_RUN"/[12].log &&
        says "shares a wildcard certificate" w 1 ingress renew one.preview.shop.test &&
        renewed one.preview.shop.test w 1 ingress renew '*.preview.shop.test'
}
test_case "stacks share one wildcard, which is ordered although the LAN has its own view of DNS" previews
test_case "a site cannot replace the shared certificate" says "cannot have both" site 1 own '{host: "*.shop.test", port: 80, certificate: cluster}'

unshared() {
    tsig d3Jvbmc= | provider rfc2136 --wildcard none --dns-resolver "$PREFIX.9" && complains 'one.preview.* .*TSIG key' &&
        visit one.preview.shop.test 1 && drop one two old apex && tsig "$secret" | provider rfc2136
}
test_case "without the setting, the wildcard is served until a site has its own certificate" unshared

below_wildcard() { site 1 wild '"*.app.wild.test:80"' && served x.app.wild.test 1; }
test_case "a wildcard CNAME in the zone does not mislead" below_wildcard
delegated() { site 1 alias '"*.alias.shop.test:80"' && served x.alias.shop.test 1; }
test_case "a CNAME for the challenge is followed" delegated
read_only() { site 1 fixed '"*.fixed.test:80"' && complains "fixed.test .*(allow the key to update|does not accept the TSIG key)" && drop fixed; }
test_case "a zone that takes no updates is reported" read_only
unreachable() {
    tsig "$secret" | sed 's/:53/:54/' | provider rfc2136 && site 1 far far.shop.test:80 &&
        complains "far.shop.test .*not responding" && drop far
}
test_case "a name server that is down is reported" unreachable

# --- Cloudflare -----------------------------------------------------------------------------------

cloudflare() { printf '%s\n' "CF_DNS_API_TOKEN=$1" "CLOUDFLARE_BASE_URL=https://$PREFIX.9:8443/client/v4${2:-}" | provider cloudflare; }
by_cloudflare() {
    cloudflare revoked && site 1 cloud '[cloud.test:80, "*.cloud.test:80", "*.a.b.cloud.test:80"]' &&
        complains "cloudflare: status 403: Invalid access token" && cloudflare "$token" / &&
        served cloud.test 1 && served x.cloud.test 1 && served x.a.b.cloud.test 1 && only_foreign cloud.test
}
test_case "Cloudflare's API: a wrong token, then a name and its wildcards" by_cloudflare
other_account() { site 1 far far.shop.test:80 && complains "cannot access any active DNS zone" && drop far; }
test_case "a zone that the token does not have is reported" other_account
rotated() { w 1 key rotate && w 1 ingress set --email ops@example.org && renewed cloud.test w 1 ingress renew cloud.test; }
test_case "the credentials survive a new cluster key and other settings" rotated

# --- lego -----------------------------------------------------------------------------------------

by_lego() {
    echo UNRELATED=1 | provider lego:nowhere && site 1 lego '[lego.test:80, "*.lego.test:80"]' &&
        complains "lego has no DNS provider 'nowhere'" && tsig d3Jvbmc= | provider lego:rfc2136 &&
        complains "lego exited with status 1" && tsig "$secret" | provider lego:rfc2136 &&
        wait_for 200 "the name" gently visit lego.test 1 && wait_for 200 "its wildcard" gently visit x.lego.test 1 &&
        served lego.test 2 && [ ! -e "$LAB_RUN/1/lego" ]
}
test_case "lego: an unknown provider, a wrong key, then a name and its wildcard" by_lego
no_profiles() {
    w 1 ingress set --acme-profile short && site 1 short '"*.short.lego.test:80"' &&
        complains "profile requires lego 4.22" && drop short
}
if [[ $(lego --version) = *' dev '* ]]; then test_case "Debian's lego is named as too old for a profile" no_profiles; fi

hidden() {
    w 1 backup "$world/backup" && { w 1 ingress set && w 1 ingress ca --json && w 1 events; } >"$world/shown" &&
        grep "dns-provider *lego:rfc2136" "$world/shown" &&
        exits 1 grep -aF -e "$secret" -e "$token" "$world/backup" "$world/shown" "$LAB_RUN"/[12].log
}
test_case "credentials are in no output, log or backup" hidden
finish
