# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# What a build offers in the protocols of other tools, Docker's API and the OCI registry, as lines of text.
# Part of lib.sh; needs an open stored cluster of 0.9.0 or later.

docker_api() { curl -s -m 60 --unix-socket "$LAB_RUN/2/docker.sock" "$@"; }

# "route POST /commit 400", "GET /info .Swarm.NodeID string"
offered_docker() {
    local path methods method how
    # A route that exists refuses API version 0.1 with 400 and changes nothing. Any other path gets 404.
    # shellcheck disable=SC2154 # lib.sh sets $release
    while read -r path methods; do
        for method in $methods; do
            how=(-X "$method")
            [ "$method" != HEAD ] || how=(-I)
            docker_api "${how[@]}" -o /dev/null -w "route $method $path %{http_code}\n" "http://docker/v0.1$path"
        done
    done < <(cat "$release/every/docker-routes" - <<<"/nothing GET")
    for path in v1.24/version v1.51/version containers/nothing/json; do
        docker_api -o /dev/null -w "status GET /$path %{http_code}\n" "http://docker/$path"
    done
    for path in version info swarm system/df nodes nodes/n2 'containers/json?all=1' containers/boxed/{json,top,changes} \
        'containers/boxed/stats?stream=0&one-shot=1' images/json images/release/hold:1/{json,history} networks networks/shared \
        volumes volumes/kept services services/shop_web tasks configs configs/site secrets secrets/password; do
        printf '{"of": "GET /%s ", "said": %s}\n' "$path" "$(docker_api -f "http://docker/$path" || echo null)"
    done | jq -r '.of as $of | .said | paths(. != null) as $path | select($path | last | type == "string") |
        $of + ($path | map(if type == "string" then "." + . else "[]" end) | join("")) + " " + (getpath($path) | type)' |
        sed -E 's/[0-9a-f]{12,}/ID/g' |
        grep -vE '\.(Runtimes|Warnings|memory_stats\.stats|blkio_stats|percpu_usage|wherry\.run)' # these depend on the machine
}

# registry_call METHOD PATH [CURL-OPTION...]: "METHOD PATH 200", and the same with each header of the protocol
registry_call() {
    local how=(-X "$1") path=${2/%uploads\/?*/uploads/ID}
    [ "$1" != HEAD ] || how=(-I)
    in_host 1 curl -s -m 60 -u "any:$(cat "$LAB_DATA/files/token.${registry_role:-admin}")" "${how[@]}" "${@:3}" \
        -D "$LAB_RUN/headers" -o "$LAB_RUN/body" "http://127.0.0.1:7480$2"
    tr -d '\r' <"$LAB_RUN/headers" | awk -v call="${registry_role:-admin} $1 ${path/sha256:*/DIGEST}" '
        /^HTTP/ {print call, $2}
        tolower($1) ~ /^(docker-|oci-|location|range|www-authenticate)/ {print call, tolower($1)}'
}

# "admin PUT /v2/release/pushed/manifests/copy 201": a pull, a push and a delete
offered_registry() {
    local name=/v2/release/pushed path manifest=$LAB_RUN/manifest blob upload
    for path in /v2/ /v2/_catalog $name/tags/list $name/manifests/{nothing,1}; do
        registry_call HEAD "$path"
        registry_call GET "$path"
    done
    cp "$LAB_RUN/body" "$manifest"
    blob=$(jq -r .config.digest "$manifest")
    registry_call HEAD "$name/blobs/$blob"
    registry_call GET "$name/blobs/$blob"
    registry_call GET "$name/referrers/sha256:$(sha256sum <"$manifest" | cut -c1-64)"
    registry_role=viewer registry_call POST $name/blobs/uploads/
    begin_upload() {
        registry_call POST $name/blobs/uploads/
        upload=$(tr -d '\r' <"$LAB_RUN/headers" | awk 'tolower($1) == "location:" {print $2}')
    }
    begin_upload
    registry_call DELETE "$upload"
    begin_upload
    registry_call PATCH "$upload" -H 'Content-Type: application/octet-stream' --data-binary blob
    registry_call GET "$upload"
    registry_call PUT "$upload?digest=sha256:$(printf blob | sha256sum | cut -c1-64)"
    registry_call PUT $name/manifests/copy -H "Content-Type: $(jq -r .mediaType "$manifest")" --data-binary "@$manifest"
    registry_call DELETE $name/manifests/copy
}
