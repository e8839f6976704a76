#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Pods of wherry-cri in gVisor: several containers in one sandbox, pods of an earlier release, and what that runtime class refuses.
exec "$(dirname "$0")/../lib/cri/run.sh" gvisor "$@"
