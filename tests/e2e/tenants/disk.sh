#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 'wherry cluster usage', and a disk quota on file systems without project quotas. Each node has a small disk
# of its own. disk_long.sh has the rarer cases, and tests/vm/tenants_disk.sh the kernel's quotas.
# shellcheck disable=SC2016,SC2154 # scripts that run in containers; the variables of lib.sh
# shellcheck source=tests/fault/lib.sh
. "$(dirname "$0")/../../fault/lib.sh"
# shellcheck source=tests/e2e/lib/tenants/disk.sh
. "$top/tests/e2e/lib/tenants/disk.sh"

begin_disks tenant-disk 2 1024
load busybox 1 2
test_case "two tenants are deployed" eval 'tenant shop 2 && tenant blog 2'

test_case "usage counts a volume and a writable layer on another node" \
    eval 'write shop /data/a 4 && write shop /a 2 && wait_for 10 "it" uses_mib shop 6 && uses_mib blog 0'
test_case "usage has tasks and memory" usage_is shop '.tasks == 1 and .memory_bytes > 0'
test_case "usage counts traffic" eval 'inside shop "wget -qO /dev/null 127.0.0.1/a" && usage_is shop ".sent_bytes < $MIB" &&
    address=$(tasks 1 shop | jq -r ".[0].addresses[0]") && in_host 2 curl -sfo /dev/null "http://${address%/*}/a" &&
    usage_is shop ".sent_bytes > 4 * $MIB and .received_bytes < $MIB and .traffic_since_ms > 0"'
token=$(w 1 token create -q --role viewer --stack blog eyes)
limited() { WHERRY_TOKEN=$token "$WHERRY" -H "$PREFIX.1" "$@"; }
test_case "a limited token sees only its stacks" wait_for 30 "it" \
    eval 'limited usage --json | jq -e ".[0] | (.stacks | map(.name)) == [\"blog\"] and .stacks[0].memory_bytes > 0" &&
    says "no such stack" limited usage shop'

test_case "quota set names the nodes without project quotas" grep 'n1, n2.*prjquota' <(w 1 quota set shop disk=5m 2>&1)
test_case "usage shows the quota" grep -E '^shop .* 6(\.[0-9])? MiB / 5 MiB ' <(w 1 usage)
test_case "status and why say that the stack is over its quota" \
    eval 'wait_for 30 "it" finding disk_quota shop "uses 6.* MiB of its disk quota of 5 MiB" && w 1 why shop | grep "disk quota"'
test_case "status says that the kernel does not enforce it" finding disk_quota_watched n2 'no project quotas.* -> .*prjquota'
test_case "a quota below the existing data stops and deletes nothing" eval 'never_restarted shop && uses_mib shop 6'
test_case "deleting files clears it" eval 'inside shop "rm /a" && wait_for 30 "it" no_finding disk_quota'

test_case "a task that keeps writing is stopped" eval 'flood shop "head -c $MIB /dev/zero >/data/flood\$i" && gets_stopped shop'
test_case "status names the stopped service" wait_for 30 "it" finding tasks_failing shop.app 'over its disk quota -> .*wherry restart shop.app'
test_case "its neighbor runs on and can write" eval 'never_restarted blog && write blog /data/b 20'
test_case "a restart lets its owner delete files" \
    eval 'w 1 restart shop.app && inside shop "rm /data/flood*" && wait_for 30 "it" no_finding disk_quota &&
    wait_for 30 "it" uses_mib shop 4'

with_files() {
    local file
    file=$(compose site <<<'services: {app: {image: "demo/busybox:1", command: sleep 1000, stop_signal: SIGKILL, volumes: ["./www:/www:ro"]}}')
    mkdir "${file%/*}/www" && head -c $((3 * MIB)) /dev/urandom >"${file%/*}/www/film" &&
        "$WHERRY" -H "$PREFIX.1" --token "$(w 1 token create -q)" deploy -f "$file" && wait_for 10 "it" uses_mib site 3
}
test_case "project files count, also if they are read-only" with_files

daemon_kill 2
test_case "usage names a node that does not answer" grep 'node n2 is missing' <(w 1 usage 2>&1)
disks_finish
