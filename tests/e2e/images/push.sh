#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The members as a registry: skopeo, buildah, a real Docker, `wherry push`, and the protocol by curl.
. "$(dirname "$0")/../lib.sh"
begin push 0
for n in 1 2 3; do host_up $n --http "$PREFIX.$n:7480"; done
cluster_form 1 2 3 && wait_for 30 "three voters" survives_a_loss || { failed=1; exit; }
cd "$LAB_RUN" || exit
mkdir certs && cp "$LAB_DATA/1/identity/ca.crt" certs/
deployer=$(w 1 token create -q --role deployer ci)
viewer=$(w 1 token create -q --role viewer reader)
export no_proxy='*' NO_PROXY='*' REGISTRY_AUTH_FILE=$LAB_RUN/auth.json TMPDIR=$LAB_DATA/tmp
mkdir "$TMPDIR" && echo '{}' >auth.json
oci=application/vnd.oci.image

at() { echo "$PREFIX.$1:7480"; }
has() { "${@:2}" 2>&1 | tee /dev/stderr | grep -E -- "$1"; }
sum() { echo "sha256:$(sha256sum <"$1" | cut -d' ' -f1)"; }
header() { tr -d '\r' <headers | sed -n "s/^$1: //p"; }
ask() { # ask STATUS MEMBER METHOD PATH [CURL-OPTION...]; the answer is in the files headers and body
    local got
    got=$(curl -sS -m 120 --cacert certs/ca.crt -u "any:${token-$deployer}" -D headers -o body -w '%{http_code}' \
        -X "$3" "${@:5}" "https://$(at "$2")/v2/${4#/v2/}")
    [ "$got" = "$1" ] || { echo "$3 $4: $got, not $1: $(head -c 400 body)"; return 1; }
}
refuses() { ask "${@:2}" && jq -e --arg code "$1" '., .errors[0].code == $code' body; } # refuses CODE STATUS ...
put_blob() { ask 201 "$1" POST "$2/blobs/uploads/?digest=$(sum "$3")" --data-binary "@$3"; } # put_blob MEMBER NAME FILE
describe() { echo "{\"mediaType\": \"$1\", \"digest\": \"$(sum "$2")\", \"size\": $(stat -c %s "$2")${3:+, $3}}"; }
copy() { skopeo copy -q --{src,dest}-cert-dir=certs --src-creds "any:$viewer" --dest-creds "any:$deployer" "$@"; }
pull() { rm -rf pulled && copy --all "docker://$(at "$1")/$2" dir:pulled; }
listed() { w "$1" image ls --pushed --json | jq -er --arg name "/$2" '.[] | select(.name | endswith($name)) | .digest' | grep .; }
holders() { local n; for n in 1 2 3; do [ ! -f "$LAB_DATA/$n/images/blobs/sha256/${1#*:}" ] || echo $n; done; }
copies() { [ "$(holders "$1" | wc -l)" = "$2" ]; }
for n in 1 2 3; do wait_for 30 "registry $n" ask 200 $n GET ""; done

# --- the protocol ---------------------------------------------------------------------------------

head -c 3000000 /dev/urandom >noise
head -c 1000000 noise >part1
tail -c 2000000 noise >part2
printf '{}' >empty
echo "{\"schemaVersion\": 2, \"config\": $(describe text/plain empty), \"layers\": [$(describe text/plain noise)]}" >artifact

logins() {
    token='' refuses UNAUTHORIZED 401 1 GET "" && [ "$(header WWW-Authenticate)" = 'Basic realm="wherry"' ] &&
        token=wrong refuses UNAUTHORIZED 401 1 GET "" &&
        token=$viewer refuses DENIED 403 1 POST data/blobs/uploads/ &&
        token=$viewer refuses DENIED 403 1 PUT data/manifests/1 -d @artifact &&
        token=$viewer refuses DENIED 403 1 DELETE data/manifests/1 &&
        token=$(w 1 token create -q --role deployer --stack shop narrow) refuses DENIED 403 1 GET _catalog
}
test_case "tokens are logins, with their roles" logins

chunks() {
    ask 202 1 POST data/blobs/uploads/ && upload=$(header Location) &&
        ask 416 1 PATCH "$upload" -H 'Content-Range: 5-6' -d xx &&
        ask 202 1 PATCH "$upload" -H 'Content-Range: 0-999999' --data-binary @part1 &&
        ask 204 1 GET "$upload" && [ "$(header Range)" = 0-999999 ] &&
        ask 201 1 PUT "$upload?digest=$(sum noise)" -H 'Transfer-Encoding: chunked' --data-binary @part2 &&
        refuses BLOB_UPLOAD_UNKNOWN 404 1 GET "$upload"
}
test_case "a blob in chunks" chunks

ranges() {
    ask 200 2 GET "data/blobs/$(sum noise)" && cmp body noise &&
        ask 206 2 GET "data/blobs/$(sum noise)" -r 0-999999 && cmp body part1 &&
        ask 206 1 GET "data/blobs/$(sum noise)" -r -2000000 && cmp body part2 &&
        ask 416 1 GET "data/blobs/$(sum noise)" -r 3000000- &&
        ask 201 3 POST "other/blobs/uploads/?mount=$(sum noise)" && copies "$(sum noise)" 1
}
test_case "other members give it out, whole or in ranges, and keep no copy" ranges

bad_input() {
    truncate -s $(((4 << 20) + 1)) large # refused at its last byte, so curl is not cut off while it sends
    refuses DIGEST_INVALID 400 1 POST "data/blobs/uploads/?digest=$(sum empty)" -d other &&
        refuses BLOB_UNKNOWN 404 1 GET "data/blobs/$(sum empty)" &&
        refuses DIGEST_INVALID 400 1 GET data/blobs/sha256:12 &&
        refuses NAME_INVALID 400 1 GET Data/tags/list &&
        refuses NAME_UNKNOWN 404 1 GET data/tags/list &&
        refuses BLOB_UPLOAD_UNKNOWN 404 1 PATCH data/blobs/uploads/none -d x &&
        refuses MANIFEST_INVALID 400 1 PUT data/manifests/1 -d '{"layers' &&
        refuses MANIFEST_INVALID 400 1 PUT data/manifests/1 -d '' &&
        refuses MANIFEST_INVALID 400 1 PUT data/manifests/-1 --data-binary @artifact &&
        refuses SIZE_INVALID 413 1 PUT data/manifests/1 --data-binary @large &&
        refuses DIGEST_INVALID 400 1 PUT "data/manifests/$(sum empty)" --data-binary @artifact &&
        refuses MANIFEST_BLOB_UNKNOWN 400 1 PUT data/manifests/1 --data-binary @artifact &&
        refuses UNSUPPORTED 405 1 DELETE "data/blobs/$(sum noise)" &&
        refuses MANIFEST_UNKNOWN 404 1 GET data/manifests/1
}
test_case "bad input gets the specification's errors" bad_input

stored_twice() {
    put_blob 1 data empty && w 1 image prune --all || return
    for tag in b a c; do ask 201 1 PUT data/manifests/$tag --data-binary @artifact || return; done
    copies "$(sum noise)" 2 && ask 200 3 GET data/manifests/a && cmp body artifact && w 1 image check
}
test_case "an artifact is stored twice, also with a prune in the middle of its push" stored_twice
test_case "a lost blob is repaired from the other copy" eval \
    'rm "$LAB_DATA/1/images/blobs/$(sum noise | tr : /)" && wait_for 10 repair w 1 image check --repair && copies "$(sum noise)" 2'
test_case "a viewer gets only the blobs of a repository" eval \
    'token=$viewer; ask 200 2 GET "data/blobs/$(sum noise)" && ask 404 2 GET "other/blobs/$(sum noise)"'

pages() {
    ask 200 2 GET 'data/tags/list?n=2' && jq -e '.tags == ["a", "b"]' body &&
        ask 200 3 GET "$(header Link | sed 's/<\(.*\)>.*/\1/')" && jq -e '.tags == ["c"]' body && [ -z "$(header Link)" ] &&
        ask 200 2 GET _catalog && jq -e '.repositories == ["data"]' body
}
test_case "lists come in pages" pages

referrers() {
    jq ".subject = $(describe $oci.manifest.v1+json artifact) | .layers = [] | .annotations = {by: \"ci\"}" artifact >signature
    ask 201 1 PUT "data/manifests/$(sum signature)" --data-binary @signature && [ "$(header OCI-Subject)" = "$(sum artifact)" ] &&
        for n in 1 2 3; do w $n image prune || return; done &&
        ask 200 3 GET "data/referrers/$(sum artifact)" &&
        jq -e '.manifests | map([.artifactType, .annotations.by]) == [["text/plain", "ci"]]' body &&
        ask 200 3 GET "data/referrers/$(sum artifact)?artifactType=a/b" && jq -e '.manifests == []' body
}
survives() {
    jq '.annotations = {untagged: "yes"}' artifact >untagged &&
        ask 201 1 PUT "data/manifests/$(sum untagged)" --data-binary @untagged || return
    for n in 1 2 3; do w $n image prune && w $n image prune --all || return; done
    ask 200 3 GET "data/manifests/$(sum untagged)" && ask 200 3 GET data/manifests/a && copies "$(sum noise)" 2 &&
        ask 202 1 DELETE "data/manifests/$(sum untagged)"
}
test_case "what was pushed outlives a prune, with a tag or without" survives
test_case "a referrer is listed, and stays as long as its subject" referrers

deletes() {
    w 2 image rm --pushed data:a && ask 404 3 GET data/manifests/a && ask 200 3 GET data/manifests/b &&
        ask 202 3 DELETE "data/manifests/$(sum artifact)" && ask 404 1 GET data/manifests/b &&
        wait_for 10 "the blobs to go" copies "$(sum noise)" 0 && says "no such pushed image" w 1 image rm --pushed data:c
}
test_case "deleting a manifest takes its tags and blobs" deletes

# --- clients --------------------------------------------------------------------------------------

test_case "skopeo pushes" copy "oci-archive:$images/busybox.tar" "docker://$(at 1)/shop:1"
test_case "and pulls through every member" eval 'pull 1 shop:1 && pull 2 shop:1 && pull 3 shop:1'

wrong_config() {
    jq ".rootfs.diff_ids[0] = \"$(sum empty)\"" "pulled/$(jq -r '.config.digest[7:]' pulled/manifest.json)" >config
    jq ".config = $(describe $oci.config.v1+json config)" pulled/manifest.json >wrong
    put_blob 1 wrong config && ask 201 1 PUT wrong/manifests/1 --data-binary @wrong && has "cannot be run" header Warning && w 1 image check &&
        curl -fsS --cacert certs/ca.crt --oauth2-bearer "$deployer" "https://$(at 1)/v1/push.offer" -H 'Content-Type: application/json' \
            -d "{\"name\": \"next\", \"layers\": [{\"diff_id\": \"$(sum empty)\"}]}" >body && jq -e '.layers[0].size == 0' body
}
test_case "an image with a wrong config gets a warning, and harms no other" wrong_config

mighty=$(compose mighty <<'YAML'
x-all: &all {pull_policy: never, deploy: {replicas: 0}}
services:
  agent: {<<: *all, image: "agent:1", privileged: true}
  proxy: {<<: *all, image: "localhost:1/team/proxy:1", pid: host}
YAML
)
admins_only() {
    local manifest=(--data-binary @pulled/manifest.json)
    w 1 deploy -d -f "$mighty" &&
        refuses DENIED 403 2 PUT agent/manifests/2 "${manifest[@]}" &&
        refuses DENIED 403 1 PUT team/proxy/manifests/1 "${manifest[@]}" &&
        says "mighty.agent .* requires the admin role" "$WHERRY" -H "$PREFIX.1" --token "$deployer" push -f /dev/null agent:1 &&
        token=$(w 1 token create -q --role admin boss) ask 201 1 PUT agent/manifests/1 "${manifest[@]}" &&
        refuses DENIED 403 1 DELETE agent/manifests/1
}
test_case "only an admin changes the image of a privileged service" admins_only

b() { buildah --root "$LAB_DATA/buildah" --runroot "$LAB_RUN/buildah" --storage-driver vfs "$@"; }
login=(--cert-dir certs --creds "any:$deployer")
builds() {
    b from -q --name work "${login[@]}" "$(at 2)/shop:1" || return
    for version in 2 3 4; do echo "version $version" >version && b copy -q work version /version && b commit -q work v$version || return; done
    b push -q v3 docker-archive:v3.tar:shop:3 && b push -q v4 oci-archive:v4.tar &&
        b config --arch s390x work && b commit -q work foreign && b manifest create both containers-storage:localhost/{v2,foreign} &&
        b manifest push -q --all "${login[@]}" both "docker://$(at 2)/shop:2" &&
        for n in 1 2 3; do w $n image prune || return; done && pull 3 shop:2 && has 'shop:2 .*,s390x' w 1 image ls --pushed
}
test_case "buildah pulls, and pushes two platforms, which both outlive a prune" builds

file=$(compose shop <<YAML
x-all: &all {command: [sleep, "1000"], stop_signal: SIGKILL, network_mode: none}
services:
  short: {<<: *all, image: "shop:2", pull_policy: never, deploy: {placement: {constraints: [node.hostname == n1]}}}
  long: {<<: *all, image: "$(at 2)/shop:2", deploy: {placement: {constraints: [node.hostname == n3]}}}
YAML
)
runs() { has "version $1" w 1 exec shop.short cat /version && has "version $1" w 1 exec shop.long cat /version; }
test_case "it is deployed by name, with or without the address" eval 'w 3 deploy -f "$file" && wait_for 10 it runs 2'

. "$top/tests/e2e/lib/registries/dockerd.sh"
dockerd_start 3 --bridge none --iptables=false --insecure-registry "$PREFIX.0/24" || { failed=1; exit; }
laptop() { "$WHERRY" -H "$PREFIX.2" --token "${token:-$deployer}" "$@"; }
docker load -q -i v3.tar >/dev/null
test_case "wherry push sends only the new layer" has 'shop:3 is on n2 and n.: sent 1 of 2 layers' laptop push shop:3
test_case "and none the second time" has '"sent_layers": 0' laptop push --json shop:3
push_errors() {
    says "cannot find that image" laptop push none:1 && says "lowercase" laptop push Shop &&
        says "'tar .* failed" laptop push -f noise shop:9 && token=$viewer says "requires the deployer role" laptop push shop:3 &&
        ! ls -d "$TMPDIR"/wherry-*
}
test_case "it says what is wrong, and leaves no files" push_errors
test_case "image outdated sees pushed versions" has '"major": "3"' w 1 image outdated --json shop.long
test_case "a tag moves for all members" eval 'w 1 push -f v4.tar shop:2 && w 2 deploy --pull -f "$file" && wait_for 10 it runs 4'
test_case "a later load does not replace it silently" eval \
    'load busybox 2 && w 2 image tag demo/busybox:1 shop:2 && has "using the pushed image" w 2 plan --pull -f "$file"'

docker_pushes() {
    docker tag shop:3 "$(at 1)/team/app:1" && docker login -u any --password-stdin "$(at 1)" <<<"$viewer" &&
        says "can only pull" docker push "$(at 1)/team/app:1" &&
        docker login -u any --password-stdin "$(at 1)" <<<"$deployer" && docker push "$(at 1)/team/app:1" &&
        docker rmi shop:3 "$(at 1)/team/app:1" && docker login -u any --password-stdin "$(at 3)" <<<"$viewer" &&
        has "Digest: $(listed 1 team/app:1)" docker pull "$(at 3)/team/app:1" && docker pull "$(at 3)/shop:3"
}
test_case "Docker logs in, pushes and pulls" docker_pushes
test_case "an address counts only for the repositories that were pushed to it" eval \
    'has "no node has .*team/app" w 1 plan -f "$(compose far <<<"services: {app: {image: \"$(at 2)/team/app:1\", pull_policy: never}}")"'

# --- upkeep and faults ----------------------------------------------------------------------------

idle=$(compose idle <<<'services: {app: {image: "team/app:1", pull_policy: never, deploy: {replicas: 0}}}')
kept() { w "$1" image ls --json | jq -e 'all(.[]; .kept or (.name | contains("team/app") | not))'; }
pruned() {
    w 1 deploy -f "$idle" && listed 1 shop:3 || return
    for n in 1 2 3; do wait_for 10 "n$n to keep it" kept $n && w $n image prune --all --pushed || return; done
    # Copies are counted after a push, and else only once a minute.
    w 1 push -f v4.tar shop:2 && wait_for 70 "the tag to go" not listed 1 shop:3 && pull 2 shop:2
}
test_case "unused images are pruned with --pushed, and their tags go" pruned

app=$(listed 1 team/app:1)
host_kill 1
test_case "an image outlives the member it was pushed to" wait_for 30 "a pull" pull 3 team/app:1
test_case "and gets a new second copy" wait_for 70 "a copy" copies "$app" 3
test_case "pushes go on" wait_for 30 "a push" laptop push -f v3.tar shop:5

mv "$LAB_DATA/3/images/ingest/pull"{,.away}
test_case "without a second copy a push fails, and lists nothing" eval \
    'says "cannot store the image on a second node" copy "oci-archive:$images/busybox.tar" "docker://$(at 2)/shop:6" -f v2s2 && ! listed 2 shop:6'
exit
