#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Pods of wherry-cri in emulated virtual machines: several containers in one machine, their limits and their files.
top=$(realpath "$(dirname "$0")/../../..")
# shellcheck disable=SC2034 # kernel.sh reads it
WHERRY=${WHERRY_PROGRAMS:-$top/build/release/bin}/wherry
. "$top/tests/e2e/lib/vm/kernel.sh"
exec "$top/tests/e2e/lib/cri/run.sh" virtual_machine "$@"
