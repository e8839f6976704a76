# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The part of make.sh that stores what came with 0.11.0: hooks, pods, logs of earlier tasks, moved volumes and their old data,
# shares, reserved domains, and the names that a removed stack keeps.

step w 1 cluster set log_history=64m
step w 1 cluster quota set tenant networks=3 volumes=9 secrets=1m ports=5 hosts=4 services=6
step w 1 git set --preview-env MODE=preview --preview-schedules pushed
step w 1 backup target set --host-paths on
w 1 token create -q --role deployer --stack notes --domain notes.lan --ttl 7300d notes >"$files/token.notes"

cat >"$files/notes.yaml" <<'YAML'
name: notes
services:
  app:
    image: release/hold:1
    command: [say, "the ${TEXT:-second} task", wait]
    volumes: ["data:/data"]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 1ms}}
    x-wherry: {pod: {namespace: office}, names: [{name: api, ports: ["80:9090"]}]}
  install:
    image: release/hold:1
    command: [say, installed]
    deploy: {mode: replicated-job}
    x-wherry: {hook: pre-install}
volumes: {data: {}}
YAML
for text in first second; do TEXT=$text step w 1 deploy -f "$files/notes.yaml"; done
step w 1 exec notes.app /hold write /data/rows "before the move"
step w 1 volume move notes_data "$(w 1 ps notes.app --json | jq -r 'if any(.node == "n3") then "n1" else "n3" end')"
step w 1 exec notes.app /hold write /data/rows "after the volume moved"

# The name of its volume, notes_old_data, would also fit the stack notes.
echo '{services: {app: {image: "release/hold:1", volumes: ["data:/data"], stop_grace_period: 0s}}, volumes: {data: {}}}' >"$files/old.yaml"
step w 1 deploy -f "$files/old.yaml" notes_old
step w 1 rm notes_old
