#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A real witness: it passes logs on, has no container network, and takes little memory. For its votes
# and for what it refuses, see tests/sim/staged/witness.c.
. "$(dirname "$0")/../lib.sh"

begin witness 2
load busybox 1 2
host_up 3 --witness
test_case "the witness joins" w 3 join "$PREFIX.1" --token "$(w 1 token create --join --witness -q)"
wait_for 20 "three voters" survives_a_loss
caught_up 3

file=$(compose app <<'YAML'
name: app
services:
  web:
    image: demo/busybox:1
    command: ["sh", "-c", "echo hello; sleep 100000"]
    stop_grace_period: 1s
    deploy: {replicas: 4}
YAML
)
test_case "deploy, through the witness" w 3 deploy -f "$file"
greets() { grep -q hello <(w 3 logs app.web); }
test_case "logs are read through it" wait_for 20 "a line" greets
test_case "it has no network of containers" lacks ' wherry0[:@]' in_host 3 ip -o link
test_case "the others have" in_host 2 ip link show wherry0
# Of its own, without the libraries, which are shared.
memory() { awk '/^RssAnon/ {print $2}' "/proc/$(daemon_pid "$1")/status"; }
echo "     a witness takes $(memory 3) KB, a full node $(memory 2) KB"
test_case "it takes little memory" [ "$(memory 3)" -lt 6000 ] # KB

for n in 2 3; do
    daemon_stop $n
    daemon_start $n
    test_case "n$n is back after a restart" wait_for 30 "three" members_up $n 3
done
test_case "the witness leaves" w 3 leave --yes
test_case "two nodes remain" wait_for 20 "two" members_up 1 2
test_case "daemons ended with nothing left behind" exits 1 grep -h 'still has open handles' "$LAB_RUN"/*.log
finish
