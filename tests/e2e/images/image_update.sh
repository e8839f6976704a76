#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Newer images in a real registry: wherry image outdated, and x-wherry.update with its way back.
. "$(dirname "$0")/../lib.sh"

begin update 1
registry=$PREFIX.254:5000 paged=$PREFIX.254:5001
registry_start "$registry"
setpriv --pdeathsig TERM python3 "$top/tests/e2e/lib/registries/paged.py" "$registry" 5001 2>/dev/null &
wait_for 20 "the second registry" curl -fs "http://$paged/v2/"
w 1 registry set --plain-http "$registry" >/dev/null
w 1 registry set --plain-http "$paged" >/dev/null

oci=application/vnd.oci.image
build() { # build NAME [MEGABYTES]: without noise an image fails to run
    noise_push "$registry" app "${@:2}" && curl -fs -H "Accept: $oci.manifest.v1+json" "http://$registry/v2/app/manifests/1" >"$LAB_RUN/$1"
}
tag() { # tag NAME TAG...
    local t
    for t in "${@:2}"; do
        curl -fsS -X PUT -H "Content-Type: $(jq -r .mediaType "$LAB_RUN/$1")" --data-binary "@$LAB_RUN/$1" "http://$registry/v2/app/manifests/$t"
    done
}
digest() { echo "sha256:$(sha256sum <"$LAB_RUN/$1" | cut -c1-64)"; }
build old 0
build new 0 0
build bad
tag old 1.2.3 stable multi

stack() { # stack UPDATE-OF-WEB UPDATE-OF-SAME
    compose shop <<YAML
name: shop
services:
  web:
    image: $registry/app:1.2.3
    command: [sh, -c, "ls /noise.* && exec sleep 100000"]
    stop_grace_period: 0s
    healthcheck: {test: "ls /noise.*", interval: 1s}
    deploy: {update_config: {monitor: 1s}}
    x-wherry: {update: $1}
  same: {image: "$registry/app:stable", deploy: {replicas: 0}, x-wherry: {update: $2}}
  multi: {image: "$registry/app:multi", deploy: {replicas: 0}}
  paged: {image: "$paged/app:1.2.3@$(digest old)", deploy: {replicas: 0}}
  own: {image: "$registry/own:1", pull_policy: never, deploy: {replicas: 0}}
YAML
}
outdated() { w 1 image outdated --json "shop.$1" | tee /dev/stderr | jq -e ".[0] | $2"; }
service() { w 1 inspect "shop.$1" | jq -e ".[0] | $2"; }
test_case "a stack" w 1 deploy -f "$(stack false false)"
test_case "is current at first" eval 'w 1 image outdated | grep "shop.web .* current"'

load busybox 1
w 1 image tag demo/busybox:1 "$registry/private:1" >/dev/null
w 1 deploy -d -f "$(compose home <<<"{name: home, services: {app: {image: '$registry/private:1', deploy: {replicas: 0}}}}")" >/dev/null 2>&1
asked() { grep -q /v2/private/ "$LAB_RUN/registry.log"; }
test_case "no registry learns the name of a loaded image" eval 'w 1 image outdated | grep "home.app .* may come from .docker load" && not asked'
test_case "until its service is named" eval 'w 1 image outdated home.app && wait_for 20 "the question" asked'

tag new 1.2.9 1.2.10 1.3.0 2.0.0 2.1.0-rc1 stable
jq -n --arg d "$(digest old)" --argjson s "$(stat -c %s "$LAB_RUN/old")" --arg o $oci \
    '{schemaVersion: 2, mediaType: "\($o).index.v1+json", manifests: [{mediaType: "\($o).manifest.v1+json", digest: $d, size: $s}]}' >"$LAB_RUN/index"
tag index multi
viewer() { w 1 -H "$PREFIX.1" --token "$(w 1 token create -q --role viewer --stack "$1" 2>/dev/null | tail -1)" image outdated --json "${@:3}" | jq -e "$2"; }
test_case "a viewer gets the last answer" viewer shop '.[0].state == "current"' shop.web
test_case "and none about other stacks" viewer blog 'length == 0'
newer='[.state, .moved, .patch, .minor, .major] == ["outdated", false, "1.2.10", "1.3.0", "2.0.0"]'
test_case "newer versions" outdated web "$newer"
test_case "from a registry that lists them in pages" outdated paged "$newer"
test_case "a tag that has moved" outdated same .moved
test_case "not so an index with the same image in it" outdated multi '.state == "current"'
test_case "nobody is asked about an image that is never pulled" outdated own ".reason == \"no registry to check: the service's pull_policy is never\""
test_case "the names alone" eval '[ "$(w 1 image outdated -q | sort | xargs)" = "shop.paged shop.same shop.web" ]'

test_case "a mistake is shown with its place" says "compose.yaml:9:.*patch" w 1 deploy -f "$(stack '{only: small}' false)"
file=$(stack '{schedule: "@every 1s", only: patch}' '{schedule: "@every 1s"}')
w 1 deploy -d -f "$file" >/dev/null 2>&1
runs() { service web "(.image | endswith(\":$1\")) and .rollout == \"$2\""; }
test_case "the newest patch is rolled out" wait_for 30 "it" runs 1.2.10 "done"
test_case "a moved tag is followed" wait_for 30 "it" service same ".spec.image_digest | endswith(\"$(digest new)\")"
revision=$(service web .revision)
test_case "the same file again says what runs" eval 'w 1 deploy -f "$file" 2>&1 | grep "stays at .*1.2.10"'
test_case "and changes nothing" service web ".revision == $revision"

tag bad 1.2.11
test_case "an update that fails goes back" wait_for 30 "it" runs 1.2.10 "rolled back"
test_case "and status says so" unwell "its last rollout was rolled back" 1
test_case "events name the automatic update" grep 'updated to revision .*(by automatic update)' <(w 1 events)
daemon_stop 1
daemon_start 1
looks() { grep -c 'HEAD /v2/app/manifests/1.2.11' "$LAB_RUN/registry.log"; }
before=$(looks)
test_case "it is seen again" wait_for 30 "two looks" eval '[ "$(looks)" -ge $((before + 2)) ]'
test_case "but not tried again" service web ".revision == $revision + 2"
tag old 1.2.12
test_case "the next version is" wait_for 30 "it" runs 1.2.12 "done"
test_case "without updates the file counts again" eval 'w 1 deploy -f "$(stack false false)" 2>&1 | grep "reverts to .*1.2.3"'
w 1 deploy -d -f "$(stack '{schedule: "@every 1s", only: minor}' false)" >/dev/null 2>&1
test_case "minor versions, if they are asked for" wait_for 30 "it" runs 1.3.0 "done"

dated() { # dated YEAR TAG...: an image that was created then
    local config hex location
    config=$(curl -fs "http://$registry/v2/app/blobs/$(jq -r .config.digest "$LAB_RUN/old")" | jq -c ".created = \"$1-01-01T00:00:00.5Z\"")
    hex=$(printf %s "$config" | sha256sum | cut -c1-64)
    location=$(curl -fsS -X POST -D - -o /dev/null "http://$registry/v2/app/blobs/uploads/" | tr -d '\r' | awk 'tolower($1) == "location:" {print $2}')
    curl -fsS -X PUT -H 'Content-Type: application/octet-stream' --data-binary "$config" "$location&digest=sha256:$hex"
    jq -c ".config += {digest: \"sha256:$hex\", size: ${#config}}" "$LAB_RUN/old" >"$LAB_RUN/dated"
    tag dated "${@:2}"
}
dated 2021 20.04.1-ls100
dated 2024 5.1.2-ls7 edge sha-3f2a91c
dated 2025 5.1.3-ls9 6.0.0-ls10
ages() { # ages UPDATE
    compose ages <<YAML
name: ages
services:
  seed: {image: "$registry/app:5.1.2-ls7", deploy: {replicas: 0}, x-wherry: {update: $1}}
  edge: {image: "$registry/app:edge", deploy: {replicas: 0}, x-wherry: {update: ${1/major/digest}}}
  commit: {image: "$registry/app:sha-3f2a91c", deploy: {replicas: 0}, x-wherry: {update: $1}}
YAML
}
w 1 deploy -d -f "$(ages false)" >/dev/null 2>&1
dated 2022 edge
age_of() { w 1 image outdated --json "ages.$1" | tee /dev/stderr | jq -e ".[0] | $2"; }
test_case "a higher tag of an older image is not offered" age_of seed '[.patch, .major] == ["5.1.3-ls9", "6.0.0-ls10"]'
test_case "a tag that moved to an older image is not an update" age_of edge '.state == "unknown" and (.reason | test("older image"))'
test_case "a commit hash is not reported as current" age_of commit '.state == "unknown" and .not_comparable'
w 1 deploy -d -f "$(ages '{schedule: "@every 1s", only: major}')" >/dev/null 2>&1
test_case "the updater skips the older image" wait_for 30 "it" eval 'w 1 inspect ages.seed | jq -e ".[0].image | endswith(\":6.0.0-ls10\")"'
test_case "the updater does not follow a tag back to an older image" wait_for 30 "it" unwell "points to an older image" 1
test_case "status reports a tag that update cannot compare" unwell "cannot compare its image tag sha-3f2a91c" 1
w 1 rm ages >/dev/null

index() { # index TAG ARCHITECTURE=NAME...
    local entry
    for entry in "${@:2}"; do
        jq -n --arg d "$(digest "${entry#*=}")" --argjson s "$(stat -c %s "$LAB_RUN/${entry#*=}")" --arg o $oci --arg a "${entry%=*}" \
            '{mediaType: "\($o).manifest.v1+json", digest: $d, size: $s, platform: {os: "linux", architecture: $a}}'
    done | jq -s --arg o $oci '{schemaVersion: 2, mediaType: "\($o).index.v1+json", manifests: .}' >"$LAB_RUN/index"
    tag index "$1"
}
own=$(dpkg --print-architecture)
index rolling "$own=old" s390x=old
index 7.0.0-multi "$own=old"
w 1 deploy -d -f "$(compose arch <<YAML
name: arch
services:
  moved: {image: "$registry/app:rolling", deploy: {replicas: 0}, x-wherry: {update: {schedule: "@every 1s"}}}
  newer: {image: "$registry/app:7.0.0-multi", deploy: {replicas: 0}, x-wherry: {update: {schedule: "@every 1s", only: patch}}}
YAML
)" >/dev/null 2>&1
arch() { w 1 inspect "arch.$1" | jq ".[0] | $2" | grep -x true; }
checks() { grep -c 'HEAD /v2/app/manifests/rolling' "$LAB_RUN/registry.log"; }
is_no_update() { # is_no_update ARCHITECTURE=NAME...
    index rolling "$@"
    local before
    before=$(checks)
    wait_for 30 "two checks" eval '[ "$(checks)" -ge $((before + 2)) ]' && arch moved '.revision == 1' &&
        w 1 image outdated arch.moved | grep -w current
}
index 7.0.2-multi s390x=new
index 7.0.1-multi "$own=new"
test_case "a change for another architecture is not an update" is_no_update "$own=old" s390x=new
test_case "an index with only 32-bit images is not an update" is_no_update 386=new arm=new
index rolling "$own=new" 386=new
test_case "the update follows once the node's architecture is there" wait_for 30 "it" arch moved '.revision == 2'
test_case "a newer tag without the node's architecture is skipped" wait_for 30 "it" arch newer '.image | endswith(":7.0.1-multi")'
w 1 rm arch >/dev/null

for version in 1.0.0 1.0.1 1.0.2; do
    skopeo copy -q --src-tls-verify=false --dest-tls-verify=false "docker://$registry/app:1.2.3" "docker://$registry/endless:$version"
done
w 1 deploy -d -f "$(compose long <<<"{name: long, services: {app: {image: '$paged/endless:1.0.1', deploy: {replicas: 0}}}}")" >/dev/null 2>&1
test_case "a tag list whose next page cannot be requested is an error" eval 'w 1 image outdated long.app 2>&1 | grep "too long"'
w 1 rm long >/dev/null

registry_stop
test_case "a registry that is gone shows in status" wait_for 30 "it" unwell "cannot check for a newer" 1
test_case "and in the list" outdated same '.state == "unknown" and (.reason | test("5000"))'
finish
