#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The runtime where cgroups are version 2 and a power cut is a power cut. Three boots on one data disk:
# tests and a stack, then the machine is killed; what it finds when its power is back; what it finds
# after a reboot. With BUILDS=1 it boots once instead, and builds images.
#
#   tests/vm/check.sh [BUILD-DIR]          (root; default: build/release)
cd "$(dirname "$0")/../.." || exit 2
. tests/vm/lib.sh
deploy/demo/images.sh build/images busybox >/dev/null || exit 1
tests/vm/image.sh "$vm" "${1:-build/release}" build/images/busybox.tar || exit 1
rm -f "$vm/data.img"
truncate -s 1G "$vm/data.img"
mke2fs -q -F -t ext4 -O quota,project -E quotatype=prjquota "$vm/data.img"
drives=("file=$vm/root.img,readonly=on" "file=$vm/data.img,cache=writeback")

if [ -n "${BUILDS:-}" ]; then
    boot builds "${drives[@]}"
    await 900 builds DONE
    end
    report builds
fi
boot first "${drives[@]}"
await 1500 first READY
end
boot cut "${drives[@]}"
await 900 cut DONE
end
boot reboot "${drives[@]}"
await 900 reboot DONE
end
report first cut reboot
