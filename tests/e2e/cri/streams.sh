#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri's Exec, Attach and PortForward, with clients that speak SPDY and WebSocket.
exec "$(dirname "$0")/../lib/cri/run.sh" streams "$@"
