#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Four real applications are deployed on a node of the previous release. They keep their content through
# 'wherry machine upgrade', the first reboot and the first update.
# shellcheck disable=SC2317
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
# shellcheck source=tests/e2e/lib/apps/lib.sh
. "$top/tests/e2e/lib/apps/lib.sh"
name=appsupgrade
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"

apps_begin appsupgrade "$previous" 1
# That release may put the exporter on another node than the one that Prometheus asks through host-gateway.
cat >"$projects/metrics/compose.override.yaml" <<'YAML'
services:
  prometheus: &pinned {deploy: {placement: {constraints: [node.hostname == n1]}}}
  node_exporter: *pinned
YAML
# It also replaces an empty volume whenever a task starts, even while another one has it mounted.
sed -i '/install -d/s|$| \&\& touch /invoices/.keep|' "$projects/shop/app/Dockerfile"
echo 'services: {web: {depends_on: {worker: {condition: service_started}}}}' >"$projects/shop/compose.override.yaml"
deploy_apps
check_apps "on release $RELEASE"

test_case "the upgrade succeeds" laptop upgrade --monitor 1ms
check_apps "after the upgrade"
test_case "the same files change nothing" nothing_to_deploy
write_content

test_case "all machines reboot, one of them slowly" reboot_all shut_down
check_apps "after the reboot"

update_apps
check_apps "after the update"
finish
