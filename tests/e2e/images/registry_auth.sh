#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Registries over TLS that want credentials: passwords and tokens, mirrors, a proxy, Docker Hub's
# names; and where credentials must not go.
# usage: tests/e2e/images/registry_auth.sh [IMAGEDRIVER [PROGRAM-DIR [IMAGES-DIR]]]
here=$(realpath "$0")
. "$(dirname "$0")/../lib/registries/common.sh"

make_certificates
registry 127.0.0.1:5000
mapfile -t tls < <(tls_lines)
mapfile -t htpasswd < <(htpasswd_lines)
mapfile -t tokens < <(token_lines)
registry registry.test:5443 "${tls[@]}" "${htpasswd[@]}"
registry tokens.test:5444 "${tls[@]}" "${tokens[@]}"
registry registry-1.docker.io:443 "${tls[@]}"
token_server 5445
stub 5446 "$images/busybox.tar" tls
stub 5450 "$images/busybox.tar"
python3 "$servers_dir/connect_proxy.py" 5447 "$dir/proxy.log" 2>/dev/null &
servers+=($!)
until_up 5000 5443 5444 443 5445 5446 5450 5447
for name in team/app public/app; do
    skopeo copy -q --dest-tls-verify=false "oci-archive:$images/busybox.tar" \
        "docker://127.0.0.1:5000/$name:1" || fail "push with skopeo"
done
digest=$(digest_of "$images/busybox.tar")
ca=$(cat "$dir/ca.pem")
tls=registry.test:5443 tokens=tokens.test:5444 stub=stub.test:5446 plain=127.0.0.1:5450

# --- TLS and passwords ---
refuses "an unknown CA is not trusted" "has an untrusted certificate" login $tls
access $tls ca "$ca"
refuses "a registry that wants credentials says so" "wherry image registry login" login $tls
credentials $tls u wrong
refuses "a wrong password is refused" "did not accept the credentials" login $tls
refuses "by a pull as well" "did not accept the credentials" pull $tls/team/app:1
credentials $tls u pass
succeeds "the right one opens" login $tls
is "what a tag stands for" "$(drive resolve $tls/team/app:1)" "$digest"
refuses "a tag that is not there" "has no image team/app:none" resolve $tls/team/app:none
succeeds "and the image comes" pull $tls/team/app:1
is "with the same bits" "$(drive ls)" "$tls/team/app:1 $digest"
refuses "on loopback it is plain HTTP" "HTTP request to an HTTPS server" login localhost:5443
access localhost:5443 ca "$ca"
refuses "unless there is a CA; another name's certificate is not taken" "has an untrusted certificate" \
    login localhost:5443

# --- tokens ---
access $tokens ca "$ca"
refuses "without credentials a token does not open" "did not allow access" pull $tokens/team/app:1
succeeds "but what is public comes" pull $tokens/public/app:1
credentials $tokens u wrong
refuses "a token service's words are heard" "incorrect username or password" login $tokens
credentials $tokens u pass
succeeds "the right password opens" login $tokens
is "a pull needs one token" "$(: >"$dir/tokens.log"; drive pull $tokens/team/app:1; cat "$dir/tokens.log")" \
    "GET u repository:team/app:pull"
credentials $tokens "<token>" refresh-u
is "an identity token is shown by POST" \
    "$(: >"$dir/tokens.log"; drive resolve $tokens/team/app:1 >/dev/null; cat "$dir/tokens.log")" \
    "POST u repository:team/app:pull"
credentials $tokens "<token>" gone
refuses "and one that ended is refused" "no such token" login $tokens
credentials $tokens
forget
succeeds "a token that ends is renewed in the middle of a pull" pull $plain/fewuses/app:1
is "more than once" "$(($(grep -c "GET /token" "$dir/5450.log") > 1))" 1
: >"$dir/5450.log"
refuses "tokens that never do end it" "did not allow access" pull $plain/neverenough/app:1
is "after one renewal" "$(grep -c "GET /token" "$dir/5450.log")" 1

# --- where credentials do not go ---
password=geheim$SRANDOM # no process of another test has it
credentials $plain u "$password"
forget
: >"$dir/5450.log"
succeeds "a redirect to another host is followed" pull $plain/away/app:1
is "with credentials to the registry" "$(grep -c '/v2/away/.* auth' "$dir/5450.log")" \
    "$(grep -c '/v2/away/' "$dir/5450.log" | awk '{print $1 - 1}')"
is "and none to the other host" "$(grep -c '/v2/good/.* -' "$dir/5450.log") \
$(grep -c '/v2/good/.* auth' "$dir/5450.log")" "$(grep -c '/v2/good/' "$dir/5450.log") 0"
forget
refuses "another registry may want a login of its own" "wherry image registry login localhost:5450" \
    pull $plain/toprivate/app:1
credentials localhost:5450 u pass
succeeds "which it gets" pull $plain/toprivate/app:1
is "and never the first one's" "$(grep -c foreign "$dir/5450.log")" 0
credentials localhost:5450 u other
refuses "a wrong one is refused by name" "localhost:5450, where registry 127.0.0.1:5450 redirects" \
    pull $plain/toprivate/app:1
credentials localhost:5450
forget
access $stub ca "$ca"
credentials $stub u "$password"
refuses "no redirect from TLS to plain HTTP" "from HTTPS to plain HTTP" pull $stub/away/app:1
refuses "no credentials to a token service without TLS" "token service without TLS" \
    pull $stub/plaintoken/app:1
refuses "a registry that repeats credentials" "did not allow access" pull $plain/echo/app:1
is "does not have them in an error" "$(drive pull $plain/echo/app:1 | grep -c "$(printf u:%s "$password" | base64)")" 0
(STALL_S=2 drive pull $plain/stall/app:1 >"$dir/stalled" 2>&1) &
for _ in $(seq 50); do
    grep -q 'GET /v2/stall/app/blobs' "$dir/5450.log" && break
    sleep 0.1
done
is "they are in no argument and no environment" \
    "$(cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null | tr '\0' '\n' | grep -c "^$password\|[:=]$password")" 0
wait $!
credentials $plain

: >"$dir/5450.log"
refuses "a registry may name a date to be asked again" "status 429" pull $plain/laterdate/app:1
is "it is not asked before" "$(grep -c laterdate "$dir/5450.log")" 1
refuses "a task's retries repeat the registry's refusal" "status 429" retry $plain/later/app:1
is "they wait as long as it has asked" "$(grep -c /later/ "$dir/5450.log")" 1
refuses "a token service can be busy too" "the token service of" retry $plain/latertoken/app:1
is "it gets the same pause" "$(grep -c /busytoken "$dir/5450.log")" 1
refuses "a missing image is retried" "has no image" retry $plain/missing/app:1
is "each time" "$(grep -c /missing/ "$dir/5450.log")" 3
forget
drive prune all >/dev/null
refuses "the reason is not behind a digest" "pull $plain/laterblobs/app: registry" pull "$plain/laterblobs/app@$digest"
refuses "a pull by hand asks again" "status 503" pull "$plain/laterblobs/app@$digest"
is "but not for the manifest" "$(grep -c laterblobs/app/manifests "$dir/5450.log")" 1
succeeds "the kept manifest completes a pull" pull "$plain/good/app@$digest"

# --- mirrors ---
forget
access docker.io ca "$ca"
access docker.io mirrors "http://127.0.0.1:1
http://127.0.0.1:5450/tamper
http://127.0.0.1:5000/"
succeeds "Docker Hub's images come from its mirrors" pull team/app:1
is "the bits are the same" "$(drive ls)" "docker.io/team/app:1 $digest"
is "a mirror's wrong blobs are not taken" "$(grep -c '/tamper/v2/team/app/blobs' "$dir/5450.log" | sed 's/[1-9].*/some/')" some
is "Docker Hub itself was not asked" "$(grep -c 'GET /v2/team' "$dir/443.log")" 0
forget
access docker.io mirrors "http://127.0.0.1:1
http://127.0.0.1:5450/busy"
succeeds "without a mirror that works, from the registry" pull team/app:1
refuses "a mirror's failure shows when all fail" "(mirror 127.0.0.1:1: Connection refused)" pull team/none:1
forget
skopeo copy -q --dest-tls-verify=false "oci-archive:$images/busybox.tar" \
    "docker://127.0.0.1:5000/hub/cache/team/app:1" || fail "push with skopeo"
for url in http://127.0.0.1:5000/hub/cache/ http://127.0.0.1:5000/v2/hub/cache; do
    access docker.io mirrors $url
    : >"$dir/443.log"
    succeeds "a mirror may be a part of a registry: $url" pull team/app:1
    is "and has all of it" "$(grep -c 'GET /v2/team' "$dir/443.log")" 0
    forget
done
access docker.io mirrors "ftp://127.0.0.1/"
refuses "a mirror is a URL" "expected a base URL" pull team/app:1
access docker.io mirrors

# --- a proxy ---
HTTPS_PROXY=http://127.0.0.1:5447 succeeds "a proxy of the environment is used" pull $tls/team/app:1
is "for the registry" "$(sort -u "$dir/proxy.log")" "CONNECT $tls"
forget
HTTPS_PROXY=http://127.0.0.1:1 refuses "a proxy that is down is suspected" "the node has a proxy" pull $tls/team/app:1
HTTPS_PROXY='http://me:p@ss.invalid#word@127.0.0.1:5447' refuses "its password is not quoted" "must be percent-encoded" pull $tls/team/app:1
: >"$dir/proxy.log"
HTTPS_PROXY=http://127.0.0.1:5447 NO_PROXY=.test succeeds "unless it is excepted" pull $tls/team/app:1
is "then it is not asked" "$(cat "$dir/proxy.log")" ""
finish
