#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Restores inside a running cluster: a volume, a file, downloads, and a stack.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"

begin restore 2
load busybox 2
file=$(compose shop <<'END'
services:
  web:
    image: demo/busybox:1
    command: [sh, -c, 'ls /data >>/tmp/starts; exec sleep 1d']
    init: true
    restart: "no"
    ports: ["8080:80"]
    secrets: [token]
    volumes: [data:/data, /scratch, /mnt:/host:ro]
    deploy: {placement: {constraints: [node.hostname == n2]}}
  report:
    image: demo/busybox:1
    command: ["true"]
    deploy: {mode: replicated-job}
    x-wherry: {schedule: "0 3 1 1 *"}
secrets:
  token: {file: token.txt}
volumes:
  data:
END
)
echo only-a-test >"${file%/*}/token.txt"

inside() { w 1 exec "$1" sh -c "$2"; }
web() { inside shop.web "$1"; }
first_backup() { w 1 backup ls shop_data --json | jq -er 'min_by(.at_ms).id[:8]'; }

back_up() {
    w 1 deploy -f "$file" &&
        web 'mkdir /data/sub; echo one >/data/a; echo deep >/data/sub/b; chown -R 70:71 /data; chmod 750 /data
            head -c 3000000 /dev/urandom >/data/big; echo slot >/scratch/s' &&
        use_target directory && w 1 backup now -q
}
test_case "a stack is backed up" back_up
[ "$failed" = 0 ] || finish

test_case "the list of a volume's backups has the size" prints ' 3(\.0)? ?MB ' w 1 backup ls shop_data

restores_in_place() {
    web 'echo two >/data/a; echo new >/data/c; chown 0:0 /data' &&
        prints '^Restoring shop_data from backup [0-9a-f]{8} of .*\((now|.* ago)\)' w 1 volume restore shop_data --at latest &&
        await_running shop.web &&
        prints '^one a big sub 70:71 750$' web 'echo $(cat /data/a) $(ls -A /data) $(stat -c "%u:%g %a" /data)'
}
test_case "a volume is restored under a running service, which starts again" restores_in_place

keeps_old_files() {
    local kept
    kept=$(kept_dir shop_data) && grep -x two "$kept/a" && grep -x new "$kept/c" &&
        prints "${kept##*/}" w 1 volume ls && w 1 volume prune --node n2 && w 1 volume old rm "${kept##*/}" && [ ! -e "$kept" ] &&
        wait_for 10 "the work directory to go" has_no_work_directory
}
test_case "the replaced files are kept in a volume until they are pruned" keeps_old_files

restores_one_path() {
    web 'echo changed >/data/sub/b; echo three >/data/a' && w 1 volume restore shop_data --at latest --path /sub/b &&
        await_running shop.web && prints '^deep three$' web 'echo $(cat /data/sub/b /data/a)' &&
        grep -x changed "$(kept_dir shop_data)/b"
}
test_case "--path restores one file and keeps the old one" restores_one_path

undoes_one_path() {
    local kept
    kept=$(w 1 volume old ls | awk '/sub.b replaced by backup/ {print $1}') && w 1 volume old restore "$kept" && await_running shop.web &&
        prints '^changed three a big sub$' web 'echo $(cat /data/sub/b /data/a) $(ls /data)' &&
        w 1 volume old restore "$(w 1 volume old ls | awk '/sub.b replaced by the old data/ {print $1}')" && await_running shop.web &&
        prints '^deep three$' web 'echo $(cat /data/sub/b /data/a)'
}
test_case "bringing that file back replaces only it" undoes_one_path

restores_database_file() {
    local sql=(python3 -c 'import os, sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
print([db.execute(query).fetchall() for query in sys.argv[2:]][-1], flush=True)
os._exit(0)' "$LAB_DATA/2/volumes/lite/app.db")
    w 1 volume create --node n2 lite &&
        "${sql[@]}" 'pragma journal_mode=wal' 'create table t as select 7' 'pragma wal_checkpoint(truncate)' &&
        w 1 backup now -q lite && "${sql[@]}" 'delete from t' &&
        w 1 volume restore lite --at latest --path app.db && prints 7 "${sql[@]}" 'select * from t' &&
        [ -s "$(kept_dir lite)/app.db-wal" ]
}
test_case "--path sets the newer journal of an SQLite database aside" restores_database_file

downloads() {
    local remote=(in_host 2 "$WHERRY" -H "$PREFIX.1" --token "$(w 1 token create -q laptop)")
    cd "$LAB_RUN" && prints '^sub/' "${remote[@]}" backup files shop_data && "${remote[@]}" backup get shop_data big &&
        cmp big "$LAB_DATA/2/volumes/shop_data/big" &&
        "${remote[@]}" backup get shop_data sub -o - | tar -xO | grep -x deep
}
test_case "files are listed, and a file and a directory are downloaded" downloads

restores_a_copy() {
    local out starts
    starts=$(web 'cat /tmp/starts') || return 1
    out=$(w 1 backup restore shop --as old 2>&1) || { echo "$out"; return 1; }
    echo "$out"
    grep 'published port 8080' <<<"$out" && grep 'host path /mnt' <<<"$out" && grep 'report: .*scheduled job' <<<"$out" &&
        await_running old.web &&
        prints '^one slot only-a-test a big sub$' inside old.web 'echo $(cat /data/a /scratch/s /run/secrets/token /tmp/starts)' &&
        prints '^three$' web 'cat /data/a' && [ "$(web 'cat /tmp/starts')" = "$starts" ] && exits 3 w 1 inspect old.report
}
test_case "a stack is restored under another name, with its data from the start, and the original runs on" restores_a_copy

# The command fails before the service is healthy, and after its work while control/refuse exists.
app() { inside notes.app "$1"; }
back_up_an_export() {
    mkdir "$LAB_DATA/control" && w 1 deploy -f "$(compose notes <<END
services:
  app:
    image: demo/busybox:1
    command: [sh, -c, 'rm -f /tmp/up; sleep 1; touch /tmp/up; exec sleep 1d']
    stop_grace_period: 0s
    healthcheck: {test: test -e /tmp/up, interval: 1s, start_period: 1m, start_interval: 200ms}
    volumes: [data:/data, "$LAB_DATA/control:/control:ro"]
    deploy: {placement: {constraints: [node.hostname == n2]}}
    x-wherry:
      backup:
        dump: echo export
        restore: test -e /tmp/up && cat >>/data/rows && test ! -e /control/refuse
volumes:
  data:
END
    )" && app 'echo file >/data/rows' && w 1 backup now -q notes && app 'echo newer >/data/rows'
}
loads_an_export() {
    back_up_an_export && w 1 volume restore notes_data --at latest && prints '^file export$' app 'echo $(cat /data/rows)'
}
test_case "a restore command gets the dump once the service is healthy on the restored files" loads_an_export

[ -n "${LONG:-}" ] || finish

retries_an_export() {
    touch "$LAB_DATA/control/refuse" && w 1 volume restore -d notes_data --at latest &&
        await_restore notes_data '.failures == 1' && rm "$LAB_DATA/control/refuse" &&
        await_restore notes_data '.phase == "done"' && prints '^file export$' app 'echo $(cat /data/rows)'
}
test_case "a restore command that failed runs again on the restored files" retries_an_export

undoes_an_export() {
    app 'echo newer >/data/rows' && touch "$LAB_DATA/control/refuse" &&
        says 'the restore command exited with code 1' w 1 volume restore notes_data --at latest &&
        await_running notes.app && prints '^newer$' app 'echo $(cat /data/rows)'
}
test_case "a restore command that keeps failing brings the old files back" undoes_an_export

refuses() {
    says 'no backup of shop_data that is old enough' w 1 volume restore shop_data --at '2 hours ago' &&
        says 'no backup of typo' w 1 volume restore typo --at latest &&
        says 'invalid path' w 1 volume restore shop_data --at latest --path ../x &&
        says 'was not restored' w 1 volume restore shop_data --at latest --path missing &&
        says 'in the backup: sub/none' w 1 backup files shop_data sub/none &&
        says 'restore it on n2, where it is now' w 1 volume restore shop_data --at latest --node n1 &&
        says 'has no dump' w 1 backup get shop_data --dump &&
        says 'already exists' w 1 backup restore shop &&
        prints '^three$' web 'cat /data/a'
}
test_case "impossible restores are refused, and change nothing" refuses

refuses_locked() { # refuses_locked ATTRIBUTE PATH OPTION...
    local file=$LAB_DATA/2/volumes/shop_data$2 before status=0
    before=$(tasks 1 shop.web | jq -c 'map([.id, .run])') && chattr "+$1" "$file" || return 1
    says "$file is .*chattr -$1" w 1 volume restore shop_data --at latest "${@:3}" || status=1
    chattr "-$1" "$file" && equal "$(tasks 1 shop.web | jq -c 'map([.id, .run])')" "$before" && return "$status"
}
test_case "a dry run finds that the backup lacks a path" says 'no such file in the backup: nope' w 1 volume restore shop_data --at latest --path nope --dry-run
test_case "an immutable file is named before the service stops" refuses_locked i /a
test_case "a dry run names an append-only file" refuses_locked a /big --dry-run
test_case "an immutable volume" refuses_locked i '' --dry-run
test_case "and the append-only directory of a path" refuses_locked a /sub --dry-run --path sub/b

sees_no_backups() {
    prints 'nothing to back up +- +- ' "$WHERRY" -H "$PREFIX.1" --token "$(w 1 token create -q --role deployer --stack none)" backup target ls
}
test_case "a token whose stacks have no volumes is told that there is nothing to back up" sees_no_backups

goes_back() {
    local kept
    w 1 volume restore shop_data --at latest && kept=$(kept_dir shop_data) && w 1 stop shop.web &&
        w 1 volume backup --node n2 "${kept##*/}" - | w 1 volume restore --force shop_data - &&
        w 1 start shop.web && prints '^three$' web 'cat /data/a'
}
test_case "the kept files can be put back" goes_back

reads_with_restic() {
    offsite_restic directory "$LAB_RUN/key" restore latest --path /volumes/shop_data --target "$LAB_RUN/plain" &&
        grep -x one "$LAB_RUN/plain/volumes/shop_data/data/a"
}
test_case "plain restic restores a volume's files" reads_with_restic

spares_other_stacks() {
    local other
    other=$(compose other <<<'{services: {app: {image: "demo/busybox:1", volumes: ["data:/data"], deploy: {replicas: 0}}},
        volumes: {data: {name: test_data}}}') && w 1 deploy -f "$other" &&
        says 'volume test_data, which other.app uses' w 1 backup restore shop --as test
}
test_case "a copy does not replace the volume of another stack" spares_other_stacks

restores_an_older_backup() {
    w 1 backup now -q shop_data && w 1 volume restore earlier --from shop_data --at "$(first_backup)" --node n1 &&
        grep -x one "$LAB_DATA/1/volumes/earlier/a"
}
test_case "an older backup is restored into a new volume" restores_an_older_backup

restores_a_slot_volume() {
    local volume
    volume=$(w 1 volume ls --json | jq -er '.[].name | select(startswith("_shop.web"))') &&
        web 'echo lost >/scratch/s' && w 1 volume restore "$volume" --at latest && await_running shop.web &&
        prints '^slot$' web 'cat /scratch/s'
}
test_case "an anonymous volume is restored" restores_a_slot_volume

brings_back_a_stack() {
    w 1 rm shop && w 1 backup now -q && w 1 volume rm --node n2 shop_data &&
        prints 'still exists and keeps its data' w 1 backup restore shop && await_running shop.web &&
        prints '^three only-a-test$' web 'echo $(cat /data/a /run/secrets/token)' &&
        w 1 plan --exit-code -f "$file"
}
test_case "a removed stack comes back as it was deployed" brings_back_a_stack

loses_a_node() {
    local lost
    lost=$(compose lost <<'END'
x-base: &base {image: "demo/busybox:1", command: [sleep, 1d], stop_grace_period: 0s}
services:
  named: {<<: *base, volumes: ["data:/data"]}
  slot: {<<: *base, volumes: [/data]}
  file: {<<: *base, volumes: ["./conf:/conf"]}
volumes: {data: {}}
END
    ) && echo deployed >"${lost%/*}/conf" && w 1 node pause n1 && w 1 deploy -f "$lost" && w 1 node activate n1 &&
        inside lost.named 'echo kept >/data/a' && inside lost.slot 'echo kept >/data/a' && inside lost.file 'echo kept >/conf' &&
        await_output 'lost:./conf' w 1 backup ls && w 1 backup now -q lost && host_kill 2
}
test_case "a node with backed-up data is lost" loses_a_node

advises() { # advises SERVICE PATTERN
    wait_for 90 "the advice" unwell "was backed up [0-9]+[sm] ago: $2" 1 && { w 1 why "$1" || true; } | grep -E "$2"
}
test_case "status and why name the command for a lost volume" advises lost.named '.*volume restore lost_data --at latest --node NODE'
test_case "status and why name the command for a lost project file" advises lost.file '.*backup get lost:./conf'
test_case "status and why name the command for a lost anonymous volume" advises lost.slot '.*volume restore _lost.slot[^ ]* --at latest'

follows_the_advice() {
    local volume
    volume=$({ w 1 why lost.slot || true; } | grep -o 'restore _lost[^ ]*') &&
        w 1 volume restore "${volume#* }" --at latest && await_output '^kept$' inside lost.slot 'cat /data/a' &&
        w 1 volume restore lost_data --at latest --node n1 && await_output '^kept$' inside lost.named 'cat /data/a' &&
        prints '^kept$' w 1 backup get lost:./conf -o - && lacks 'started without its data' allowing 1 w 1 status &&
        w 1 backup now -q "${volume#* }"
}
test_case "the advised commands bring the data back" follows_the_advice

finish
