#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Notifications: each form, once and once when it is over, through refusals and the loss of members.
. "$(dirname "$0")/../lib.sh"

begin notify 3
inbox=$LAB_RUN/inbox.log here=$PREFIX.254
web=http://$here:8025
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=inbox -addext "subjectAltName=IP:$here" \
    -out "$LAB_RUN/mail.pem" -keyout "$LAB_RUN/mail.key" 2>/dev/null
setpriv --pdeathsig TERM /usr/bin/python3 "$top/tests/e2e/lib/notify/inbox.py" "$here" "$LAB_RUN" >"$inbox" 2>"$LAB_RUN/inbox.err" &
wait_for 20 "the inbox" grep -q ready "$inbox"

got() { jq -se "any(.[]; try ($1) catch false)" "$inbox"; } # got CONDITION
told() { # told PATH problems|resolved TEXT [MOST]: at least once, about or with that text
    jq -se --arg path "$1" --arg text "$3" \
        "[.[] | select(.path == \$path) | .body.$2[] | select(.about + \": \" + .text | contains(\$text))] | length >= 1 and length <= ${4:-infinite}" "$inbox"
}
or_inbox() { # or_inbox COMMAND...: if it fails, prints what has arrived, a line for each recipient
    "$@" && return
    jq -sc 'group_by(.path // .to)[] | [.[0].path // .[0].to, map(.body | .text? // .)]' "$inbox"
    return 1
}
inbox_case() { test_case "$1" or_inbox "${@:2}"; }
notifier() { w 1 notify ls --json | jq -e ".[] | select(.name == \"$1\") | $2"; } # notifier NAME CONDITION
add() { w 1 notify add --after 1s "$@" >/dev/null; }

test_case "no URL" says "must start with https://HOST" add file:///x
test_case "mail without a recipient" says "requires a recipient: use --to" add "smtp://$here:2525"
test_case "a recipient with a header in it" says "expected a single address" add --to $'a@b.test\nBcc: c@d.test' "smtp://$here:2525"
test_case "hours that are none" says "22:00-07:00" add --quiet-hours 25-7 "$web/"

try_mail() { add --replace --name try "$@" && w 1 notify test try; }
test_case "mail without a password accepts a self-signed certificate" try_mail --to a@x.test "smtp://$here:2525"
test_case "mail with a password does not" says "certificate" try_mail --to a@x.test -u me "smtp://$here:2525" <<<"pass word"
test_case "port 465 starts with TLS" try_mail --to a@x.test --ca "$LAB_RUN/mail.pem" "smtp://$here:465"
test_case "the URL's path is the name in EHLO" says "504 5.5.2 need a fully" try_mail --to a@x.test "smtp://$here:2525/short"
test_case "a refused recipient is named" says "sent, but .* nobody@x.test: 550 5.1.1 no such user" \
    try_mail --to nobody@x.test --to c@x.test "smtp://$here:2525"
inbox_case "the other recipient gets the mail" got '.to == ["c@x.test"]'
w 1 notify rm try >/dev/null

add_chats() { # add_chats STACK
    add --replace --kind ntfy --stack "$1" --secret-stdin "$web/topic" <<<tk_1
    add --replace --stack "$1" "$web/message?token=hush"
    add --replace --kind slack --stack "$1" - <<<"$web/slack"
    add --replace --kind discord --stack "$1" "$web/discord"
    add --replace --kind matrix --stack "$1" --to '!room:x.test' --secret-stdin "$web/" <<<syt_1
    add --replace --kind telegram --stack "$1" --to=-42 "$web/bot1:key"
}
add_chats none
mail=(--to a@x.test --to b@x.test -u me@x.test --ca "$LAB_RUN/mail.pem" "smtp://$here:2525")
add --stack none "${mail[@]}" <<<wrong
test_case "a test says what is wrong" says "mail: .*Login denied" w 2 notify test mail
test_case "a name is not taken over by accident" says "already exists; use another --name, or --replace" add "${mail[@]}" <<<x
add --replace --stack none "${mail[@]}" <<<"pass word"
test_case "the cluster key is changed" w 1 key rotate
test_case "a test goes out after that" wait_for 10 "the key" w 2 notify test mail
test_case "secrets are on no disk and in no list" \
    eval 'no_file_has -F token=hush "$LAB_DATA"/?/raft "$LAB_RUN"/?.log && lacks token=hush w 1 notify ls --json'

add --name all "$web/all"
add --name mute --stack shop "$web/mute"
add --name busy --stack shop "$web/busy"
[ -z "${LONG:-}" ] || add --name slow --stack shop --to slow@x.test "smtp://$here:2526"
add --name other --stack sho "$web/other"
add --name asleep --time-zone Asia/Tokyo --quiet-hours "$(TZ=Asia/Tokyo date -d '-1 hour' +%R)-$(TZ=Asia/Tokyo date -d '1 hour' +%R)" "$web/asleep"
load busybox 1 2 3
w 1 deploy -d -f "$(compose shop <<'YAML'
name: shop
services:
  web:
    image: demo/busybox:1
    pull_policy: never
    deploy: {placement: {constraints: ["node.labels.x == none"]}}
YAML
)" >/dev/null 2>&1
w 1 deploy -d -f "$(compose blog <<'YAML'
name: blog
services:
  web: {image: "demo/busybox:1", pull_policy: never, entrypoint: ["<!here>`é"]}
YAML
)" >/dev/null 2>&1
# A problem is told once, with its first cause. On a busy machine that may be a slow node or pull.
wait_for 30 "the cause" unwell "blog.web.*<!here>" 1 >/dev/null
add_chats blog
add --replace --stack blog "${mail[@]}" <<<"pass word"
form() { inbox_case "$1" wait_for 20 "it" got "$2"; }
form "a webhook gets the problem and its remedy" '.path == "/all" and .body.level == "broken" and (.body.text | test("What to do: run .wherry why shop.web"))'
form ntfy '.path == "/topic" and .headers.Title == "Wherry: blog.web is broken" and .headers.Authorization == "Bearer tk_1" and (.body | test("é"))'
form Gotify '.path == "/message?token=hush" and .body.priority == 8 and (.body.message | test("no tasks running"))'
form Slack '.path == "/slack" and (.body.text | test("&lt;!here&gt;"))'
form Discord '.path == "/discord?wait=true" and .body.allowed_mentions.parse == [] and (.body.content | test("```[^`]*here[^`]*```"))'
form Matrix '.method == "PUT" and (.path | test("^/_matrix/client/v3/rooms/%21room%3Ax.test/send/m.room.message/.")) and .body.msgtype == "m.text"'
form Telegram '.path == "/bot1:key/sendMessage" and .body.chat_id == "-42" and .body.link_preview_options.is_disabled and
    (.body | .entities[0] as $e | $e.type == "pre" and $e.offset + $e.length == (.text | length) and (.text[$e.offset:] | test("here")))'
form mail '.to == ["a@x.test", "b@x.test"] and .login and .subject == "Wherry: blog.web is broken" and (.body | test("<!here>`é"))'
test_case "a message that may have arrived is not tried again" wait_for 20 "that" notifier mute '.state == "failed"'
if [ "${LONG:-}" ]; then
    inbox_case "mail reaches a server that greets after more than 30 s" wait_for 150 "the retry" got '.to == ["slow@x.test"]'
    w 1 notify rm slow
fi
w 1 notify rm ntfy gotify slack discord matrix telegram mail
wait_for 20 "word of blog" told /all problems blog.web
w 1 rm blog >/dev/null

# A leader that dies while it sends holds the notifier up for a minute.
test_case "the end of a problem is told" wait_for 30 "it" notifier all '.state == "ok" and all(.alerts[]; .about != "blog.web")'
lost=$(leader 1)
daemon_kill "$lost"
inbox_case "the loss of the leader is told" wait_for 30 "it" told /all problems "n$lost: down for"
daemon_start "$lost"
inbox_case "and its return" wait_for 30 "it" told /all resolved "n$lost: down for"
inbox_case "no node calls a server that has asked for a pause" told /busy problems shop.web 1
w 1 notify rm busy >/dev/null
inbox_case "the next leader has repeated nothing" eval 'told /all problems shop.web 1 && told /mute problems shop.web 1'

touch "$LAB_RUN/refuse.$PREFIX".{1,2,3}
w 1 rm shop >/dev/null
test_case "status shows a notifier that refuses" wait_for 20 "it" unwell "notifications to .* are failing" 1
test_case "and the list says why" wait_for 20 "it" notifier all '.problem | test("HTTP status 503")'
rm "$LAB_RUN/refuse.$PREFIX.$(follower 1 2 3)"
inbox_case "another member delivers what the leader cannot" wait_for 30 "it" told /all resolved shop.web
rm "$LAB_RUN"/refuse.*

alone="running containers are not affected. It cannot reach n1, n2"
daemon_kill 1
daemon_kill 2
inbox_case "the last member says that there is no leader" wait_for 30 "it" told /all problems "$alone"
daemon_stop 3
LD_PRELOAD=/nonexistent/libx.so daemon_start 3 # the loader warns on the stderr of every child
daemon_start 1
daemon_start 2
inbox_case "and, though restarted, that it is over" wait_for 30 "it" got 'any(.body.resolved[]; .text | test("n3 cannot find a leader"))'
inbox_case "all of it once" eval 'told /all problems "$alone" 1 && told /all resolved shop.web 1'
inbox_case "nothing for other stacks, or in quiet hours" not got '.path == "/other" or .path == "/asleep"'
test_case "a warning on the stderr of wherry-image does not fail a notification" w 3 notify test all
finish
