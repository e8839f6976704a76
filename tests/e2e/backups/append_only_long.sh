#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Targets at which nodes cannot delete: a REST server, and S3 behind a proxy that acts as its policy.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/jobs.sh
. "$top/tests/e2e/lib/offsite/jobs.sh"
begin backup-append-only 1
rclone=$(offsite_rclone) || { echo "skip $name: it needs rclone 1.65 or newer on PATH, or micromamba"; finish; }
load busybox 1 && offsite_start s3 && host_net 204 && host_net 205 && mkdir "$LAB_DATA/rest" || exit 1
export RESTIC_REST_USERNAME=node RESTIC_REST_PASSWORD='only a/test@%:' XDG_CACHE_HOME=$LAB_DATA/cache
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=rest -addext "subjectAltName=IP:$PREFIX.204" \
    -keyout "$LAB_RUN/rest.key" -out "$LAB_RUN/rest.crt" 2>/dev/null
offsite_serve 204 "$rclone" serve restic --config /dev/null --append-only --cache-objects=false --addr "$PREFIX.204:8000" \
    --cert "$LAB_RUN/rest.crt" --key "$LAB_RUN/rest.key" --user node --pass "$RESTIC_REST_PASSWORD" "$LAB_DATA/rest"
cat >"$LAB_RUN/policy" <<END
listen s3
    mode http
    maxconn 100
    bind $PREFIX.205:9000
    http-request deny if METH_DELETE !{ path_beg /backups/repo/locks/ }
    server s3 $PREFIX.201:9000
END
offsite_serve 205 haproxy -n 100 -f "$LAB_RUN/policy"
wait_for 20 "the servers" eval 'offsite_listens 204 && offsite_listens 205' || exit 1
w 1 deploy -f "$(compose app <<'END'
services:
  web: {image: "demo/busybox:1", command: "sh -c 'echo row >/data/table; exec sleep 1d'", stop_signal: KILL, volumes: ["data:/data"]}
volumes: {data: {}}
END
)" >/dev/null || exit 1

use() { w 1 backup target set --replace --schedule off --keep-hourly 0 --keep-daily 1 --keep-weekly 0 --keep-monthly 0 --key-out "$LAB_RUN/key" "$@"; }
count() { find "$dir/$1" -type f | wc -l; }
direct() { restic -q --no-cache -r "$dir" --password-file "$LAB_RUN/key" "$@"; }
prune() { w 1 backup prune --key-file "$LAB_RUN/key" "$@"; }

is_recognized() { prints 'It is append-only' use "$@" && equal "$(count keys) $(count locks)" '1 0'; }
backs_up() { w 1 backup now app_data && prints row w 1 backup get app_data table -o - && equal "$(count locks)" 0; }
add_old_backups() {
    local cluster days root=$LAB_DATA/old
    cluster=$(direct snapshots --json | jq -r '.[0].hostname') && mkdir -p "$root"/{volumes/app_data,repo,usr,tmp} &&
        cp "$LAB_RUN/key" "$(command -v restic)" "$root" && ln -sf usr/lib usr/lib64 "$root" || return 1
    for days in 60 50 5; do
        unshare -m sh -c 'mount --bind "$1" "$2/repo" && mount --bind -r /usr "$2/usr" && shift && exec chroot "$@"' - "$dir" "$root" \
            /restic -q --no-cache -r /repo -p /key backup --host "$cluster" --time "$(date -d "$days days ago" '+%F %T')" /volumes/app_data || return 1
    done
}
only_marks() { add_old_backups && prints 'has 3 expired backups' w 1 backup prune && equal "$(count snapshots)" 4; }
prunes_from_here() {
    prints 'deleted 1 of 3' prune --repo "$1" && equal "$(count snapshots)" 3 && w 1 backup verify &&
        prints 'deleted 2 of 2' prune --repo "$1" --keep-days 0 && equal "$(count snapshots)" 1 && w 1 backup verify --read-all && w 1 status
}
try_target() { # try_target TITLE URL-THAT-DELETES ARGUMENT...
    test_case "$1: it is recognized, and left without a lock or a second key" is_recognized "${@:3}"
    test_case "$1: a volume is backed up and read" backs_up
    test_case "$1: the nodes only mark what has expired" only_marks
    test_case "$1: the laptop deletes it, which is no damage" prunes_from_here "$2"
}

rest=(--rest-ca "$LAB_RUN/rest.crt" "rest:https://$PREFIX.204:8000/repo")
RESTIC_REST_PASSWORD=wrong test_case "a wrong password is refused" says 'denied access' use "${rest[@]}"
hides_password() { not use "rest:https://$PREFIX.204:8001/repo" 2>"$LAB_RUN/said" && grep unreachable "$LAB_RUN/said" && lacks 'only(%20| )a|%6F' cat "$LAB_RUN/said"; }
test_case "an error does not show the password" hides_password
dir=$LAB_DATA/rest/repo
try_target REST "$dir" "${rest[@]}"
test_case "the laptop's restic gets a CA that was saved as UTF-16" \
    prints 'deleted 0 of 0' prune --repo "${rest[2]}" --ca <(iconv -t UTF-16 "$LAB_RUN/rest.crt")
test_case "an empty CA is refused by name" says 'ca: /dev/null is empty' prune --repo "${rest[2]}" --ca /dev/null

refuses_without_locks() { says 'locks/' use "s3:http://$PREFIX.205:9000/backups/strict" && [ ! -e "$(offsite_dir s3 strict)" ]; }
test_case "S3: a key that cannot remove locks is refused before anything is written" refuses_without_locks
dir=$(offsite_dir s3)
try_target S3 "$(offsite_url s3)" "s3:http://$PREFIX.205:9000/backups/repo"
test_case "S3: a key that can delete is not called append-only" eval 'lacks "It is append-only" use "$(offsite_url s3)" && says "omit --repo" prune --repo "$dir"'
finish
