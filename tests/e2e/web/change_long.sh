#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Changing an app with the web UI's forms, and undoing that, in Chromium.
# SHOTS=FOLDER saves pictures of each screen: phone and desktop, light and dark.
# shellcheck source=../../ui/lab.sh
. "$(dirname "$0")/../../ui/lab.sh"
page_lab change
# shellcheck source=../lib/git/lib.sh
. "$top/tests/e2e/lib/git/lib.sh"

test_case "the forms change only what they must in a file" node "$top/tests/ui/edits.js"

prepare() {
    git_server_start ssh && repository blog && site blog one &&
        echo '    environment: [TITLE]' >>"$work/blog/compose.yaml" && push blog &&
        repository plain && printf '%s\n' 'FROM demo/busybox:1' 'RUN echo plain >/index.html' 'STOPSIGNAL SIGKILL' \
        'CMD ["httpd", "-f", "-h", "/"]' >"$work/plain/Dockerfile" && push plain &&
        w 1 backup target set --schedule off "$LAB_DATA/vault"
}
test_case "there are repositories and a backup target" prepare
[ "$failed" != 0 ] || browser_cases change.js
finish
