#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What users of earlier releases have stays: the cluster that each of them stored (tests/release) is opened
# whole, its backup makes a new one, and what the last one offered is still offered.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../../release/lib.sh"

if [ "$(uname -m)" != x86_64 ]; then
    echo "skip release: the stored containers are for x86_64"
    exit 0
fi

is() { [ "$1" = "$2" ] || { echo "'$1' is not '$2'"; return 1; }; }
exits_with() { "${@:2}"; is $? "$1"; }
# keeps LINES ACTUAL: says which of the lines are gone
keeps() {
    local gone
    gone=$(comm -23 <(without_prose <"$1") <(without_prose <"$2"))
    [ -s "$1" ] && [ -z "$gone" ] || { head -15 <<<"$gone"; echo "gone or changed: $(wc -l <<<"$gone") of $(wc -l <"$1") lines"; return 1; }
}
stored() { xz -dc "$release/$version/$1.xz" >"$LAB_RUN/$1.stored" && echo "$LAB_RUN/$1.stored"; }

# --- what a release stored ------------------------------------------------------------------------

opened() { # all of one release's cluster; the members, and host 4, go on
    test_case "$version: its members find each other" stored_open "$release/$version/stored.tar.xz"
    [ $failed = 0 ] || finish
    test_case "… what ran runs again" wait_for 30 "its services" stored_runs
    has_all() {
        { of_state; of_machines; } | said 1 >"$LAB_RUN/said"
        { values <"$LAB_RUN/said"; inside; } | sort >"$LAB_RUN/has"
        # A corrected result: read_only covers these three files, as in Docker.
        sed -E 's#^(inside full: /etc/(hostname|hosts|resolv\.conf)) rw$#\1 ro#' "$(stored has)" >"$LAB_RUN/has.wanted"
        keeps "$LAB_RUN/has.wanted" "$LAB_RUN/has"
    }
    # Something may still be under way. The last look says what is missing.
    test_case "… all that it had is there" eval 'wait_for 15 "all of it" has_all || has_all'

    test_case "… its volumes have their content" is "$(w 1 exec shop.rows /hold cat /data/rows cat /kept/rows)" \
        "rows of the shoprows of nobody"
    test_case "… a container reads its secrets and its config" \
        is "$(w 1 exec shop.web.1 /hold cat /run/secrets/password cat /run/secrets/other cat /etc/site)" \
        "the first secretthe second secretlevel = 2"
    test_case "… logs are kept" is "$(w 1 logs shop.once | sed 's/.*[|:] *//')" "it is done"
    test_case "… a login is good" is "$(as_home node ls -q | wc -l)" 3
    test_case "… a token, with its rights" exits_with 6 in_host 8 "$WHERRY" -H "$PREFIX.1" \
        --token "$(cat "$LAB_DATA/files/token.viewer")" rm shop
    # The stored run of this migration is past its deadline, and a deploy would try it again.
    test_case "… its migration starts a new run" soon w 1 job run --detach every.once
    test_case "… its Compose file means the same" w 1 plan --exit-code --profile always -f "$LAB_DATA/files/every/compose.yaml" --adopt
    brief() { w 2 container ls --json | jq -r '.[] | select(.name == "brief") | "\(.state) \(.run)"'; }
    test_case "… a container that ran when the power went has ended" is "$(brief)" "lost 1"
    test_case "… and starts again" eval 'w 2 container start brief && is "$(brief)" "running 2"'
    unlocked() { w 5 unlock --key-file "$LAB_DATA/files/unlock" && is "$(w 5 lock key)" "$(cat "$LAB_DATA/files/unlock")"; }
    test_case "… a locked cluster opens with its key" unlocked
}

# What came with 0.9.0.
sites_opened() {
    local files=$LAB_DATA/files page="the mounted page"
    answers() { is "$(visit_site "$@")" "$page"; }
    same_certificate() { wait_for 30 "https://$1" answers "$1" "$2" && is "$(site_certificate "$1" "$2")" "$(cat "$files/$1.fingerprint")"; }
    test_case "$version: an ACME site answers with the same certificate" same_certificate acme.test 2
    test_case "$version: a site with its own certificate answers with it" same_certificate own.test 3
    test_case "$version: the site CA is the same" wait_for 30 "the site" answers cluster.lan 2
    test_case "$version: the floating address answers" wait_for 30 "the address" answers acme.test 100
    paused() { in_host 8 curl -sS -m 5 -w '%{http_code}' -H 'Host: paused.lan' "http://$PREFIX.1/" | tr -d '\n' | grep 'Back at nine.*503$'; }
    test_case "$version: a paused site is still paused" paused

    test_case "$version: relative mounts have their files" \
        is "$(w 1 exec site.web.1 /hold cat /www/index.html cat /etc/single.conf)" "${page}a single file"
    test_case "$version: a writable relative mount has what was sent and what was written" \
        is "$(w 1 exec site.built /hold cat /uploads/sent cat /uploads/written)" "sentwritten"
    test_case "$version: a built image has its file" is "$(w 1 exec site.built /hold cat /built)" "a single file"
    test_case "$version: unchanged mounts and build sources need no deploy" as_home plan --exit-code --adopt -f "$files/site-project/compose.yaml"
    pulls() {
        in_host 3 skopeo --insecure-policy copy -q --src-tls-verify=false --src-creds "any:$(cat "$files/token.viewer")" \
            docker://127.0.0.1:7480/release/pushed:1 "dir:$LAB_RUN/pulled" &&
            is "$(tar -xOf "$LAB_RUN/pulled/$(jq -r '.layers[1].digest[7:]' "$LAB_RUN/pulled/manifest.json")" pushed)" "a pushed layer"
    }
    test_case "$version: a pushed image can be pulled" pulls

    test_case "$version: a docker run container has kept its files" is "$(docker_cli docker exec boxed /hold cat /kept-file)" "kept"
    test_case "$version: a docker run container answers on its published port" \
        wait_for 30 "port 8081" in_host 8 curl -fsS -m 5 "http://$PREFIX.3:8081/"
    test_case "$version: an exited docker run container has its exit code and log" \
        is "$(docker_cli docker inspect -f '{{.State.ExitCode}}' done) $(docker_cli docker logs done)" "1 it is over"
    test_case "$version: a Docker client certificate is accepted" in_host 8 curl -fsS -m 30 -o /dev/null \
        --cacert "$files/docker/ca.pem" --cert "$files/docker/cert.pem" --key "$files/docker/key.pem" "https://$PREFIX.1:2376/containers/json"

    cp "$files/own.crt" "$LAB_RUN/mail.pem" && cp "$files/own.key" "$LAB_RUN/mail.key"
    nsenter --net="/run/netns/$LAB-8" setpriv --pdeathsig TERM /usr/bin/python3 "$top/tests/e2e/lib/notify/inbox.py" "$PREFIX.8" "$LAB_RUN" \
        >"$LAB_RUN/inbox" 2>"$LAB_RUN/inbox.err" &
    notified() {
        wait_for 20 "the inbox" grep -q ready "$LAB_RUN/inbox" && w 1 notify test hook phone &&
            jq -se 'any(.path == "/hook?key=sealed") and any(.path == "/topic" and .headers.Authorization == "Bearer tk_1")' "$LAB_RUN/inbox"
    }
    test_case "$version: notifiers send with their sealed URL and token" notified
    kill $!
    wait $!
    test_case "$version: the exported cluster.yaml changes no setting" settings_unchanged
}

# Its machines have no sshd, so they are left out.
settings_unchanged() {
    sed '/^machines:/,/^[a-z]/{/^machines:/d; /^ /d}' "$LAB_DATA/files/exported.yaml" >"$LAB_RUN/settings.yaml"
    grep -q '^notifiers:' "$LAB_RUN/settings.yaml" && is "$(as_home machine apply --dry-run --prune --json "$LAB_RUN/settings.yaml" | jq -c .)" "[]"
}

bundles_installed() {
    local files=$LAB_DATA/files
    far_serves() { is "$(in_host 8 curl -fsS -m 5 "http://$PREFIX.6:8080/")" "$1"; }
    far_has_all() { of_far | values >"$LAB_RUN/far" && keeps "$(stored far)" "$LAB_RUN/far"; }
    far_machine_up
    test_case "$version: a bundle is installed on a new machine" far machine add --bundle "$files/whole.bundle"
    test_case "$version: the bundle's stack serves its mounted file" wait_for 30 "the page" far_serves "the first bundle"
    test_case "$version: the bundle's cluster.yaml and stack mean the same" eval 'wait_for 15 "all of it" far_has_all || far_has_all'
    test_case "$version: a bundle made with --since is deployed" far machine add --bundle "$files/changes.bundle"
    test_case "$version: the changed file is served" wait_for 30 "the page" far_serves "the second bundle"
}

# Backup and archive of a volume, on a machine that is new.
restored() {
    of_restoring >>"$LAB_RUN/said"
    new() { w 4 status --json | jq -e '.[0].cluster != ""'; }
    test_case "… its backup makes a new cluster" new
    # Their images are not there yet, so services are "starting" at first and "failing" a moment later.
    as_starting() { sed 's/\.state = "failing"$/.state = "starting"/'; }
    of_state | said 4 | values | as_starting >"$LAB_RUN/restored"
    as_starting <"$(stored restored)" >"$LAB_RUN/restored.wanted"
    test_case "… that has all of its state" keeps "$LAB_RUN/restored.wanted" "$LAB_RUN/restored"
    # But secrets, which are in no backup.
    for secret in password other; do printf new | w 4 secret update -q $secret -; done
    test_case "… an image archive is loaded" w 4 image load "$LAB_DATA/files/hold.tar"
    serves() { is "$(w 4 exec shop.web.1 /hold cat /run/secrets/password cat /etc/site)" "newlevel = 2"; }
    test_case "… its services run there" wait_for 30 "a service" serves
    test_case "… a volume's archive is put back" w 4 volume restore again "$LAB_DATA/files/volume.tar"
    test_case "… with its content" is "$(cat "$LAB_DATA/4/volumes/again/rows")" "rows of the shop"
    has_sites || return 0
    kept_certificate() { is "$(site_certificate acme.test 4)" "$(cat "$LAB_DATA/files/acme.test.fingerprint")"; }
    test_case "$version: a restore with the site key keeps the certificate" wait_for 30 "the certificate" kept_certificate
}

went_back() {
    w 1 rollback shop.web 1 && is "$(w 1 exec shop.web.1 /hold say there)" there &&
        w 1 inspect shop.web --json | jq -e '.[0].spec.command == ["say", "one", "wait"]'
}

# The stack was deployed three times before deploys were recorded.
stack_went_back() {
    web_says() { w 1 inspect shop.web --json | jq -e --arg text "$1" '.[0].spec.command[1] == $text'; }
    w 1 rollback shop 2 && web_says two && w 1 rollback shop && web_says one &&
        w 1 rollback shop 3 && web_says three &&
        is "$(w 1 exec shop.rows /hold cat /data/rows)" "rows of the shop"
}

releases=$(cd "$release" && ls -d [0-9]*.*/ | tr -d / | sort -V)
for version in $releases; do
    [ -z "${LAB_RUN:-}" ] || lab_down
    begin release 0
    stored_network
    opened
    ! has_sites || sites_opened
    ! has_tenants || tenants_cases "$version"
    ! has_lifecycle || lifecycle_cases "$version"
    restored
    ! has_sites || bundles_installed
    test_case "$version: a stack goes back to its earlier deploys" stack_went_back
done

# --- what the last of them offered ----------------------------------------------------------------

mkdir "$LAB_RUN/offered"
{ cat "$LAB_RUN/said"; of_now | said 1; of_removing; of_stopped; } | fields >"$LAB_RUN/offered/json"
offered "$LAB_RUN/offered"
for list in commands json http docker registry metrics scripts; do
    test_case "offered: $list" keeps "$release/offered/$list" "$LAB_RUN/offered/$list"
done
test_case "$version: a service goes back to its first revision" went_back
finish
