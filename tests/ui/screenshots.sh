#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Takes the manual's screenshots of the web UI, into docs/images. The demo images stand in for the
# public ones that the pictures name.
. "$(dirname "$0")/lab.sh"
"$top/node/frontend/ui/fetch.sh" "$top/tests/ui" "$top/build/page-tests" || exit 1
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
begin screenshots 0
for n in 1 2 3 9; do
    host_net "$n"
    ip -n "$LAB-$n" route del default
done
names=('' a b c)
for n in 1 2 3; do daemon_start "$n" --http 0.0.0.0:7480 --name "${names[n]}"; done

stacks() {
    local image
    cluster_form 1 2 3 && wait_for 30 "three voters" survives_a_loss || return 1
    w 1 network encrypt off || return 1 # or a kernel without WireGuard would add a note
    for image in busybox:1.37 nginx:1.28-alpine redis:7-alpine; do
        w 1 push --file "$images/${image%:*}.tar" "$image" || return 1
    done
    w 1 deploy -f "$(compose shop <"$top/tests/ui/screenshots.yaml")" &&
        w 1 deploy -f "$(compose wiki <<<'services: {web: {image: "nginx:1.28-alpine", x-wherry: {ingress: "wiki.lan:80"}}}')" &&
        w 1 deploy -f "$(compose queue <<<'services: {redis: {image: "redis:7-alpine"}}')" &&
        wait_for 30 "the web UI" w 1 ui -q
}
test_case "three nodes run three stacks" stacks
[ "$failed" != 0 ] || test_case "the screenshots are taken" in_browser screenshots.js "$top/docs/images"
finish
