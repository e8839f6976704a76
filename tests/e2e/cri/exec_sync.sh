#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri's ExecSync: output, timeouts, cancellation, and a server that is killed meanwhile.
exec "$(dirname "$0")/../lib/cri/run.sh" exec_sync "$@"
