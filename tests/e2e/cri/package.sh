#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The package wherry-cri: it installs, and the command of its unit runs with the default paths.
exec "$(dirname "$0")/../lib/cri/run.sh" package "$@"
