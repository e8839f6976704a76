#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A container that release 0.9.0 started comes under a quota without a restart.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
name=quota-upgrade
RELEASE=${RELEASE:-0.9.0}
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"
# shellcheck source=tests/e2e/lib/quota_cases.sh
. "$top/tests/e2e/lib/quota_cases.sh"
next=$WHERRY WHERRY=$previous/wherry
begin quota-upgrade 1
load busybox 1
projects=$LAB_RUN/projects

cli() { w 1 "$@"; }
eventually() { wait_for 30 "$*" "$@" || "$@"; }

test_case "release 0.9.0 runs a task" deploy_text old "app: {$idle_service}"
stop_for_upgrade 1
WHERRY=$next
daemon_start 1
caught_up 1 >/dev/null
test_case "quotas can be set once the node is upgraded" eventually cli quota set other tasks=1
test_case "the task comes under a quota" running_task_comes_under_it
test_case "and is freed again" eval 'cli quota rm old && eventually takes old.app 150'
finish
