# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
# Services in the PID or IPC namespace of another.
# Long: few projects have these.

cat >compose.yaml <<'YAML'
x-idle: &idle
  image: demo/busybox:1
  stop_signal: SIGKILL
  command: [sleep, "7002"]
services:
  db:
    <<: *idle
    command: [sleep, "7001"]
    ipc: shareable
    shm_size: 32m
  debug:
    <<: *idle
    pid: service:db
  cache:
    <<: *idle
    ipc: service:db
YAML
up
inside db 'echo shared >/dev/shm/file'

for service in debug cache; do
    for kind in pid ipc net uts; do
        own=$(inside $service "readlink /proc/self/ns/$kind")
        if [ "$own" = "$(inside db "readlink /proc/self/ns/$kind")" ]; then own=shared; else own=private; fi
        observe "$service $kind namespace" "$own"
    done
    probe $service <<'SH'
process 1: xargs -0 </proc/1/cmdline
files in /dev/shm: ls /dev/shm
size of /dev/shm: df -k /dev/shm | awk 'END {print $2}'
SH
done
observe "debug names db" "$(inspect debug ".HostConfig.PidMode == \"container:$(container db)\"")"
observe "cache names db" "$(inspect cache ".HostConfig.IpcMode == \"container:$(container db)\"")"

service_do stop debug
observe "processes after debug stopped" "$(inside db 'ps -o args | grep ^sleep')"
