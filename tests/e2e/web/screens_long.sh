#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web UI's screens for notifications, secrets, backups, canaries and lost nodes, in Chromium.
# SHOTS=FOLDER saves pictures of each screen: phone and desktop, light and dark.
# shellcheck source=../../ui/lab.sh
. "$(dirname "$0")/../../ui/lab.sh"
page_lab screens

here=$PREFIX.254
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=inbox \
    -out "$LAB_RUN/mail.pem" -keyout "$LAB_RUN/mail.key" 2>/dev/null
setpriv --pdeathsig TERM /usr/bin/python3 "$top/tests/e2e/lib/notify/inbox.py" "$here" "$LAB_RUN" \
    >"$LAB_RUN/inbox" 2>"$LAB_RUN/inbox.err" &
test_case "an inbox takes notifications" wait_for 60 "the inbox" grep -q ready "$LAB_RUN/inbox"

trap 'count_exit; registry_stop; finish' EXIT
registry_start "$here:5000" && noise_push "$here:5000" news &&
    skopeo copy -q --{src,dest}-tls-verify=false "docker://$here:5000/news:"{1,2}

browser_cases settings.js
browser_cases operations.js
registry_stop
finish
