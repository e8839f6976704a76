#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# trim.sh WORK ROOT: removes what a node never runs, which is a fifth of the root. A root from --from stays as it is.
work=$1 root=$2
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"

# Python and ICU are for xfs_scrub, and Perl is for git's rarer commands. apt cannot install into a read-only root.
# shellcheck disable=SC2016
packages=$(inside "$root" dpkg-query -Wf '${Package}\n' | grep -E '^((lib)?python3.*|perl|perl-modules-.*|libperl5.*|libicu[0-9]+|apt|libapt-pkg.*|sqv)$')
for package in $packages; do rm -f "$root/var/lib/dpkg/info/$package".prerm "$root/var/lib/dpkg/info/$package":*.prerm; done
# shellcheck disable=SC2086
why=$(inside "$root" dpkg --purge --no-triggers --force-depends --force-remove-essential --force-remove-protected $packages 2>&1) ||
    fail "cannot remove unused packages: $(printf '%s\n' "$why" | tail -n 3)"

# The Wi-Fi drivers are useless without their firmware, and udev reads only the compiled hardware database.
rm -rf "$root"/usr/lib/python3* "$root/usr/lib/udev/hwdb.d" "$root"/usr/lib/modules/*/kernel/drivers/net/wireless \
    "$root"/usr/lib/modules/*/kernel/net/wireless "$root"/usr/lib/modules/*/kernel/net/mac80211
