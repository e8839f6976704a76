#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web UI's screens for people, tokens, registries, the audit trail and searching logs, in Chromium.
# SHOTS=FOLDER saves pictures of each screen: phone and desktop, light and dark.
# shellcheck source=../../ui/lab.sh
. "$(dirname "$0")/../../ui/lab.sh"
page_lab invite
export FLOATING=$PREFIX.2 # where the browser finds the published web UI

test_case "a customer's app has a long log" w 1 deploy -f "$(compose blog <<'YAML'
services:
  web:
    image: demo/busybox:1
    init: true
    command: [sh, -c, "echo needle of $$(hostname); seq 6000; sleep 100000"]
    deploy: {placement: {constraints: [node.hostname == n3]}}
YAML
)"

trap 'count_exit; registry_stop; finish' EXIT
printf 'ann:%s\n' "$(perl -e 'print crypt("sesame", "\$2y\$05\$abcdefghijklmnopqrstuu")')" >"$LAB_RUN/htpasswd"
cat >"$LAB_RUN/registry.yaml" <<YAML
version: 0.1
storage: {inmemory: {}}
http: {addr: $PREFIX.254:5000}
auth: {htpasswd: {realm: test, path: $LAB_RUN/htpasswd}}
YAML
docker-registry serve "$LAB_RUN/registry.yaml" >"$LAB_RUN/registry.log" 2>&1 &
# shellcheck disable=SC2034 # registry_stop reads it
registry_pid=$!
test_case "a registry asks for a password" wait_for 30 "the registry" curl -fsS -u ann:sesame "http://$PREFIX.254:5000/v2/"

browser_cases people.js
registry_stop
finish
