#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Members of two architectures: tasks go where their image can run, and "why" says so.
. "$(dirname "$0")/../lib.sh"

begin platforms 0
trap 'count_exit; registry_stop; finish' EXIT
registry=$PREFIX.254:5000
own=$(dpkg --print-architecture)
oci=application/vnd.oci.image
# The kernel tells n2 that it is a machine of 32 bits.
printf '#!/bin/sh\nexec linux32 "%s" "$@"\n' "$WHERRY" >"$LAB_DATA/wherry32"
chmod +x "$LAB_DATA/wherry32"
host_up 1 --plain-http "$registry"
WHERRY=$LAB_DATA/wherry32 host_up 2 --plain-http "$registry"
test_case "a cluster" cluster_form 1 2
registry_start "$registry"
test_case "an image" noise_push "$registry" app
curl -fsS -H "Accept: $oci.manifest.v1+json" "http://$registry/v2/app/manifests/1" >"$LAB_RUN/manifest"
digest=sha256:$(sha256sum "$LAB_RUN/manifest" | cut -d' ' -f1)

push_index() { # push_index TAG OS/ARCHITECTURE...; "" is an entry without a platform
    jq -cn --arg d "$digest" --argjson s "$(stat -c %s "$LAB_RUN/manifest")" --arg oci $oci \
        '{schemaVersion: 2, mediaType: "\($oci).index.v1+json", manifests: [$ARGS.positional[] | split("/") |
          {mediaType: "\($oci).manifest.v1+json", digest: $d, size: $s} +
          if .[1] then {platform: {os: .[0], architecture: .[1]}} else {} end]}' --args "${@:2}" |
        curl -fsS -X PUT -H "Content-Type: $oci.index.v1+json" --data-binary @- "http://$registry/v2/app/manifests/$1"
}
push_index many linux/s390x "linux/$own" "linux/$own" windows/386 unknown/unknown
push_index foreign linux/s390x
push_index open linux/s390x ""
push_index odd "linux/a,b c"
file=$(compose app <<YAML
name: app
services:
  single: {image: "$registry/app:1", deploy: {replicas: 2}}
  many: {image: "$registry/app:many", deploy: {mode: global}}
  pinned: {image: "$registry/app@$digest", deploy: {replicas: 0}}
  open: {image: "$registry/app:open", deploy: {replicas: 0}}
  odd: {image: "$registry/app:odd", deploy: {replicas: 0}}
  foreign: {image: "$registry/app:foreign", deploy: {replicas: 0}}
YAML
)
is_for() { [ "$(w 1 inspect "app.$1" --json | jq -r '.[0].spec.image_architectures // ""')" = "$2" ]; }
test_case "deploy" w 1 deploy --timeout 2m -f "$file"
test_case "all tasks are where their image runs" [ "$(tasks 1 app | jq -r 'map(.node) | join(" ")')" = "n1 n1 n1" ]
test_case "an index says which that is" is_for many "s390x,$own"
test_case "and so does an image named by its digest" is_for pinned "$own"
test_case "an entry without a platform rules out no member" is_for open ""
test_case "nor does an invalid name" is_for odd ""
test_case "asking the registry again changes nothing" grep -q 'Nothing to do' <<<"$(w 2 deploy --pull -f "$file")"
registry_stop
test_case "nor does a deploy without it" grep -q 'Nothing to do' <<<"$(w 2 deploy -f "$file")"
w 1 scale -d app.foreign=1 >/dev/null
test_case "an image for no member waits" grep -q '2 are not s390x (image platform)' <<<"$(tasks 1 app.foreign)"
test_case "and why says so" grep -q "is $own, but the image is only for s390x" <<<"$(w 1 why app.foreign)"
finish
