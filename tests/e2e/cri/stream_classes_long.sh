#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri's probes, exec and port forwarding under runc and gVisor.
exec "$(dirname "$0")/../lib/cri/run.sh" stream_classes "$@"
