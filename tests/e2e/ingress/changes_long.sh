#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# After a change, the daemon asks HAProxy only about the sites that changed. Now and then it checks all of them. A server
# that was disabled by hand shows whether it has looked at a site.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/ingress/lib.sh
. "$top/tests/e2e/lib/ingress/lib.sh"
begin ingress-changes 1
load nginx 1

deploy() { w 1 deploy -f "$(compose "$1" <<<"services: {web: {image: demo/nginx:1, x-wherry: {ingress: '$1.test:80'}}}")"; }
enabled_servers() { tell_proxy 1 "show servers state" | awk -v name="^$1.web" '$2 ~ /^t/ && $4 ~ name && $7 == 0 {print $2 "/" $4}'; }
has_servers() { [ "$(enabled_servers "$1" | wc -l)" = "$2" ]; } # has_servers STACK COUNT

test_case "a site is deployed" deploy blog
test_case "and another one" deploy shop
soon has_servers shop 1
server=$(enabled_servers shop) replicas=1

# The check of all sites may fall into an attempt.
leaves_other_site_alone() {
    replicas=$((3 - replicas))
    tell_proxy 1 "disable server $server" && w 1 scale "blog.web=$replicas" && soon has_servers blog "$replicas" && has_servers shop 0
}
test_case "a change of one site does not touch the other" wait_for 60 "a change between two checks" leaves_other_site_alone
test_case "the next check of all sites fixes it" wait_for 120 "the server" has_servers shop 1
test_case "and it answers" status_is 200 1 https://shop.test/
finish
