#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A stack from git, with data and a generated password, through the life of its cluster: the upgrade from
# release 0.9.0, new commits, a reboot, and a restore after all machines are lost.
# shellcheck disable=SC2317,SC2154
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
name=git-lifecycle
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
current=$WHERRY
WHERRY=$previous/wherry
begin git-lifecycle 3
load busybox 1 2 3
WHERRY=$current
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
git_server_start https
repository private
mkdir "$work/private/uploads"
echo logo >"$work/private/uploads/logo"

version() { # version TEXT: write the Compose file, and push it
    cat >"$work/private/compose.yaml" <<YAML
services:
  db:
    image: demo/busybox:1
    command: [sleep, "100000"]
    stop_grace_period: 0s
    environment: {VERSION: $1}
    secrets: [{source: password, x-wherry: {env: PASSWORD}}]
    volumes: [data:/data, ./uploads:/uploads]
    deploy: {update_config: {monitor: 1ms}}
secrets: {password: {x-wherry: {generate: 32}}}
volumes: {data: {}}
YAML
    push private
}
add() { w "$1" git add shop "$https/private" "${trust[@]}" --interval 1h --token-stdin <"$server/token"; }
in_db() { w "$at" exec shop.db sh -c "$1"; }
# shellcheck disable=SC2016 # for the container's shell
holds() { in_db '[ $VERSION = '"$1"' ] && [ "$(cat /data/password)" = "$PASSWORD" ] && grep photo /uploads/photo && grep logo /uploads/logo'; }
keeps_its_data() { wait_for 60 "version $1 with its data" holds "$1" || holds "$1"; }

# --- the upgrade ----------------------------------------------------------------------------------
upgrade() { stop_for_upgrade "$1" && daemon_start "$1" && wait_for 60 "three nodes" members_up "$1" 3; }
version v1
upgrade 2
test_case "an old node refuses a source" says "upgrade" add 1
test_case "so does a new node while others are old" says "upgrade" add 2
for n in 1 2; do
    test_case "a generated secret is refused on n$n" says "upgrade|support this feature first|until all nodes support it" w "$n" deploy -f "$work/private/compose.yaml" shop
done
site plain v1
test_case "an ordinary file is deployed through the new node" w 2 deploy -f "$work/plain/compose.yaml"
test_case "and rolled out again through an old one" w 3 restart plain
upgrade 3 && upgrade 1 && wait_for 60 "the new feature level" shows "feature level $current_level" w 1 status
test_case "after the upgrade the source is added" add 1

# --- commits and a reboot -------------------------------------------------------------------------
# shellcheck disable=SC2016
in_db 'echo $PASSWORD >/data/password && echo photo >/uploads/photo'
version v2 && w 1 git sync shop >/dev/null
test_case "a new commit keeps the volume, the uploads and the password" keeps_its_data v2

home=$(tasks 1 shop.db | jq -r 'map(select(.state == "running"))[0].node[1:]')
at=$((home % 3 + 1))
host_kill "$home"
echo other >"$work/private/uploads/photo" && push private
is_down() { w "$at" node ls --format '{name} {status}' | grep -x "n$home down"; }
wait_for 60 "the node to be down" is_down
test_case "a commit waits while the volume cannot be compared" says "cannot compare" w "$at" git sync shop
host_boot "$home"
test_case "it is refused once the node is back" becomes shop '.stack.error | contains("would replace photo")'
test_case "and the upload is as it was" keeps_its_data v2
rm "$work/private/uploads/photo"
at=1

for n in 1 2 3; do host_kill "$n"; done
version v3
for n in 1 2 3; do host_boot "$n"; done
test_case "a commit from during a power cut is deployed afterwards" keeps_its_data v3

# --- all machines are lost ------------------------------------------------------------------------
backs_up() { deployed shop private && use_target sftp && w 1 backup now; }
test_case "the cluster is backed up" backs_up
for n in 1 2 3; do host_down "$n"; done
version v4
host_up 4
at=4
mapfile -t options < <(offsite_options sftp)
test_case "it is restored on another machine" \
    w 4 restore --from "$(offsite_url sftp)" "${options[@]}" --key-file "$LAB_RUN/key" --start
test_case "the stack is back at the commit of the backup" keeps_its_data v3
test_case "its source is paused" source_is shop '.state == "paused"'
w 4 git resume shop >/dev/null
test_case "it resumes with the stored token, and the data stays" keeps_its_data v4
finish
