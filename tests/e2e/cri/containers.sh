#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri's containers: life cycle, security settings, mounts, limits and logs.
exec "$(dirname "$0")/../lib/cri/run.sh" containers "$@"
