#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri's pod sandboxes: namespaces, CNI, kill -9 and a reboot.
exec "$(dirname "$0")/../lib/cri/run.sh" sandboxes "$@"
