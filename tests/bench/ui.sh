#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web page: its first view, and a member's processor time with each screen open, beside that with none.
. "$(dirname "$0")/../ui/lab.sh"
page_lab benchpage
in_browser bench.js "$(daemon_pid 1)" "${BENCH_SECONDS:-60}" || failed=1
finish
