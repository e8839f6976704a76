#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri as a program and as a gRPC server: options, socket, signals, and every call with bad input.
exec "$(dirname "$0")/../lib/cri/run.sh" server "$@"
