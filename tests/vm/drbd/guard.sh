#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# On Debian with systemd, 'poweroff' releases a frozen copy, also after the package was removed.
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/vm/lib.sh
. tests/vm/lib.sh
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
package=$vm/copy.deb disk=$vm/copy.img
tests/deb.sh "$package" >/dev/null && tests/vm/image.sh "$vm" || exit 1
PACKAGES=drbd-utils,xfsprogs,kmod MODULES=$vm/kernel/lib/modules tests/vm/debian.sh "$disk" "$package" /dev/null "$release" || exit 1

stages=(copy aftercopy)
for stage in "${stages[@]}"; do
    boot "$stage" "file=$disk,cache=unsafe"
    await 900 "$stage" DONE && timeout 300 tail --pid="$pid" -f /dev/null
    end
done
rm "$disk"
report "${stages[@]}"
