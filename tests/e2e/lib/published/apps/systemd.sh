# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# systemd as the init of an unprivileged container, with nginx as a unit. The image's manual has only a command line. This systemd
# needs to write below its own cgroup, in version 2, wherever the machine has mounted that.

prepare() {
    cat >compose.yaml <<YAML
services:
  system:
    image: jrei/systemd-debian
    cgroup: host
    stop_signal: SIGRTMIN+3
    tty: true
    tmpfs: [/tmp, /run, /run/lock]
    volumes: ["$(findmnt -fno TARGET -t cgroup2):/sys/fs/cgroup", "site:/srv"]
    ports: ["80:80"]
volumes: {site: {}}
YAML
}

write() { http "80/$1" -X PUT -d "text $1"; }
has() { outputs "text $1" http "80/$1" && prints 'Started nginx' inside system journalctl -u nginx; }
scenario() { test_case "systemd restarts a unit on $engine" inside system systemctl restart nginx; }
