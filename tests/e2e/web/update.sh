#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An update, as the web UI sends it, of a stack that the command line deployed: it keeps all that it
# does not change, or it is refused.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
begin update 1
export XDG_CACHE_HOME=$LAB_RUN/cache XDG_CONFIG_HOME=$LAB_RUN/config
load busybox 1
admin=$(w 1 token create -q boss)
deployer=$(w 1 token create -q --role deployer)
viewer=$(w 1 token create -q --role viewer)
token=$admin

post() { in_host 1 curl -sS -m 120 -H "Authorization: Bearer $token" -d "$2" "127.0.0.1:7480/v1/$1"; }
open_files() { post compose.inspect "{\"name\": \"$1\"}"; }
as() { token=$1 "${@:2}"; }
has() { # has PATTERN COMMAND...
    local out
    out=$("${@:2}" 2>&1)
    grep -qE -- "$1" <<<"$out" || { echo "no '$1' in: $out"; return 1; }
}
# update [FILTER]: deploy the stored text, changed by the jq FILTER. Prints the status and the output.
update() {
    local job out
    out=$(post compose.start "$(open_files shop | jq "{text, revision, stack: \"shop\", deploy: true} | ${1:-.}")")
    job=$(jq -ce 'select(.job) | .wait_ms = 30000' <<<"$out") || { echo "$out"; return 1; }
    while out=$(post compose.progress "$job") && [ "$(jq .done <<<"$out")" = false ]; do :; done
    jq -r '"status \(.status) \(.text)"' <<<"$out" | tr '\n' ' '
}
with_file() { update ".files = [{name: \"$1\", data: \"$(printf %s "$2" | od -An -v -tx1 | tr -d ' \n')\"}]"; }
spec() { w 1 inspect "shop.$1" | jq -c ".[0].spec | ${2:-.}"; }
# All of the services but their environments.
rest() { spec web 'del(.environment)' && spec worker && spec extra; }

cd "$(dirname "$(compose shop <<'YAML'
# The shop's own comment.
include: [parts/extra.yaml]
x-idle: &idle {command: [sleep, "100000"], stop_grace_period: 1ms, x-wherry: {drain: 0s}}
services:
  web:
    <<: *idle
    image: demo/busybox:1
    env_file: web.env
    environment: {COLOR: "${COLOR}", FROM_SHELL: "${FROM_SHELL:?}", VERSION: one}
    volumes: ["./site:/site:ro", "./site/uploads:/uploads"]
    secrets: [key, password]
  worker:
    <<: *idle
    build: {context: worker, secrets: [npm]}
    profiles: [jobs]
secrets:
  key: {file: key.txt}
  password: {environment: PASSWORD}
  npm: {environment: NPM_TOKEN}
YAML
)")" || exit 1
mkdir -p parts site/uploads worker
printf 'COLOR=red\r\nPASSWORD=sesame-1\nNPM_TOKEN=sesame-2\nUNUSED=sesame-3\n' >.env
echo 'FROM_FILE=yes' >web.env
echo sesame-4 >key.txt
echo hello | tee site/index.html site/uploads/first >/dev/null
printf 'FROM demo/busybox:1\nCOPY Dockerfile /\n' >worker/Dockerfile
echo 'services: {web: {environment: {OVERRIDE: first}}}' >compose.override.yaml
echo 'services: {extra: {image: "demo/busybox:1", deploy: {replicas: 0}}}' >parts/extra.yaml
deploy() { FROM_SHELL=shell "$WHERRY" -H "$PREFIX.1" --token "$admin" deploy --profile jobs "$@"; }
test_case "the command line deploys" deploy
before=$(rest)

test_case "the editor gets the real file" diff compose.yaml <(open_files shop | jq -j .text)
names() { open_files shop | jq -c '[[.files[].name], .kept_files, .kept_variables, .options | sort]'; }
test_case "and the names of the rest that was used" [ "$(names)" = \
    '[["compose.override.yaml","parts/extra.yaml"],["key.txt","web.env"],["COLOR","FROM_SHELL","PASSWORD"],["--profile jobs"]]' ]
test_case "but no value" lacks "sesame|$(printf sesame | od -An -tx1 | tr -d ' ')" open_files shop
test_case "a viewer gets nothing" has 'requires the deployer role' as "$viewer" open_files shop
test_case "nothing is on disk unencrypted" no_file_has -E "sesame|own comment" "$LAB_DATA/1/raft"

test_case "an update without a change has nothing to do" has 'status 0 Nothing to do' update
test_case "and the command line still has nothing to do" has 'Nothing to do' deploy
test_case "an edit is deployed" has 'status 0 update +shop.web +environment' update '.text |= sub("VERSION: one"; "VERSION: two")'
test_case "history names the token" [ "$(w 1 history --json shop.web | jq -r '.[-1].by')" = "token boss" ]
w 1 key rotate >/dev/null
test_case "a variable is changed, after a key rotation" has 'status 0' update '.variables = "COLOR=blue"'
test_case "an override file is edited" has 'status 0' with_file compose.override.yaml 'services: {web: {environment: {OVERRIDE: second}}}'
test_case "each edit builds on the last" [ "$(spec web '.environment | sort | join(" ")')" = \
    '"COLOR=blue FROM_FILE=yes FROM_SHELL=shell OVERRIDE=second VERSION=two"' ]
test_case "mounts, secrets and the built image are as they were" [ "$(rest)" = "$before" ]

revision=$(open_files shop | jq .revision)
advice="run 'wherry deploy' in .*/shop"
test_case "a new mount is refused" has "status [1-9].*mount of ./other is new or changed.*$advice" update '.text |= sub("./site:"; "./other:")'
test_case "a changed build is refused" has "status [1-9].*build settings of worker are new or changed.*$advice" update '.text |= sub("context: worker"; "context: .")'
test_case "a mounted file cannot be replaced" has 'status [1-9].*site/index.html would have no effect' with_file site/index.html new
test_case "an unused variable is refused" has 'status [1-9].*variable COLUR would have no effect' update '.variables = "COLUR=x"'
test_case "a mistake has its file and line" has 'status [1-9].* compose.yaml:7:' update '.text |= sub("image:"; "imge:")'
test_case "an edit of older files is refused" has 'was deployed again since' update '.revision -= 1'
test_case "none of them changed the stack" [ "$(open_files shop | jq .revision)" = "$revision" ]
test_case "a secret is replaced by a file of its name" has 'status 0 update +shop.web +secrets' with_file key.txt other
test_case "a strict deploy that would undo the edits is refused, and names their author" \
    has 'undoes what token boss changed in the web UI.*COLOR' deploy -d --strict
test_case "and the edits stay" has COLOR=blue spec web .environment
test_case "the stack still belongs to its directory" has 'update +shop.web' deploy -d

other() { w 1 deploy -d -f "$(compose "$1" <<<"services: {a: {image: 'demo/busybox:1', deploy: {replicas: 0}, $2}}")" >/dev/null; }
other plain 'init: true'
other host 'privileged: true'
other large "labels: {a: b}}, #$(printf '%0140000d' 0)"$'\n'" b: {image: 'demo/busybox:1', deploy: {replicas: 0}"
test_case "a deployer gets the files of a plain stack" has 'init: true' as "$deployer" open_files plain
test_case "but not those of a stack with access to its node" has '^\["",".*files requires the admin role' \
    jq -c '[.text, .problem]' <(as "$deployer" open_files host)
test_case "nor an update of it" has 'files requires the admin role' as "$deployer" update '.stack = "host" | .revision = 1'
test_case "files that are too large are deployed, and the editor says so" has 'too large to store' open_files large

paste_saving() { # paste_saving VERSION
    update "{stack: \"saved\", deploy: true, text: ({\"x-wherry\": {\"backup-before-deploy\": true}, volumes: {data: {}}, services: {a: {
        image: \"demo/busybox:1\", command: \"sh -c 'echo $1 >/data/v; exec sleep 1d'\", stop_signal: \"KILL\", volumes: [\"data:/data\"]}}} | tojson)}"
}
backs_up_first() {
    use_target directory && has 'status 0' paste_saving v1 && soon outputs v1 w 1 exec saved.a cat /data/v &&
        has 'status 0.*saved_data: saved to default' paste_saving v2 && prints '^2 .*backed up first' w 1 history saved &&
        outputs v1 offsite_restic directory "$LAB_RUN/key" dump --path /volumes/saved_data latest /volumes/saved_data/data/v
}
test_case "with backup-before-deploy, a pasted file is deployed after a backup" backs_up_first
finish
