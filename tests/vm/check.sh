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
make_disks "${1:-build/release}" || exit 1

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
