# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sets vm_kernel to a folder that 'wherry-vm setup' has filled; the kernel is fetched once.
vm_kernel=$top/build/guest/vm
flock "$top/build" sh -c '"$0" --data "$1" check || "$0" --data "$1" setup --emulate' "$WHERRY-vm" "${vm_kernel%/*}" >&2 || exit 1
