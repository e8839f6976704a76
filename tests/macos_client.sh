#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# macos_client.sh WHERRY: what the client can show without a node. It needs only the programs of macOS, so that the hosted
# workflow can run it on a Mac.
set -u
wherry=$(cd "$(dirname "$1")" && pwd)/wherry
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 2
export XDG_CONFIG_HOME="$work" XDG_CACHE_HOME="$work"
status=0

says() { # says WHAT PATTERN ARGUMENT...
    what=$1 pattern=$2
    shift 2
    if "$wherry" "$@" >said 2>&1 </dev/null; grep -qE -- "$pattern" said; then
        echo "ok   $what"
    else
        echo "FAIL $what" && cat said
        status=1
    fi
}

cat >pod.yaml <<'YAML'
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: "nginx:1"}]
YAML
printf 'services:\n  web: {image: "nginx:1", stop_signal: SIGPWR, ulimits: {rttime: 1}, prots: []}\n' >compose.yaml
mkdir -p release/wherry-9.9.9-linux-amd64
: >release/wherry-9.9.9-linux-amd64/install.sh
tar -C release -cJf wherry-9.9.9-linux-amd64.tar.xz wherry-9.9.9-linux-amd64

says "it starts" '^wherry [0-9]' version
says "it has its help" 'Usage: wherry deploy' help deploy
says "it refuses what needs Linux" 'requires Linux' check-host
says "it reads YAML" "compose.yaml:2:.*unknown key 'prots'" plan
says "it translates manifests" 'image: .?nginx:1' convert -f pod.yaml
"$wherry" convert -f pod.yaml -o converted.yaml
says "it writes a file, and does not overwrite it" 'already exists' convert -f pod.yaml -o converted.yaml
says "it unpacks an archive for nodes and starts ssh" 'not responding' machine add --from wherry-9.9.9-linux-amd64.tar.xz root@127.0.0.1:1
exit $status
