#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Setting a backup target, with bad input and a wrong key; backing up on request; what plan and status say.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"

begin backup-target 1
load busybox 1
offsite_start directory
url=$(offsite_url directory)
cd "$LAB_RUN" || exit 1
set_target() { w 1 backup target set "$@"; }
target() { w 1 backup target ls --json | jq -e ".[0] | $1"; }

writes_file() { w 1 backup "${@:2}" && w 1 backup inspect "./$1"; }
test_case "without a target, 'backup now' says how to set one and how to name a file" says "target set URL.*backup save \./now" w 1 backup now
test_case "a path names a file that is called like a subcommand" writes_file now ./now
test_case "--force with such a name still writes the file" writes_file target --force target
test_case "a mistyped subcommand says that it wrote a file" prints "wrote the file ./verfy, which has no volume data" w 1 backup verfy

test_case "a new target requires a URL" says "requires a URL" set_target
test_case "an unknown kind of URL is refused" says "s3:" set_target ftp://host/backups
test_case "S3 without an access key is refused" says "requires an access key" env -u AWS_SECRET_ACCESS_KEY \
    WHERRY_HOST="unix://$LAB_RUN/1/wherry.sock" "$WHERRY" backup target set "$(offsite_url s3)"
test_case "an option of another protocol is refused" says "applies only to SFTP" set_target --ssh-key now "$url"
test_case "an invalid schedule is refused" says "invalid schedule" set_target --schedule nightly "$url"
test_case "an unknown time zone is refused" says "Mars/Olympus" set_target --zone Mars/Olympus "$url"
test_case "an invalid name is refused" says "invalid name" set_target --name 'My Disk' "$url"
test_case "keeping nothing is refused" says "at least one" set_target --keep-{hourly,daily,weekly,monthly}=0 "$url"
test_case "--key-out overwrites no other file" says "exists and is not" set_target --key-out now "$url"
test_case "no refused command has created a repository" test ! -e "$(offsite_dir directory)"

mkdir "$LAB_DATA/media" && touch "$LAB_DATA/media/film"
file=$(
    compose shop <<YAML
services:
  db:
    image: demo/busybox:1
    command: sh -c "echo teapot >/var/lib/postgresql/data/orders; exec sleep 9999"
    init: true
    environment: {POSTGRES_USER: clerk, POSTGRES_PASSWORD: hunter2}
    volumes: ["data:/var/lib/postgresql/data", "cache:/cache", "$LAB_DATA/media:/media"]
volumes:
  data:
  cache: {x-wherry: {backup: false}}
YAML
)
w 1 deploy -f "$file" >/dev/null

first_set() {
    set_target --schedule off --key-out key "$url" | tee set.out &&
        grep -q "new repository" set.out && grep -q "and 1 volume (" set.out &&
        grep -q "host path $LAB_DATA/media of shop.db" set.out && grep -q "shop_cache (backup: false)" set.out &&
        exits 1 grep -qf key set.out && [ "$(stat -c %a key)" = 600 ]
}
test_case "setting a target says what is backed up, and writes the key for its owner alone" first_set
test_case "running it again shows the same key" prints "^    $(<key)\$" set_target "$url"
test_case "'target key' prints it" diff key <(w 1 backup target key)
test_case "a second URL does not replace the first" says "already has another URL" set_target "$url-2"
echo other >other.key
test_case "a wrong key is refused" says "another recovery key" set_target --key-file other.key "$url"

offsite_stop directory
test_case "settings change while the target is away" set_target --keep-daily 3 --limit 10M
test_case "and the other settings stay" target '.settings | .keep.daily == 3 and .keep.weekly == 4 and .schedule == "off"'
test_case "a missing repository is not created again" says "no longer at its URL" set_target "$url"
offsite_start directory

test_case "plan has no warning for a database without a dump" has_but_lacks "shop_data .*from a snapshot" "Warning: shop_data" w 1 plan -f "$file"
sed -i 's/backup: false/backup: "@weekly"/' "$file"
test_case "plan shows a changed schedule" says "update +shop_cache +backup schedule" w 1 plan --exit-code -f "$file"
test_case "an unknown name is refused" says "no stack or volume named 'shpo'" w 1 backup now shpo
test_case "a volume is backed up on request" prints "^shop_data: saved to default as [0-9a-f]{8} \(snapshot" w 1 backup now shop_data
listed() {
    w 1 backup ls --json | jq -e '.[] | select(.name == "shop_data") | .state == "ok" and .method == "snapshot" and .at_ms > 0' &&
        [ "$(w 1 backup ls -q shop)" = "$(w 1 backup ls --filter name=shop_data --format '{snapshot}')" ]
}
test_case "'backup ls' shows it, and finds its snapshot in the repository" listed
w 1 backup now -q state
test_case "an unknown stack is looked for in the backups" says "backup has no stack shpo" w 1 backup restore shpo

gets_project_file() {
    local project
    project=$(compose notes <<<'services: {app: {image: "demo/busybox:1", init: true, volumes: [./app.ini:/app.ini], command: [sleep, 1d]}}')
    echo deployed >"${project%/*}/app.ini"
    w 1 deploy -d -f "$project" && wait_for 20 "the task" w 1 exec notes.app sh -c 'echo changed >/app.ini' &&
        wait_for 20 "its backup" w 1 backup now notes:./app.ini &&
        w 1 backup get notes:./app.ini && diff app.ini - <<<changed && w 1 rm notes
}
test_case "a changed project file is downloaded as itself, not as an archive" gets_project_file
metrics() { in_host 1 curl -fsS http://127.0.0.1:7480/metrics; }
test_case "the metrics have its time" prints '^wherry_offsite_last_success_timestamp_seconds\{.*"shop_data"\} [0-9]{10}$' metrics

no_secrets() {
    w 1 support bundle.tar && grep -qa "$url" bundle.tar &&
        no_file_has -F "$(cat key)" bundle.tar "$LAB_RUN/1.log" "$LAB_DATA/1/raft" && grep -q "offsite.key: done" "$LAB_RUN/1.log"
}
test_case "the key is in no log or support bundle, and reading it is logged" no_secrets

test_case "removing the only target needs a confirmation" says "--yes" w 1 backup target rm default </dev/null
test_case "removing it deletes nothing" prints "Nothing was deleted" w 1 backup target rm --yes default
w 1 key rotate >/dev/null
test_case "a new cluster key does not open the old repository" says "pass its key with --key-file" set_target "$url"
printf '\xef\xbb\xbf  %s \r\n\r\n' "$(<key)" >edited.key
test_case "a key file that an editor has saved does" prints "existing repository" set_target --schedule off --key-file edited.key "$url"
finish
