#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three thousand probes, of which some time out, leave no process, file, descriptor or memory behind.
LONG=100 exec "$(dirname "$0")/../lib/cri/run.sh" exec_sync "leave nothing"
