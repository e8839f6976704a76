#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Members of the previous release and of this one: what is new waits for all of them, and an old one
# never diverges.
. "$(dirname "$0")/../lib.sh"
name=level
. "$top/tests/release/previous.sh"
next=$WHERRY WHERRY=$previous/wherry
begin level 3
old=$previous_level new=$current_level

level() { w "$1" status --json | jq '.[0].level'; }
level_is() { [ "$(level "$1")" = "$2" ]; }
everywhere() { level_is 1 "$1" && level_is 2 "$1" && level_is 3 "$1"; }
upgrade() { stop_for_upgrade "$1" && WHERRY=$next daemon_start "$1" && caught_up "$1"; }
dead() { ! daemon_alive "$1"; }
file=$(compose new <<<'services: {web: {image: demo/web:1, scale: 0, x-wherry: {ingress: "http://new.test:80"}}}')
load web 1
use() { WHERRY=$next w 1 deploy -d -f "$file"; }

test_case "the previous release founds a cluster of its level" wait_for 20 "level $old" everywhere $old
upgrade 2
test_case "a member of this one runs among others" wait_for 30 "three members" members_up 1 3
upgrade 1
wait_for 30 "three members" members_up 1 3 >/dev/null
# One that leads proposes what it knows: a member that does not know what is new has nothing to refuse.
[ "$(leader 1)" != 3 ] || { stop_for_upgrade 3 && daemon_start 3; }
wait_for 30 "three members" members_up 1 3 >/dev/null
if [ "$old" -lt 9 ]; then # sites came with feature level 9
    test_case "what is new is refused" wait_for 20 "n3 alone to be named" says "(cannot use this feature until all nodes support it|waits until all members know it): n3 has version" use
else
    test_case "features of the previous release work in a mixed cluster" wait_for 20 "the deploy" use
fi
joined=$(compose joined <<<'services: {a: {image: demo/web:1, scale: 0}, b: {image: demo/web:1, scale: 0, pid: "service:a"}}')
warns_of_pid() { local out && out=$(WHERRY=$next w 1 deploy -d -f "$joined" 2>&1) && grep "version 0.10 on all nodes" <<<"$out"; }
[ "$old" -ge 10 ] || test_case "pid: service:NAME is still ignored with a warning" wait_for 20 "the deploy" warns_of_pid
level_stays() { for _ in 1 2 3 4 5; do everywhere $old || return 1; done; }
test_case "the level stays while one does not know it" level_stays

# The last node boots this release on trial: its daemon sees the files that the OS image would have.
os=$LAB_DATA/os
mkdir -p "$os"/{lib/wherry-os,run/wherry-os,host}
printf 'VERSION=new-1\nBUILT=%s\n' "$(date -d '100 days ago' +%s)" >"$os/lib/wherry-os/release"
touch "$os/run/wherry-os/trial"
for entry in /run/*; do [ "$entry" = /run/wherry-os ] || ln -s "$os/host/${entry##*/}" "$os/run/"; done
cat >"$os/wherry" <<'SCRIPT'
#!/bin/sh
[ -n "$OWN_MOUNTS" ] || OWN_MOUNTS=1 exec unshare --mount "$0" "$@"
os=${0%/*}
# Drop the mounts of other labs, or this namespace would keep their file systems busy.
awk '$5 ~ /wherry-/ {print $5}' /proc/self/mountinfo | tac | xargs -r umount -ln 2>/dev/null
mount -t overlay -o "lowerdir=$os/lib:/usr/lib" none /usr/lib &&
    mount --rbind /run "$os/host" && mount --rbind "$os/run" /run && exec "$NEXT" "$@"
SCRIPT
chmod +x "$os/wherry"
try_image() { stop_for_upgrade 3 && NEXT=$next WHERRY=$os/wherry daemon_start 3 && caught_up 3; }
never_raised() { try_image && ! succeeds_within 4 level_is 1 $new; }
falls_back() { stop_for_upgrade 3 && daemon_start 3 && caught_up 3 && everywhere $old; }
reports() { WHERRY=$next w 1 status --json | jq -e --arg reason "$1" 'any(.. | objects; .reason == $reason and .about == "n3")'; }
is_kept() { WHERRY=$next w 1 node ls --json | jq -e '.[] | select(.name == "n3").os_image | .version == "new-1" and (.on_trial | not)'; }
test_case "the level stays while a node is on trial" never_raised
test_case "so that node can fall back to the previous release" falls_back
try_image
rm "$os/run/wherry-os/trial"
test_case "when all know it, it is raised" wait_for 30 "level $new" everywhere $new
test_case "the node reports its OS image" wait_for 20 "the image" is_kept
test_case "and status says that the image is outdated" wait_for 20 "the warning" reports os_image_outdated
test_case "what is new is used" use

# One that goes back must stop: the log has what it does not know.
daemon_stop 3
daemon_start 3
test_case "a member that goes back stops" wait_for 30 "its end" dead 3
test_case "and says why" grep -qE "of level $new, and this .* knows $old|version $new is not (known|supported)" "$LAB_RUN/3.log"
WHERRY=$next daemon_start 3
test_case "upgraded again, it runs on" wait_for 30 "three members" members_up 1 3

host_up 4
token=$(w 1 token -q)
test_case "a machine that is too old may not join" says "is too old: it supports feature level $old" w 4 join "$PREFIX.1:7400" --token "$token"
finish
