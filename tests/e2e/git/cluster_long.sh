#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Git deploys on three nodes: under load, with pushes at once, without the leader, and of 25 stacks.
# shellcheck disable=SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin git-cluster 3
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
load busybox 1 2 3
git_server_start https
git_server_start ssh
ssh-keygen -q -t ed25519 -N '' -f "$LAB_RUN/key" && cat "$LAB_RUN/key.pub" >"$server/authorized_keys"
export DRAIN=2s
repository shop && site shop v0 && push shop

requests() {
    until [ -e "$LAB_RUN/enough" ]; do
        ask 1 https://shop.test/ -f 2>&1
        sleep 0.02
    done >"$LAB_RUN/answers"
}
changes_unnoticed() { # changes_unnoticed FROM TO
    serves shop.test "$1" || return 1
    rm -f "$LAB_RUN/enough" "$LAB_RUN/answers"
    requests &
    wait_for 30 "an answer" test -s "$LAB_RUN/answers"
    site shop "$2" && push shop && deployed shop && wait_for 30 "the new page" grep -qx "$2" "$LAB_RUN/answers"
    local status=$?
    touch "$LAB_RUN/enough"
    wait
    [ "$status" = 0 ] && exits 1 grep -vxE "$1|$2" "$LAB_RUN/answers"
}
test_case "a source is added by ssh" w 2 git add shop "$ssh:shop" --ssh-key "$LAB_RUN/key" --interval 1s
test_case "a push changes the site with no failed request" changes_unnoticed v0 v1
test_case "it moves to https" w 3 git set shop --url "$https/shop" "${trust[@]}"
test_case "there too, no request fails" changes_unnoticed v1 v2
DRAIN=100ms

# While $server/hold exists, a deploy stays in its fetch.
fetches() { grep -c fetch "$LAB_RUN/211.log"; }
fetched_since() { [ "$(fetches)" -gt "$1" ]; }
push_and_hold() {
    local before
    before=$(fetches)
    touch "$server/hold"
    site shop "$1" && push shop && wait_for 30 "the fetch" fetched_since "$before"
}
deploys() { events_with "deployed, revision"; }
push_and_hold first
push_and_hold second
before=$(deploys)
rm "$server/hold"
test_case "two pushes at once end at the later one" eval 'deployed shop && serves shop.test second'
test_case "the earlier one was never applied" test "$(deploys)" = $((before + 1))

roles 1 2 3
at=$f before=$(deploys)
push_and_hold third
host_kill "$l"
rm "$server/hold"
test_case "the leader dies during the fetch, and the next one deploys" eval 'deployed shop && serves shop.test third'
test_case "exactly once" test "$(deploys)" = $((before + 1))
host_boot "$l" && caught_up 1 2 3 && wait_for 30 "all nodes" members_up 1 3

roles 1 2 3
at=$f before=$(deploys)
site shop fourth
sed -i "s|command: .*|command: sh -c 'until [ -e /go ]; do sleep 0.2; done; exec httpd -f -p 80 -h /www'|
    s|deploy: {|deploy: {placement: {constraints: [node.hostname == n$f]}, |" "$work/shop/compose.yaml"
push shop
becomes shop ".state == \"deploying\" and .stack.deployed == \"$(head_of shop)\""
host_kill "$l"
# The old task still runs too, perhaps on another node.
newest_task() { tasks "$f" shop.web | jq -r 'max_by(.id) | "t\(.id)"'; }
release() { w "$f" exec "$(newest_task)" touch /go && source_is shop '.state == "deployed"'; }
test_case "the leader dies during the rollout, and the next one sees it through" wait_for 60 "the rollout" release
test_case "it is not applied again" test "$(deploys)" = $((before + 1))
host_boot "$l" && caught_up 1 2 3 && wait_for 30 "all nodes" members_up 1 3

roles 1 2 3
at=$f
push_and_hold old
kill -STOP "$(daemon_pid "$l")"
rm "$server/hold"
site shop new && push shop
test_case "a frozen leader is replaced in the middle of a deploy" deployed shop
before=$(deploys)
kill -CONT "$(daemon_pid "$l")"
has_no_job() { ! pgrep -P "$(daemon_pid "$l")" -f git-job; }
caught_up 1 2 3 && wait_for 60 "the end of its child" has_no_job
test_case "its older commit does not overwrite the later one" eval 'serves shop.test new && [ "$(deploys)" = "$before" ]'
w 1 git rm shop >/dev/null && w 1 rm shop >/dev/null

# --- 25 stacks, with a build, an include and a submodule
at=1
repository library && echo one >"$work/library/file" && push library
repository all && cd "$work/all" || exit 1
rest='command: sleep 1000000, init: true'
for i in $(seq 25); do
    mkdir "s$i" && echo 1 >"s$i/config"
    echo "services: {a: {image: demo/busybox:1, $rest, volumes: ['./config:/config:ro']}, b: {image: demo/busybox:1, deploy: {replicas: 0}}}" >"s$i/compose.yaml"
done
echo "services: {a: {image: demo/busybox:1, $rest, volumes: ['./library:/library:ro']}}" >common.yaml
echo "include: [../common.yaml]" >s1/compose.yaml
git -c protocol.file.allow=always submodule -q add ../library
echo "services: {a: {build: ., $rest}}" >s2/compose.yaml
printf 'FROM demo/busybox:1\nCOPY config /config\n' >s2/Dockerfile
push all
for i in $(seq 25); do w 1 git add -d "s$i" "$https/all" --dir "s$i" "${trust[@]}" --interval 1h; done
all_deployed() { w 1 git ls --json | jq -e "all(.state == \"deployed\" and .stack.deployed == \"$(head_of all)\")"; }
settles() { wait_for 120 "25 stacks" eval 'sleep 0.5; all_deployed' || { w 1 git ls; return 1; }; }
updates_only() { # updates_only SERVICE...
    w 1 ls --json | jq -r '.[] | "\(.name) \(.revision)"' >"$LAB_RUN/revisions"
    push all && w 1 git sync -d s9 && settles || return 1
    diff <(printf '%s\n' "$@") <(w 1 ls --json | jq -r '.[] | "\(.name) \(.revision)"' | grep -vxFf "$LAB_RUN/revisions" | cut -d' ' -f1 | sort)
}
test_case "25 stacks are deployed from one repository" settles
echo 2 >s7/config
before=$(grep -c "GET /all/info/refs" "$LAB_RUN/211.log")
test_case "one changed file updates one service" updates_only s7.a
test_case "one poll served them all" test "$(grep -c "GET /all/info/refs" "$LAB_RUN/211.log")" -le $((before + 25 + 3 * 2)) # a poll asks for the default branch too
echo two >"$work/library/file" && push library && git -c protocol.file.allow=always submodule -q update --remote
echo 2 >s2/config
test_case "a submodule of an included file, and a build's source, update theirs" updates_only s1.a s2.a
test_case "the submodule's file is new" shows ^two w 1 exec s1.a cat /library/file
test_case "the image was built again" shows ^2 w 1 exec s2.a cat /config
finish
