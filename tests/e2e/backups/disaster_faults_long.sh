#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry restore --from on a node: what it refuses, earlier times, rehearsals, and what cannot come back.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"
begin restorefrom 0
offsite_pick_remote
host_up 1 --http "$PREFIX.1:7480"
{ cluster_form 1 && offsite_start "$remote" && load busybox 1; } >/dev/null || { failed=1; exit; }
mapfile -t options < <(offsite_options "$remote")
url=$(offsite_url "$remote") key=$LAB_RUN/key
restore() { w "$1" restore --from "${URL:-$url}" "${options[@]}" --key-file "${KEY:-$key}" "${@:2}"; }
in_app() { w "$1" exec "app.$2" sh -c "$3" </dev/null; }
has_no_cluster() { [ ! -e "$LAB_DATA/$1/identity/member" ] && [ ! -e "$LAB_DATA/$1/identity/cluster.key" ]; }
next_second() { local now=$EPOCHSECONDS && wait_for 5 "the next second" eval "[ \$EPOCHSECONDS -gt $now ]"; }

app() { # app [MORE-SERVICES [MORE-VOLUMES]]
    w 1 deploy -f "$(compose app <<END
x-idle: &idle {image: "demo/busybox:1", command: [sleep, "100000"], stop_grace_period: 1ms}
services:
  notes: {<<: *idle, volumes: ["notes:/data"], secrets: [word]}
  pushed: {<<: *idle, image: "team/pushed:1", deploy: {replicas: 2}}
  agent: {<<: *idle, volumes: ["agent:/data"], deploy: {mode: global}}
  ${1:-}
secrets: {word: {environment: WORD}}
volumes: {notes: {}, agent: {}, ${2:-}}
END
    )"
}

push_image() { # push_image ARCHIVE NAME
    mkdir -p "$LAB_RUN/certs" && cp "$LAB_DATA/1/identity/ca.crt" "$LAB_RUN/certs" &&
        wait_for 30 "the registry" curl -sk --noproxy '*' "https://$PREFIX.1:7480/v2/" &&
        no_proxy='*' NO_PROXY='*' skopeo copy -q --dest-cert-dir "$LAB_RUN/certs" --dest-creds "any:$(w 1 token create -q)" \
            "oci-archive:$images/$1.tar" "docker://$PREFIX.1:7480/$2"
}

on_docker() { DOCKER_HOST=unix://$LAB_RUN/$1/docker.sock DOCKER_CONFIG=$LAB_RUN/docker docker "${@:2}"; }
run_containers() {
    on_docker 1 run -d --name standalone demo/busybox:1 sleep 100000 &&
        on_docker 1 run --name once -v once:/data demo/busybox:1 sh -c 'echo ran >>/data/runs'
}

export WORD=secret
ci_token=$(w 1 token create -q --role viewer ci)
as_ci() { in_host "$1" "$WHERRY" -H "$PREFIX.$1" --token "$ci_token" ls; }
prepare() {
    push_image web team/pushed:1 && push_image redis team/unused:1 && run_containers && app && in_app 1 notes 'echo first >/data/note' &&
        in_app 1 agent 'echo own >/data/note' &&
        w 1 key rotate && w 1 lock on && w 1 lock key >"$LAB_RUN/unlock" &&
        w 1 backup target set --schedule off "${options[@]}" --key-out "$key" "$url" && w 1 backup now
}
test_case "a locked cluster with a pushed image and a global service is backed up" prepare
[ $failed = 0 ] || exit
first=$EPOCHSECONDS real=$(w 1 status --format '{cluster}')
next_second
is_marked() { w 1 backup --force "$LAB_RUN/state" && grep -qa n1:app_late "$LAB_RUN/state"; }
back_up_again() {
    app 'late: {<<: *idle, volumes: ["late:/data"]}' 'late: {}' && in_app 1 notes 'echo second >/data/note' &&
        in_app 1 late 'echo x >/data/x' && wait_for 30 "its mark" is_marked &&
        w 1 backup now state app_notes
}
test_case "it is backed up again, but for a new volume" back_up_again

# --- refusals -------------------------------------------------------------------------------------

host_up 2
echo wrong >"$LAB_RUN/wrong"
test_case "a node of a cluster restores nothing" says 'already part of cluster' restore 1
KEY=$LAB_RUN/wrong test_case "a wrong recovery key is named" says 'recovery key' restore 2
[ "$remote" != s3 ] || AWS_SECRET_ACCESS_KEY=wrong test_case "wrong credentials are named" says 'credentials|access key' restore 2
URL=$(offsite_url "$remote" nothing) test_case "a URL without a repository is named" says 'no (backup )?repository' restore 2
OFFSITE_NAME=empty offsite_restic "$remote" "$key" init >/dev/null
URL=$(offsite_url "$remote" empty) test_case "a repository without a state is named" says "no backup of a cluster's state" restore 2
test_case "a time before the first backup names the oldest" says 'the oldest is from' restore 2 --at 2020-01-01
test_case "a key file without --from is refused" says 'requires --from' w 2 restore --key-file "$key" file
test_case "a dry run lists the volumes" prints 'app_notes' restore 2 --dry-run

damage_newest_state() { # in a copy of the repository
    local blob pack
    cp -a "$(offsite_dir "$remote")" "$(offsite_dir "$remote" damaged)"
    blob=$(offsite_restic "$remote" "$key" dump --path /state latest /state/cluster.backup | sha256sum | cut -c1-64)
    pack=$(offsite_restic "$remote" "$key" find --blob --show-pack-id "$blob" | grep -oP 'belongs to pack \K\w+' | head -1)
    pack=$(offsite_dir "$remote" damaged)/data/${pack:0:2}/$pack
    [ -f "$pack" ] && head -c "$(stat -c %s "$pack")" /dev/zero >"$LAB_RUN/zeros" && cat "$LAB_RUN/zeros" >"$pack"
}
test_case "the newest state is damaged in a copy of the repository" damage_newest_state
older_state_is_offered() {
    local said
    said=$(restore 2 2>&1)
    echo "$said"
    [[ $said == *'is damaged; '*' --at '* ]] && restore 2 --dry-run --at "${said##* }"
}
URL=$(offsite_url "$remote" damaged) test_case "a damaged state names an older one that works" older_state_is_offered
test_case "none of that changed the node" has_no_cluster 2

# --- a rehearsal at an earlier time ---------------------------------------------------------------

test_case "a single node is restored to an earlier time and started at once" \
    prints 'All services are running' restore 2 --at "$first" --start
test_case "it has the data of that time" prints '^first$' in_app 2 notes 'cat /data/note'
test_case "the global service has the data of the node that it replaces" prints '^own$' in_app 2 agent 'cat /data/note'
test_case "the secret opens with the rotated key" prints '^secret' in_app 2 notes 'cat /run/secrets/word'
test_case "the pushed image is in the cluster's registry again" prints team/pushed w 2 image ls --pushed
test_case "so is one that no service uses" prints "Redis server" w 2 run --entrypoint redis-server team/unused:1 -- --version
test_case "a standalone container runs again" prints '^standalone$' on_docker 2 ps --format '{{.Names}}'
test_case "one that had exited does not" cmp "$LAB_DATA/2/volumes/once/runs" <(echo ran)
test_case "the cluster is locked with the same key" cmp <(w 2 lock key) "$LAB_RUN/unlock"
test_case "its key is not on the disk" not test -e "$LAB_DATA/2/identity/cluster.key"
test_case "the old tokens do not work there" says 'CA|token' as_ci 2
test_case "the rehearsal backs up" w 2 backup now state
test_case "the real cluster backs up after it" w 1 backup now app_notes
host_down 1
host_down 2

# --- the real one, by hand ------------------------------------------------------------------------

host_up 3
host_up 4
test_case "clusters that ran side by side need a choice" says "${real:0:8}.*--cluster ID" restore 3
restore 3 --cluster "${real:0:8}" --keep-tokens >"$LAB_RUN/summary" 2>&1
test_case "the chosen cluster is restored, and the next step is named" grep 'wherry cluster restore --start' "$LAB_RUN/summary"
test_case "status says that it waits for that" unwell 'restore --start' 3
test_case "a second node joins" w 4 join "$PREFIX.3" --token "$(grep -oP -- '--token \K\S+' "$LAB_RUN/summary")"
test_case "with --keep-tokens, an old token works on the new nodes" wait_for 20 "the token" prints app as_ci 4
test_case "no task has been placed" jq -e "all(.id == 0)" <(w 3 ps --json)
test_case "a volume without a backup keeps its service waiting" says 'app.late is not running' w 3 restore --start
test_case "the summary says how to go on" prints 'tasks wait: app_late.*abandon' w 3 restore --status
test_case "the other volume has the newest data" prints '^second$' in_app 3 notes 'cat /data/note'
test_case "replicas are spread over both nodes" prints '^2$' eval "tasks 3 app.pushed | jq 'map(.node) | unique | length'"
test_case "the lost volume can be given up" w 3 volume abandon app_late
test_case "its service then starts" wait_for 30 "app.late" running_is 3 app.late 1

# --- only the state is lost -----------------------------------------------------------------------

restored=$(w 3 status --format '{cluster}')
lose_state() {
    local n
    w 3 backup now state app_notes && in_app 3 notes 'echo third >/data/note' && in_app 3 late 'echo y >/data/y' || return 1
    for n in 3 4; do daemon_stop "$n" && rm -r "$LAB_DATA/$n"/{identity,raft} || return 1; done
}
test_case "the nodes lose their state, but not their volumes" lose_state
daemon_start 3
daemon_start 4
restore_state() { restore 4 --cluster "$restored" >"$LAB_RUN/summary"; }
test_case "one of them restores the state" restore_state
test_case "they form a restored cluster" w 3 join "$PREFIX.4" --token "$(grep -oP -- '--token \K\S+' "$LAB_RUN/summary")"
test_case "the summary names the data that they still had" says 'still had this data.*app_notes' w 4 restore --start
test_case "a volume has what was written after its backup" prints '^third$' in_app 4 notes 'cat /data/note'
test_case "a volume without a backup has its data" prints '^y$' in_app 4 late 'cat /data/y'
finish
