#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Recovering in the web UI, in Chromium: a deleted file, a move, a held commit, and nodes that die.
# SHOTS=FOLDER saves pictures of each screen: phone and desktop, light and dark.
# shellcheck source=../../ui/lab.sh
. "$(dirname "$0")/../../ui/lab.sh"
page_lab recover
# shellcheck source=../lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"

prepare() {
    git_server_start https && repository blog && site blog one &&
        sed -i "s|^    image: .*|&\n    ports: ['127.0.0.1:8099:80']|" "$work/blog/compose.yaml" && push blog &&
        w 1 git add blog "$https/blog" "${trust[@]}" --interval 1h --token-stdin <"$server/token" &&
        w 1 exec shop.db sh -c 'echo unused >/data/left' </dev/null && w 1 restart shop.db && w 1 rm shop &&
        w 1 node pause n1 && w 1 node pause n3 && w 1 deploy -f "$(compose photos <<YAML
services:
  app: {image: "demo/busybox:1", pull_policy: never, command: sleep 100000, init: true, volumes: ["files:/files"]}
volumes: {files: {}}
YAML
)" && w 1 node activate n1 && w 1 node activate n3
}
test_case "one app comes from git, and one has a volume on n2" prepare

spare() { host_net 4 && ip -n "$LAB-4" route del default && OF_THE_MEMBER=private daemon_start 4 && load busybox 4; }
test_case "a spare machine runs the daemon" spare
[ "$failed" != 0 ] || browser_cases recover.js
finish
