#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri is killed at random points of pods' life cycles, and its node reboots.
exec "$(dirname "$0")/../lib/cri/run.sh" crashes "$@"
