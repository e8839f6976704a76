#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 'wherry machine add' installs restic, and a node without it says what to do.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
machines_begin backup-install
machine_up 1 a
on 1 dpkg --remove restic >/dev/null
set_target() { laptop backup target set --schedule off /var/backups/wherry; }

test_case "a machine is added although restic cannot be installed" prints 'off-site backups need restic' laptop machine add "$PREFIX.1"
test_case "a target is refused there, with the package to install" says 'apt install restic' set_target
test_case "check-host names it too" prints 'backups.*apt install restic' on 1 sh -c 'wherry check-host; true'

# The laptop stands in for Debian's mirror.
apt_repository "$home/www/debian" restic || exit 1
on 9 busybox httpd -h /root/www
on 1 sh -c "echo 'deb [trusted=yes] http://$PREFIX.9/debian ./' >/etc/apt/sources.list"
skips_it() { laptop machine add --minimal "$PREFIX.1" && exits 127 on 1 restic version; }
test_case "--minimal leaves restic out" skips_it
installs_it() { laptop machine add "$PREFIX.1" && set_target && laptop backup now; }
test_case "adding the node again installs restic, and backups work without a restart" installs_it
finish
