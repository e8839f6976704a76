#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri's image service, against real registries with passwords and tokens.
exec "$(dirname "$0")/../lib/cri/run.sh" images "$@"
