#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Print why this machine cannot run containers, or nothing if it can. The runners skip the tests that would need that.
# It uses no code of Wherry, so that a bug cannot turn a failure into a skip.
obstacle() { echo "$1" && exit 0; }

[ "$(id -u)" = 0 ] || obstacle "it requires root"
unshare --mount --net --pid --fork true 2>/dev/null || obstacle "namespaces cannot be created here, as in a container"
[ -w /sys/fs/cgroup/cgroup.procs ] || [ -w /sys/fs/cgroup/pids/cgroup.procs ] || obstacle "the cgroups are read-only here, as in a container"
for dir in /tmp /var/lib; do
    [ "$(stat -fc %T $dir)" != overlayfs ] || obstacle "$dir is an overlay, on which containers cannot run: make it a volume"
done
