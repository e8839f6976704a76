#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri's pods with hostUsers: false.
exec "$(dirname "$0")/../lib/cri/run.sh" user_namespaces "$@"
