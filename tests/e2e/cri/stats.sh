#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The statistics of wherry-cri's containers and pods, and the limits of a pod's cgroup.
exec "$(dirname "$0")/../lib/cri/run.sh" stats "$@"
