#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Three thousand probes, of which some time out, and a thousand sessions leave no process, file, descriptor or memory behind.
export LONG=100
run=$(dirname "$0")/../lib/cri/run.sh
"$run" exec_sync "leave nothing" && "$run" streams "leave nothing"
