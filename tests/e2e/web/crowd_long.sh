#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Every screen of the web UI in Chromium: while it loads, when its calls fail, without any app, and with 300.
# SHOTS=FOLDER saves pictures of each screen: phone and desktop, light and dark.
# shellcheck source=../../ui/lab.sh
. "$(dirname "$0")/../../ui/lab.sh"
page_lab crowd
browser_cases crowd.js
finish
