# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2016,SC2034
#
# One published application on Docker or on Wherry, after machines/lib.sh and apps/lib.sh. Its file in apps/ begins with what it
# is, and defines these functions. The first runs in the empty project directory.
#
#   prepare     copies the published Compose file, and adds what its manual tells users to add. It does the same for both engines
#   set_up      optional: what a user does once after the first start
#   write N     stores content number N with a real client
#   has N       reads it back
#   scenario    optional: more cases, at the end
#
# An image is replaced by the file in images/ that has the last part of its name, or the name stand_ins[PART].
# Set keeps_data=no if the file has no volume for the content, and backs_up_live=no if its files may be copied only while it is stopped.

# shellcheck source=tests/e2e/lib/published/sources.sh
. "$top/tests/e2e/lib/published/sources.sh"
recipes=$top/tests/e2e/lib/published
built=$(realpath -m "$top/build/published")
docker_bin=$top/build/docker/bin

# --- for the files in apps/, in which $address is that of a machine with the published ports -------

# yaml_in MARKDOWN-FILE [N]: prints its first, or Nth, code block that has services.
yaml_in() {
    awk -v wanted="${2:-1}" '/^```/ {if (block ~ /(^|\n)services:/ && ++n == wanted) {printf "%s", block; found = 1}; block = ""; next}
        {block = block $0 "\n"} END {exit !found}' "$1"
}

http() { in_host 9 curl -sS --fail-with-body -m 60 --noproxy '*' "http://$address:$1" "${@:2}"; } # http PORT/PATH OPTION...
https() { in_host 9 curl -sS --fail-with-body -m 60 --noproxy '*' --connect-to "::$address:" "https://site.test:$1" "${@:2}"; }

# from_laptop IMAGE COMMAND...: a program of that image as a client on the LAN, in the project directory.
from_laptop() {
    in_host 9 unshare --mount --pid --kill-child sh -ec 'mount -t tmpfs client /mnt; mkdir /mnt/upper /mnt/work /mnt/root
        mount -t overlay -o "lowerdir=$0/$2:$0/base,upperdir=/mnt/upper,workdir=/mnt/work" client /mnt/root
        cd /mnt/root; mount --rbind /dev dev; mount -t proc proc proc; mount --bind "$1" src; : >etc/resolv.conf; shift 2
        exec chroot . /usr/bin/env -iC /src HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/opt/conda/bin "$@"' "$built" "$project" "$@"
}

# on_the_side IMAGE COMMAND...: the same in the background, until the application is removed.
on_the_side() {
    { flock -s 9 && from_laptop "$1" sh -c '"$@" & while [ -e .running ]; do sleep 1; done' sh "${@:2}"; } 9>>"$LAB_RUN/side.log" >&9 2>&1 &
}

# serve_project: the laptop serves the project directory on port 8000.
serve_project() { "$recipes/image.sh" busybox && on_the_side busybox busybox httpd -f -p 8000; }

# browse PORT/PATH OPTION...: with cookies and redirects.
browse() { http "$@" -L -b "$project.cookies" -c "$project.cookies"; }

# form_token PORT/PATH: prints the hidden field "token" of that page.
form_token() { browse "$1" | grep -oP 'name=.token. value=.\K[\w:]+' | sed -n 1p | grep .; }

inside() { "${engine}_exec" "$@"; } # inside SERVICE COMMAND...

# --- Docker, on machine 4 -------------------------------------------------------------------------

docker_cli() { on 4 "$docker_bin/docker" "$@"; }
docker_compose() { on 4 env -C "$project" "PWD=$project" "$docker_bin/docker-compose" "$@"; }
docker_exec() { docker_cli exec "$(docker_cli ps -qf "label=com.docker.compose.service=$1" -f "label=com.docker.compose.project=$app" | tail -1)" "${@:2}"; }
docker_deploy() { docker_compose up -d --pull never --no-build; }
docker_logs() { docker_compose ps -a && docker_compose logs --tail 200; }
docker_remove() { docker_compose down -v -t 1; }
docker_load() { docker_cli load -qi "$1" && docker_cli tag "$2" "$3"; } # docker_load ARCHIVE NAME NEW-NAME

docker_boot() {
    on 4 env "PATH=$docker_bin:/usr/sbin:/usr/bin" setsid -f dockerd --data-root "$LAB_DATA/4/docker" --config-file /dev/null \
        --dns "$PREFIX.254" --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$(host_cgroup 4)-docker" >>"$LAB_RUN/docker.log" 2>&1
    wait_for 60 Docker docker_cli ps
}

# Its user starts again what has no restart policy.
docker_reboot() {
    on 4 sh -c 'pid=$(cat /run/docker.pid) && kill "$pid" && tail -s 0.1 --pid="$pid" -f /dev/null' && docker_boot && docker_deploy
}

# --- Wherry, on machines 1 to 3, from the laptop --------------------------------------------------

wherry_exec() { client exec "$app.$1" "${@:2}"; }
wherry_deploy() { on 9 env -C "$project" "PWD=$project" wherry deploy --yes --pull; }
wherry_logs() { client ps "$app" && client logs --tail 200 "$app"; }
# A loaded tag belongs to one node, so it must move on the node that the client deploys through. That changes at a reboot.
wherry_load() { client image load "$1" && client image tag "$2" "$3"; }

wherry_remove() {
    local n
    client rm "$app" || return 1
    for n in 1 2 3; do client volume prune --all --node "n$n" || return 1; done
}

busiest_node() { client ps "$app" --json | jq -er 'map(select(.state == "running").node) | group_by(.) | max_by(length)[0][1:]'; }

wherry_reboot() {
    local n
    n=$(busiest_node) && save_installation "$n" && shut_down "$n" || return 1
    power_off "$n"
    power_on "$n" && eventually members_are n1 n2 n3
}

# The volumes always move, even if they are not on the drained node.
wherry_drain() {
    local n other said status=0
    n=$(busiest_node) || return 1
    for other in $((n % 3 + 1)) $(((n + 1) % 3 + 1)); do
        said=$(client volume move "$app" "n$other" 2>&1) && break
        prints 'nothing to move' echo "$said" || return 1
    done
    client node drain "n$n" && eventually lacks "^n$n running" client ps "$app" --format '{node} {state}' || status=1
    client node activate "n$n" && return $status
}

wherry_restore() {
    [ "$backs_up_live" = yes ] || client stop "$app" || return 1
    client backup now "$app" && wherry_remove && lacks "${app}_" client volume ls && client backup restore "$app" || return 1
    [ "$backs_up_live" = yes ] || client start --detach "$app"
}

# --- the life of an application -------------------------------------------------------------------

# The machines see $LAB_DATA, which may be on another file system.
offer_archive() { rm -f "$LAB_DATA/image.tar" && { ln "$1" "$LAB_DATA/image.tar" 2>/dev/null || cp "$1" "$LAB_DATA/image.tar"; }; }

load_version() { # load_version 1|2: under the names that the Compose file has
    local references reference image
    references=$(docker_compose config --images | sort -u) && [ -n "$references" ] || return 1
    for reference in $references; do
        image=${reference##*/} && image=${image%:*} && image=${stand_ins[$image]:-$image}
        "$recipes/image.sh" "$image" && offer_archive "$built/$image-$1.tar" &&
            "${engine}_load" "$LAB_DATA/image.tar" "stand-in/$image:$1" "$reference" || return 1
    done
}

is_updated() {
    local service found=
    for service in $(docker_compose config --services); do found+=$(inside "$service" cat /etc/image-version); done
    [[ $found == +(2) ]] || { echo "the containers have the versions '$found'"; return 1; }
}

first_start() { load_version 1 && "${engine}_deploy" && set_up; }
update() { load_version 2 && "${engine}_deploy" && eventually is_updated; }

is_in_use() {
    local n first=1
    [ "$keeps_data" = yes ] || first=$written
    for n in $(seq "$first" "$written"); do
        [ "$n" != "$written" ] || eventually write "$n" || { echo "content $n cannot be stored"; return 1; }
        eventually has "$n" || { echo "content $n is missing"; return 1; }
    done
}

works_after() {
    local log=$top/build/logs/published-$app-$engine.log
    "$1" && is_in_use && return
    mkdir -p "${log%/*}" && "${engine}_logs" >"$log" 2>&1
    echo "see $log"
    return 1
}

stage() { # stage WHAT FUNCTION: false once a case of this run has failed
    written=$((written + 1))
    test_case "$app on $engine works after $1" works_after "$2"
    [ "$failed" = "$failed_before" ]
}

new_project() (mkdir -p "$project" && cd "$project" && : >.running && prepare)

# shellcheck disable=SC2317 # defaults for the application's file
run_app() { # run_app APP docker|wherry
    local app=$1 engine=$2 address=$PREFIX.1 project=$LAB_DATA/projects/$2/$1 keeps_data=yes backs_up_live=yes written=0 failed_before=$failed
    local -A stand_ins=()
    [ "$app" != "${last_failed:-}" ] || { echo "skip $name: $app on $engine, because it has failed on the other engine"; return; }
    [ "$engine" = wherry ] || address=$PREFIX.4
    set_up() { :; }
    scenario() { :; }
    # shellcheck source=/dev/null
    . "$recipes/apps/$app.sh"
    test_case "$app has its files for $engine" new_project
    stage "its first start" first_start && stage "an update" update && stage "a reboot" "${engine}_reboot" &&
        { [ "$engine" = docker ] || { stage "a drain" wherry_drain && stage "a backup and a restore" wherry_restore; }; } && scenario
    [ "$failed" = "$failed_before" ] || last_failed=$app
    [ -z "${KEEP:-}" ] || return 0
    rm "$project/.running"
    flock -w 30 "$LAB_RUN/side.log" true # the next run needs the ports of what ran on the side
    test_case "$app is removed from $engine" "${engine}_remove"
}
