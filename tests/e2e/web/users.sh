#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web UI under a host name, and its users: invitations, logins, single sign-on and limits. users_long.sh adds a browser.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/ingress/lib.sh
. "$top/tests/e2e/lib/ingress/lib.sh"
# shellcheck source=tests/e2e/lib/ingress/sso.sh
. "$top/tests/e2e/lib/ingress/sso.sh"
begin users 2
load busybox 1 2
UI=https://ui.example.test

# If HAProxy 2.6 refuses a request of HTTP/2 before its body has come, it cancels the stream, and curl drops the response.
export CURL_HOME=$LAB_RUN
echo http1.1 >"$CURL_HOME/.curlrc"

call() { ask "$1" "$UI/v1/$3" -d '{}' -H "Authorization: Bearer $2" "${@:4}"; } # call N TOKEN METHOD [CURL-OPTION...]
invite() { w 1 user invite -q "$@" | sed 's|.*/#/invite/||'; }
log_in() { call "$1" "$2" page.login "${@:3}" | jq -er .token; } # log_in N INVITATION [CURL-OPTION...]
as() { "$WHERRY" -H "$PREFIX.1" --token "$1" "${@:2}"; }
site() { # site STACK HOST [KEYS]
    compose "$1" <<YAML
services:
  web: {image: demo/busybox:1, init: true, command: httpd -f -p 80, x-wherry: {ingress: {host: "$2", port: 80${3:-}}}}
YAML
}

# --- publishing -----------------------------------------------------------------------------------

test_case "nothing is served until it is published" exits 7 ask 1 $UI/
test_case "unpublishing it says so, and records nothing" eval "shows 'not published' w 1 ui unpublish && lacks unpublished w 1 cluster events"
test_case "an invitation would lead nowhere" says "wherry ui publish" w 1 user invite --role viewer ann
test_case "a wildcard is refused" says "not a wildcard" w 1 ui publish '*.example.test'
test_case "so is an invalid name" says "host" w 1 ui publish "a b'c.test"
test_case "one command publishes it" prints "published at $UI/" w 2 ui publish UI.example.test.
verified() { w 1 ingress ca >"$LAB_RUN/ca.pem" && curl -sS -m 60 --noproxy '*' --cacert "$LAB_RUN/ca.pem" --connect-to "::$PREFIX.$1:" "$UI/readyz"; }
for n in 1 2; do
    test_case "node $n serves it with a certificate of the ingress" soon outputs ok verified $n
done
test_case "plain HTTP is redirected" answers "^location: $UI/" 1 http://ui.example.test/
test_case "the list of sites has it" prints "$UI" w 1 ingress ls
test_case "a call without a token is not taken for a local one" status_is 401 1 $UI/v1/cluster.status -d '{}'
for path in metrics v2/; do
    test_case "/$path is not published" status_is 404 1 $UI/$path
done
test_case "webhooks are" answers "invalid signature" 1 $UI/hooks/git/blog -d '{}'
test_case "no stack takes its name" says "address of the web UI" w 1 deploy -f "$(site thief ui.example.test)"

# --- invitations and logins -----------------------------------------------------------------------

test_case "a new user needs a role" says "add --role" w 1 user invite ann
invite --role deployer --stack blog ann >/dev/null
test_case "a new invitation says that it replaces the earlier one" shows "replaces the earlier" w 1 user invite ann
invitation=$(invite ann 2>/dev/null)
test_case "checking one does not use it up" outputs '""' eval "ask 1 $UI/v1/page.login -d '{\"dry_run\": true}' -H 'Authorization: Bearer $invitation' | jq .token"
test_case "an invitation is no token" shows "this is an invitation" call 1 "$invitation" cluster.status
login=$(log_in 2 "$invitation")
test_case "it works only once" shows "already used" call 1 "$invitation" page.login
test_case "a login does not make another" shows "already used" call 1 "$login" page.login
for n in 1 2; do
    test_case "the login has the user's rights at node $n" outputs '["ann","deployer",["blog"]]' \
        eval "call $n $login cluster.session | jq -c '[.name, .role, .stacks]'"
done
test_case "the user deploys" as "$login" deploy -f "$(site blog blog.example.test)"
test_case "the change names the user" prints "user ann" w 1 history blog
test_case "the user neither sees the web UI's site" lacks "ui.example" as "$login" ingress ls
test_case "nor covers it with a wildcard" says "overlaps" as "$login" deploy -f "$(site blog '*.example.test')"
test_case "the web UI does not take a stack's name" says "in use by stack blog" w 1 ui publish blog.example.test
test_case "a user can have a quota" w 1 cluster quota set --token ann memory=1g
test_case "which names it as a user" prints "user ann" w 1 cluster quota ls
test_case "refusals do not speak of a token" has_but_lacks "the user has the deployer role" token call 1 "$login" user.list
test_case "another site's page cannot call" shows cross-site call 1 "$login" cluster.session -H 'Sec-Fetch-Site: same-site'
test_case "nor log a visitor in with a link of its own" shows "only at its own address" \
    ask 1 $UI/page/login -d '{}' -H "Authorization: Bearer $(as "$login" ui -q | sed 's|.*/||')"
test_case "users are not among the tokens" lacks ann w 1 token ls
test_case "rights are not changed by inviting again" says "already exists" w 1 user invite --role admin ann

second=$(log_in 1 "$(invite ann)")
test_case "a second browser leaves the first logged in" prints '"ann"' call 2 "$login" cluster.session
test_case "both are listed, with the client's own address" outputs "$PREFIX.254 $PREFIX.254" \
    eval "w 1 user ls --json ann | jq -r '[.[0].logins[].client] | join(\" \")'"
revoked_while_waiting() {
    call 2 "$second" 'cluster.wait?after=1000000&wait_ms=50000' >"$LAB_RUN/waited" &
    sleep 1
    w 1 user logout ann "$(w 1 user ls --json ann | jq '.[0].logins[1].id')" && wait $! && grep revoked "$LAB_RUN/waited"
}
test_case "revoking one ends its calls" revoked_while_waiting
test_case "and leaves the other" prints '"ann"' call 2 "$login" cluster.session
test_case "a login outlasts a restart of the daemon" eval "daemon_stop 1 && daemon_start 1 && soon prints '\"ann\"' call 1 $login cluster.session"
test_case "and an ingress that logs to syslog" eval "w 1 ingress set --access-log syslog && soon grep -q unix@jail/ui $LAB_RUN/1/ingress/haproxy.cfg &&
    soon prints '\"ann\"' call 1 $login cluster.session"

# --- changing and removing a user -----------------------------------------------------------------

changed_while_waiting() {
    call 2 "$login" 'cluster.wait?after=1000000&wait_ms=50000' >"$LAB_RUN/waited" &
    sleep 1
    w 1 user set --stack blog --stack wiki ann && wait $! && grep rights_changed "$LAB_RUN/waited"
}
test_case "changing a user ends its calls" changed_while_waiting
test_case "and its login has the new rights" outputs '["blog","wiki"]' eval "call 2 $login cluster.session | jq -c .stacks"
test_case "its quota cannot be shed that way" says "user ann has a quota" w 1 user set --role admin ann
test_case "an admin has no stacks" says "an admin has full access" w 1 user set --role admin --stack blog ann
test_case "a user cannot change itself" says "requires the admin role" as "$login" user set --all-stacks ann
as "$login" git add -d wiki https://127.0.0.1:1/wiki >/dev/null
test_case "a deployer for all stacks does not widen a git source's rights unawares" \
    says "rights of user ann, and you have more" as "$(w 1 token create -q --role deployer)" git set -d wiki
w 1 git rm wiki >/dev/null
boss=$(log_in 1 "$(invite --role admin boss)")
as "$boss" token create -q --role admin spare >/dev/null && as "$boss" user invite --role viewer pal >/dev/null
test_case "an admin removes itself" eval "ask 1 $UI/v1/user.remove -d '{\"name\": \"boss\"}' -H 'Authorization: Bearer $boss' >$LAB_RUN/removed"
test_case "and hears what it has left behind" prints "created token spare.*created user pal.*invitation of user pal" cat "$LAB_RUN/removed"
test_case "a removed user is not told to get a token" has_but_lacks revoked "token create" call 1 "$boss" cluster.session
test_case "the audit trail has plain words" prints "spare +created with the admin role" w 1 cluster events
test_case "a user logs out" eval "call 1 $login page.logout && shows revoked call 1 $login cluster.session"

# --- single sign-on -------------------------------------------------------------------------------

auth=$(compose auth <<YAML
services:
  check:
    $python
    x-wherry: {probe: {tcp: {port: 80}}}
YAML
)
forged=(-H 'Wherry-Identity: ann' -H 'Remote-User: ann')
deployer=$(w 1 token create -q --role deployer)
test_case "an identity needs single sign-on" says "forward-auth" w 1 user invite --role viewer --identity ann bob
test_case "a client cannot claim one" answers '"identity": ""' 1 $UI/page/identity -d '{}' "${forged[@]}"
test_case "an auth service must exist" says "no such service: auth.check" w 1 ui publish --forward-auth auth.check --provider authelia ui.example.test
test_case "an auth service is deployed" w 1 deploy -f "$auth"
test_case "single sign-on is turned on" w 1 ui publish --forward-auth auth.check --provider authelia --port 80 ui.example.test
test_case "which keeps a token out, and does not show it to the auth service" \
    soon has_but_lacks "x-forwarded-uri: /v1/cluster.session" wherry1- call 1 "$deployer" cluster.session
test_case "but no webhook" answers "invalid signature" 1 $UI/hooks/git/blog -d '{}'
test_case "an identity has no role by itself" soon shows "no user has the identity ann" call 1 "" page.login -b do=pass
test_case "an admin gives it one" prints "can now sign in" w 1 user invite --role viewer --identity ann bob
test_case "which it then has" outputs '["bob","viewer"]' \
    eval "call 1 \$(log_in 1 '' -b do=pass) cluster.session -b do=pass | jq -c '[.name, .role]'"
test_case "the identity is good for nothing but a login" shows "token is required" call 1 "" cluster.session -b do=pass
test_case "not by GET, even where other changes may use that" eval "w 1 cluster set require_post=off && status_is 401 1 $UI/v1/page.login -b do=pass"
test_case "nor from another site" shows cross-site call 1 "" page.login -b do=pass -H 'Origin: https://blog.example.test'
test_case "forged headers do not pass the ingress" status_is 401 1 $UI/v1/page.login -d '{}' "${forged[@]}"
test_case "and do not count on the node's own port" shows "expired or was already used" \
    in_host 1 curl -sS --noproxy '*' -d '{}' "${forged[@]}" http://127.0.0.1:7480/v1/page.login
test_case "no link gets around it" says "needs no link" w 1 user invite bob
test_case "a deployer cannot add to the auth service's stack" says "handles logins to the web UI" as "$deployer" deploy -f "$(site auth more.test)"
test_case "nor use it for a site, which would get its cookies" says "handles logins to the web UI" \
    as "$deployer" deploy -f "$(site shop shop.test ', forward-auth: {service: auth.check, provider: authelia}')"
test_case "nor remove it" says "handles logins to the web UI" as "$deployer" rm auth.check
test_case "a user moves to single sign-on" w 1 user set --identity Pal@Example.org pal
test_case "an email address is the same in any case" says "pal already has the identity" w 1 user set --identity pal@example.org ann
test_case "unpublishing does not turn it off unnoticed" eval "w 1 ui unpublish && says 'had single sign-on at auth.check' w 1 ui publish ui.example.test"
w 1 ui publish --forward-auth auth.check --provider authelia --port 80 ui.example.test >/dev/null
test_case "removing the auth service warns" shows "web UI at $UI is now closed" w 1 rm --detach auth
test_case "it stays when the web UI is published again" prints "sign in at auth.check" w 1 ui publish ui.example.test
test_case "until it is turned off" eval "w 1 ui publish --no-forward-auth ui.example.test && soon status_is 200 1 $UI/readyz"
test_case "then the header counts no more" answers '"identity": ""' 1 $UI/page/identity -d '{}' "${forged[@]}"

# --- limits, and the end --------------------------------------------------------------------------

login=$(log_in 1 "$(invite ann)")
statuses() { ask 1 "$UI/v1/cluster.session?stale=[1-400]" "$@" -w '\nstatus %{http_code}\n' | sed -n 's/^status //p' | sort -u | xargs; }
test_case "requests without a login are limited" prints 429 statuses -X PUT
test_case "those with one are not" outputs 200 statuses -H "Authorization: Bearer $login"
test_case "a new name logs all users out, and says so" shows "logins and invitations were revoked" w 1 ui publish panel.example.test
test_case "their logins are revoked" shows revoked as "$login" ls
test_case "a deployer cannot have the old name" says "former address of the web UI" as "$deployer" deploy -f "$(site thief ui.example.test)"
test_case "nor a wildcard for it" says "former address of the web UI" as "$deployer" deploy -f "$(site thief '*.example.test')"
w 1 ui publish ui.example.test >/dev/null 2>&1
test_case "an admin can have such a name" w 1 deploy -f "$(site blog panel.example.test)"
test_case "and that stack keeps it" as "$deployer" deploy -f "$(site blog panel.example.test ', path: /a')"
login=$(log_in 1 "$(invite ann)")
test_case "removing a user revokes its logins" eval "w 1 user rm ann bob && soon shows revoked call 2 $login cluster.session"
test_case "it is unpublished" eval "w 1 ui unpublish && soon status_is 404 1 http://ui.example.test/ && exits 1 test -e $LAB_RUN/1/ingress/jail/ui"
test_case "its name stays reserved" says "former address of the web UI" as "$deployer" deploy -f "$(site thief ui.example.test)"
w 1 ui publish ui.example.test >/dev/null && w 1 deploy -f "$(site all '*.example.test')" >/dev/null && invite --role viewer eve >/dev/null
test_case "a wildcard that would inherit the name gets no valid login" shows "were revoked" w 1 ui unpublish
finish
