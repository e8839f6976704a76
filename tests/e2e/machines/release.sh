#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What users of earlier releases have stays: the cluster that each of them stored (tests/release) is opened
# whole, its backup makes a new one, and what the last one offered is still offered.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../../release/lib.sh"

if [ "$(uname -m)" != x86_64 ]; then
    echo "skip release: the stored containers are for x86_64"
    echo "0 passed, 0 failed, 1 skipped"
    [ -z "${WHERRY_COUNTS:-}" ] || echo "0 0 1" >>"$WHERRY_COUNTS"
    exit 0
fi

is() { [ "$1" = "$2" ] || { echo "'$1' is not '$2'"; return 1; }; }
# keeps LINES ACTUAL: says which of the lines are gone
keeps() {
    local gone
    gone=$(comm -23 "$1" "$2")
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
        keeps "$(stored has)" "$LAB_RUN/has"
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
    test_case "… a token, with its rights" says "role" in_host 9 "$WHERRY" -H "$PREFIX.1" \
        --token "$(cat "$LAB_DATA/files/token.viewer")" rm shop
    test_case "… its Compose file means the same" w 1 plan --exit-code --profile always -f "$LAB_DATA/files/every/compose.yaml" --adopt
    brief() { w 2 container ls --json | jq -r '.[] | select(.name == "brief") | "\(.state) \(.run)"'; }
    test_case "… a container that ran when the power went has ended" is "$(brief)" "lost 1"
    test_case "… and starts again" eval 'w 2 container start brief && is "$(brief)" "running 2"'
    unlocked() { w 5 unlock --key-file "$LAB_DATA/files/unlock" && is "$(w 5 lock key)" "$(cat "$LAB_DATA/files/unlock")"; }
    test_case "… a locked cluster opens with its key" unlocked
}

# Backup and archive of a volume, on a machine that is new.
restored() {
    of_restoring >>"$LAB_RUN/said"
    new() { w 4 status --json | jq -e '.[0].cluster != ""'; }
    test_case "… its backup makes a new cluster" new
    of_state | said 4 | values >"$LAB_RUN/restored"
    test_case "… that has all of its state" keeps "$(stored restored)" "$LAB_RUN/restored"
    # But secrets, which are in no backup.
    for secret in password other; do printf new | w 4 secret update -q $secret -; done
    test_case "… an image archive is loaded" w 4 image load "$LAB_DATA/files/hold.tar"
    serves() { is "$(w 4 exec shop.web.1 /hold cat /run/secrets/password cat /etc/site)" "newlevel = 2"; }
    test_case "… its services run there" wait_for 30 "a service" serves
    test_case "… a volume's archive is put back" w 4 volume restore again "$LAB_DATA/files/volume.tar"
    test_case "… with its content" is "$(cat "$LAB_DATA/4/volumes/again/rows")" "rows of the shop"
}

went_back() {
    w 1 rollback shop.web 1 && is "$(w 1 exec shop.web.1 /hold say there)" there &&
        w 1 inspect shop.web --json | jq -e '.[0].spec.command == ["say", "one", "wait"]'
}

releases=$(cd "$release" && ls -d [0-9]*.*/ | tr -d / | sort -V)
for version in $releases; do
    [ -z "${LAB_RUN:-}" ] || lab_down
    begin release 0
    stored_network
    opened
    restored
done

# --- what the last of them offered ----------------------------------------------------------------

mkdir "$LAB_RUN/offered"
{ cat "$LAB_RUN/said"; of_now | said 1; of_stopped; } | fields >"$LAB_RUN/offered/json"
offered "$LAB_RUN/offered"
for list in commands json http metrics scripts; do
    test_case "offered: $list" keeps "$release/offered/$list" "$LAB_RUN/offered/$list"
done
test_case "$version: a service goes back to its first revision" went_back
finish
