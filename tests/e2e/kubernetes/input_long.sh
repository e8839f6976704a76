#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Manifests from a pipe, the web UI and git; passwords that a chart draws; and 'wherry convert'.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin kube-in 1
# shellcheck source=tests/e2e/lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"
load busybox 1
mkdir -p "$LAB_RUN/home" && cd "$LAB_RUN/home" || exit 1

# render [LOG_LEVEL]: what 'helm template' prints, with new passwords each time.
render() {
    local password name
    password=Pw1$(openssl rand -hex 8)
    cat <<YAML
---
# Source: shop/templates/secret.yaml
apiVersion: v1
kind: Secret
metadata: {name: db, labels: {app.kubernetes.io/instance: shop}}
data: {password: $(printf %s "$password" | base64)}
---
# Source: shop/templates/config.yaml
apiVersion: v1
kind: Secret
metadata: {name: conf}
stringData:
  OAUTH_ENABLED: "${LOGIN:-false}"
  app.ini: |
    log = ${1:-info}
    login = ${LOGIN:-false}
    url = db://shop:$password@db/shop
    session = Key1$(openssl rand -hex 16)
YAML
    for name in db web; do
        cat <<YAML
---
# Source: shop/templates/$name.yaml
apiVersion: apps/v1
kind: Deployment
metadata: {name: $name}
spec:
  selector: {matchLabels: {app: $name}}
  template:
    metadata: {labels: {app: $name}, annotations: {checksum/secret: "$RANDOM$RANDOM"}}
    spec:
      terminationGracePeriodSeconds: 0
      volumes: [{name: conf, secret: {secretName: conf}}]
      containers:
        - name: $name
          image: demo/busybox:1
          command: [sleep, "100000"]
          volumeMounts: [{name: conf, mountPath: /conf}]
          env:
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
            - {name: LITERAL, value: "\${HOME}"}
YAML
    done
}
has() { # has PATTERN COMMAND...: succeeds, and prints the pattern
    local out
    if ! out=$("${@:2}" 2>&1) || ! grep -qE -- "$1" <<<"$out"; then
        echo "failed, or no '$1' in: $out"
        return 1
    fi
}
piped() { render "${LEVEL:-}" | w 1 "$@" -f -; }
variable() { w 1 exec "${2:-shop.web}" sh -c "echo \"\$$1\""; }
config() { w 1 exec shop.web cat /conf/app.ini; }
agree_on() { [ "$(variable PASSWORD shop.db)" = "$1" ] && has "shop:$1@db" config; }
both_run() { running_is 1 shop.db 1 && running_is 1 shop.web 1; }

# --- passwords
test_case "a rendered chart deploys under its release's name" piped deploy
test_case "variables of the shell are not substituted" test "$(variable LITERAL)" = "\${HOME}"
first=$(variable PASSWORD) session=$(config | grep session)
test_case "the secrets agree" agree_on "${first:-none}"
test_case "a second rendering plans nothing" has "No changes" piped plan --exit-code
test_case "and says what it keeps" has "keeping the stored values of .*shop_db.password" piped deploy
LEVEL=debug LOGIN=true
test_case "a changed setting is deployed" piped deploy
test_case "and arrives" has "log = debug" config
test_case "so does a switch whose name suggests a credential" has "^true$" w 1 exec shop.web cat /conf/OAUTH_ENABLED
test_case "also in the other key" has "login = true" config
test_case "beside the first password" agree_on "$first"
test_case "the stack is removed" w 1 rm shop
test_case "and deployed again" piped deploy
test_case "with the first password" agree_on "$first"
test_case "an unknown secret cannot be replaced" says "cannot replace secret 'nope'" piped deploy --replace-secret nope
test_case "a setting may be named although it is not kept" piped plan --replace-secret conf.OAUTH_ENABLED
test_case "a password is replaced on request" piped deploy --replace-secret db.password
second=$(variable PASSWORD)
test_case "by another one" test "$second" != "$first"
test_case "in all secrets" agree_on "$second"
test_case "while other drawn values stay" has "^$session\$" config

# --- a password that is also outside of Secrets
render_plain() {
    local password
    password=Pw1$(openssl rand -hex 8)
    cat <<YAML
# Source: plain/templates/all.yaml
apiVersion: v1
kind: Secret
metadata: {name: db, labels: {heritage: Helm}}
stringData: {password: $password}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: conf}
data: {url: "db://app:$password@db/app"}
---
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{name: conf, configMap: {name: conf}}]
  containers:
    - name: app
      image: demo/busybox:1
      command: [sh, -c, "echo $password >/tmp/argument; exec sleep 100000"]
      volumeMounts: [{name: conf, mountPath: /conf}]
      env:
        - {name: PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
        - {name: URL, valueFrom: {configMapKeyRef: {name: conf, key: url}}}
YAML
}
plain() { render_plain | w 1 "$@" -f - plain; }
# shellcheck disable=SC2016 # the container expands these
plain_agrees() {
    local url="db://app:$1@db/app"
    [ "$(w 1 exec plain.app sh -c 'echo $PASSWORD $URL $(cat /conf/url /tmp/argument)')" = "$1 $url $url$1" ]
}
viewer_plans() { render_plain | "$WHERRY" -H "$PREFIX.1" --token "$(w 1 token create -q --role viewer)" plan -f - plain; }
test_case "a chart with its password in a ConfigMap and a command deploys" plain deploy
first=$(variable PASSWORD plain.app)
test_case "its second rendering plans nothing" has "No changes" plain plan --exit-code
test_case "a viewer's plan puts the stored password into no plain text" has "update +plain.app .*environment" viewer_plans
test_case "it is removed" w 1 rm plain
test_case "a new deploy says where the password is not encrypted" has "in config plain_conf.url, service app, where" plain deploy
test_case "and has the first one everywhere" wait_for 30 "the password" plain_agrees "${first:-none}"

# --- a Compose secret that is named like a key of a chart
by_compose() { # by_compose VALUE
    local file
    file=$(
        compose own <<'YAML'
services:
  app: {image: "demo/busybox:1", command: [sleep, "100000"], stop_grace_period: 0s, secrets: [db.password]}
secrets: {db.password: {environment: VALUE, x-wherry: {keep: true}}}
YAML
    )
    VALUE=$1 w 1 deploy -f "$file" own
}
stays() { by_compose changeme && by_compose database && has "^changeme$" w 1 exec own.app cat /run/secrets/db.password; }
test_case "'keep' in a Compose file keeps a value that does not look random" stays

# --- more than one deploy can send
large() {
    local key
    printf '%s\n' 'apiVersion: v1' 'kind: Pod' 'metadata: {name: app}' 'spec:' '  volumes: [{name: v, configMap: {name: c}}]' \
        '  containers: [{name: app, image: "demo/busybox:1", volumeMounts: [{name: v, mountPath: /v}]}]' --- \
        'apiVersion: v1' 'kind: ConfigMap' 'metadata: {name: c}' 'data:'
    for key in $(seq 11); do printf '  k%d: "%0*d"\n' "$key" $(((400 + key) << 10)) 0; done
}
test_case "a deploy that is too large names the limit and the largest config" \
    says "limit 4 MiB.* large_c.k11 " w 1 deploy -f - large < <(large)

# --- a command that failed before the pipe
cut_off() { render | sed '/templates\/web.yaml/,$d'; }
from() { "$1" | w 1 deploy -f - "${@:2}"; }
mid_line() { render | head -c -30; }
test_case "empty input is refused" says "input is empty" from true --prune --yes shop
test_case "half a line is refused" says "was cut off" from mid_line --prune --yes
test_case "a prune asks first" says "shop.web is not in the manifests" from cut_off --prune
test_case "nothing was removed" both_run
cut_off >../cut.yaml
on_terminal() { # on_terminal ANSWER
    echo "$1" | timeout 120 script -qec "cat ../cut.yaml | $WHERRY -H unix://$LAB_RUN/1/wherry.sock deploy -f - --prune" /dev/null
}
test_case "the terminal can say no" says aborted on_terminal n
test_case "or yes" has "remove +shop.web" on_terminal y
test_case "the whole chart brings it back" piped deploy

# --- convert
test_case "convert writes a Compose file" piped convert -o compose.yaml
test_case "without the secrets" lacks "Pw1|Key1" cat compose.yaml
test_case "which only their owner can read" test "$(stat -c %a shop.secrets shop.secrets/db.password | xargs)" = "700 600"
test_case "its deploy has nothing to do" has "Nothing to do" w 1 deploy
test_case "it is not replaced by accident" says "already exists" piped convert -o compose.yaml
test_case "--json lists the files" has '"./shop.secrets/db.password"' piped convert --json
test_case "a pipe gets no secrets" lacks "Pw1|Key1" piped convert
rm -r compose.yaml shop.secrets

# --- the web UI
token=$(w 1 token create -q boss)
post() { in_host 1 curl -sS -m 120 -H "Authorization: Bearer $token" -d "$2" "127.0.0.1:7480/v1/$1"; }
open_files() { post compose.inspect "{\"name\": \"$1\"}"; }
send() { # send REQUEST: prints the output, and fails as the command does
    local job out
    job=$(post compose.start "$1" | jq -ce 'select(.job) | .wait_ms = 30000') || return 1
    while out=$(post compose.progress "$job") && [ "$(jq .done <<<"$out")" = false ]; do :; done
    jq -r .text <<<"$out"
    [ "$(jq .status <<<"$out")" = 0 ]
}
shown() { open_files "$1" && w 1 inspect "$1.web" && w 1 history "$1.web" --json && w 1 events --json; }
piped deploy >/dev/null 2>&1
test_case "the editor shows the translation" has "services:" open_files shop
test_case "no secret is shown anywhere" lacks "Pw1|Key1" shown shop
test_case "the editor deploys it unchanged" has "Nothing to do" send "$(open_files shop | jq '{text, revision, stack: "shop", deploy: true}')"
test_case "or takes a new rendering" has "Nothing to do" send "$(open_files shop | jq --arg text "$(render debug)" '{$text, revision, stack: "shop", deploy: true}')"
test_case "pasted manifests are deployed" has "create +paste.web" send "$(jq -n --arg text "$(render)" '{$text, stack: "paste", deploy: true}')"
test_case "and stored as their translation" has "services:" open_files paste
test_case "without their secrets" lacks "Pw1|Key1" shown paste

# --- a key that ends with a newline, and a claim that a later deploy forgets
keeper() { # keeper VOLUME
    w 1 deploy -f - keeper <<YAML
{apiVersion: v1, kind: Secret, metadata: {name: s}, data: {key: $(echo key | base64)}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}
---
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  terminationGracePeriodSeconds: 0
  volumes: [{name: data, $1}]
  containers:
    - name: app
      image: demo/busybox:1
      command: [sleep, "100000"]
      volumeMounts: [{name: data, mountPath: /data}]
      env:
        - {name: KEY, valueFrom: {secretKeyRef: {name: s, key: key}}}
        - {name: QUOTED, value: "<\$(KEY)>"}
YAML
}
test_case "a pod gets a key and a claim" keeper "persistentVolumeClaim: {claimName: data}"
test_case "the key keeps its newline" test "$(variable "{KEY}\$QUOTED" keeper.app)" = $'key\n<key\n>'
test_case "a deploy says that the claim is gone" has "/data gets no volume instead of volume keeper_data" keeper "emptyDir: {}"

# --- a bundle
render >../chart.yaml
test_case "a bundle takes manifests" has "stack shop" w 1 bundle --no-packages --images "$top/build/images/busybox.tar" -o ../shop.bundle ../chart.yaml
test_case "and only its owner can read it" test "$(stat -c %a ../shop.bundle)" = 600

# --- git
git_server_start https
repository cloned
mkdir "$work/cloned/k8s" && render >"$work/cloned/k8s/all.yaml" && push cloned
test_case "a git source can be a folder of manifests" w 1 git add cloned "$https/cloned" --dir k8s "${trust[@]}"
test_case "which is deployed" deployed cloned

finish
