#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# On Debian with systemd, 'poweroff' and 'reboot' shut a PostgreSQL with open clients down cleanly.
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/vm/lib.sh
. tests/vm/lib.sh
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
package=$vm/shutdown.deb disk=$vm/shutdown.img
deploy/demo/images.sh build/images postgres >/dev/null && tests/deb.sh "$package" >/dev/null && tests/vm/image.sh "$vm" || exit 1
tests/vm/debian.sh "$disk" "$package" build/images/postgres.tar "$release" || exit 1

stages=(database afterpoweroff afterreboot afterfallback)
for stage in "${stages[@]}"; do
    boot "$stage" "file=$disk,cache=unsafe"
    await 1500 "$stage" DONE && timeout 900 tail --pid="$pid" -f /dev/null
    end
done
rm "$disk"
report "${stages[@]}"
