#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Pods of wherry-cri in gVisor: their network across starts, and what that runtime class refuses.
exec "$(dirname "$0")/../lib/cri/run.sh" gvisor "$@"
