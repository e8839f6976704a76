#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Files beside a Compose file that several checkouts, services or nodes have.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

begin pfiles 2
load busybox 1 2
token=$(w 1 token create -q root)
remote() { w 1 -H "$PREFIX.1" --token "$token" "$@"; }
put() { mkdir -p "${1%/*}" && echo "$2" >"$1"; }
project() { # project DIRECTORY: standard input is its services
    mkdir -p "$1"
    {
        echo 'x-box: &box {image: "demo/busybox:1", command: [sleep, "100000"], pull_policy: never, init: true, network_mode: none, deploy: {update_config: &fast {monitor: 1ms, parallelism: 2}}}'
        echo 'services:'
        cat
    } >"$1/compose.yaml"
}
inside() { w 1 exec "$1" sh -c "$2"; }
reads() { equal "$(inside "$1" "cat $2" | xargs)" "$3"; }

# --- several checkouts ----------------------------------------------------------------------------
laptop=$LAB_DATA/laptop/app ci=$LAB_DATA/ci/app
for checkout in "$laptop" "$ci"; do
    project "$checkout" <<<'  web: {<<: *box, volumes: ["./storage:/storage"]}'
    put "$checkout/storage/.gitignore" '*.jpg'
done
put "$laptop/storage/photos/a.jpg" photo
put "$laptop/storage/old.txt" old
from() { remote deploy --adopt --yes -f "$1/compose.yaml" "${@:2}"; }
files() { equal "$(inside app.web 'cd /storage; find . -type f | sort' | xargs)" "$1"; }
from "$laptop" >/dev/null
test_case "a checkout with only placeholders leaves the volume alone" prints 'only placeholder' from "$ci"
put "$ci/storage/new.txt" new
test_case "a checkout is told of the files that it never had" prints 'keeping 2 files' from "$ci"
test_case "files that a checkout never had are kept" files "./.gitignore ./new.txt ./old.txt ./photos/a.jpg"
mv "$ci/storage/new.txt" "$ci/storage/newer.txt"
from "$ci" &>/dev/null
test_case "its next deploy deletes only its own files" files "./.gitignore ./newer.txt ./old.txt ./photos/a.jpg"
rm "$laptop/storage/old.txt"
inside app.web 'echo edited >/storage/photos/a.jpg'
from "$laptop" &>/dev/null
test_case "the first checkout can still delete its files" files "./.gitignore ./newer.txt ./photos/a.jpg"
test_case "what a program changed meanwhile is kept" reads app.web /storage/photos/a.jpg edited
from "$laptop" --mirror &>/dev/null
test_case "--mirror deletes the files of other checkouts" files "./.gitignore ./photos/a.jpg"

# --- reading what others write --------------------------------------------------------------------
server=$LAB_DATA/server
project "$server/tls" <<'YAML'
  certbot: {<<: *box, volumes: ["./le:/le", "../media:/media"]}
  web: {<<: *box, volumes: ["./le/live/cert.pem:/cert.pem:ro", "./alias:/archive:ro"]}
YAML
project "$server/player" <<<'  web: {<<: *box, volumes: ["../media:/media:ro"]}'
put "$server/tls/le/archive/cert1.pem" first
put "$server/media/one" 1
mkdir "$server/tls/le/live"
ln -s ../archive/cert1.pem "$server/tls/le/live/cert.pem"
ln -s le/archive "$server/tls/alias"
w 1 deploy -d -f "$server/player/compose.yaml" >/dev/null
# A rename or mount anywhere on a busy machine makes openat2() fail when it follows the link.
interrupted() {
    WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock strace -o /dev/null -e trace=openat2 -e inject=openat2:error=EAGAIN:when=1..20 "$WHERRY" "$@"
}
test_case "a new writer is told of another stack's copy" prints 'player.web has a copy of' interrupted deploy -f "$server/tls/compose.yaml"
test_case "a read-only mount of another stack's directory is not copied" prints 'another service writes to it' w 1 deploy -f "$server/player/compose.yaml"
inside tls.certbot 'echo 2 >/media/two; echo renewed >/le/archive/cert2.pem; ln -sf ../archive/cert2.pem /le/live/cert.pem'
test_case "a reader sees what another stack writes" reads player.web /media/two 2
test_case "a reader sees what is written behind a link" reads tls.web /archive/cert2.pem renewed
restart_renews() {
    w 1 restart tls.web && reads tls.web /cert.pem renewed && return
    ls -l "$server/tls/le/live"
    w 1 ps -a tls.web
    inside tls.web 'grep cert.pem /proc/self/mountinfo'
    return 1
}
test_case "a restart follows a link to the renewed certificate" restart_renews
inside tls.certbot 'echo third >/le/archive/cert3.pem; ln -sf ../archive/cert3.pem /le/live/cert.pem; rm /le/archive/cert2.pem'
inside tls.web 'kill 1'
runs_again() { tasks 1 tls.web | jq -e 'any(.run == 2 and .state == "running")'; }
test_case "a task restarts although the link's old target is gone" wait_for 15 "its second run" runs_again
test_case "a task that has crashed follows the link too" reads tls.web /cert.pem third
mkdir "$LAB_DATA/laptop/player" && cp "$server/player/compose.yaml" "$LAB_DATA/laptop/player"
test_case "a remote deploy keeps the live directory" prints 'No changes' from "$LAB_DATA/laptop/player"
project "$LAB_DATA/laptop/viewer" <<<'  web: {<<: *box, volumes: ["../app/storage:/storage:ro"]}'
test_case "a remote plan warns of a copy that another stack writes to" prints 'does not show what app.web writes' remote plan -f "$LAB_DATA/laptop/viewer/compose.yaml"

# --- copies on several nodes ----------------------------------------------------------------------
site=$server/site
project "$site" <<<'  web: {<<: *box, deploy: {mode: global, update_config: *fast}, volumes: ["./html:/srv:ro"]}'
put "$site/html/index.html" one
mkdir "$site/html/many" && (cd "$site/html/many" && seq 300 | xargs touch)
modified() { # one time, of all tasks
    local task times
    times=$(for task in $(tasks 1 site.web | jq -r '.[] | select(.desired == "run") | .name'); do
        inside "$task" 'stat -c %Y /srv/index.html; stat -c %y /srv/index.html /srv/many/7'
    done | sort | uniq -c)
    equal "$(awk '{print $1}' <<<"$times" | sort | xargs)" "2 4" >&2 && awk '$1 == 2 {print $2}' <<<"$times"
}
w 1 deploy -f "$site/compose.yaml" >/dev/null
test_case "all nodes give a file the same time" modified
first=$(modified)
put "$site/html/index.html" two
w 1 deploy -f "$site/compose.yaml" >/dev/null
test_case "a changed file gets a later time" [ "$(modified)" -gt "$first" ]
test_case "a large old copy is deleted in the background" wait_for 60 "an empty trash" rmdir "$LAB_DATA/1/trash"
finish
