#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The package on Debian with systemd, as most people have it: installed, restarted, killed, upgraded,
# rebooted and removed, while a container runs on.
#
#   tests/vm/systemd.sh                     (root)
#   DEBIAN=trixie tests/vm/systemd.sh       with another release than this machine's
cd "$(dirname "$0")/../.." || exit 2
. tests/vm/lib.sh
release=${DEBIAN:-$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)}
package=$vm/$release.deb disk=$vm/$release.img
make_package() { if [ "${DEBIAN:-}" ]; then tests/vm/package.sh "$DEBIAN" "$package"; else tests/deb.sh "$package" >/dev/null; fi; }
deploy/demo/images.sh build/images busybox >/dev/null && make_package && tests/vm/image.sh "$vm" || exit 1
tests/vm/debian.sh "$disk" "$package" build/images/busybox.tar "$release" || exit 1

boot installed "file=$disk,cache=unsafe"
await 1500 installed DONE
wait "$pid"
boot rebooted "file=$disk,cache=unsafe"
await 1500 rebooted DONE
end
report installed rebooted
