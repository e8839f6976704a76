#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# runtime: vm, as far as no guest has to boot: setup, refusals, placement, the isolation rules.
. "$(dirname "$0")/../lib.sh"
begin vm 1
load busybox 1

is() { [ "$1" = "$2" ] || { echo "'$1' is not '$2'"; return 1; }; }
setup() { "$WHERRY-vm" setup --data "$LAB_DATA/1" "$@"; }
file_of() { # file_of STACK LINE...: a service with these lines, from line 6 on
    printf 'name: %s\nservices:\n  a:\n    image: demo/busybox:1\n    pull_policy: never\n' "$1" |
        cat - <(printf '    %s\n' "${@:2}") | compose "$1"
}
deploy() { w 1 deploy -d -f "$(file_of "$@")"; }
because() { w 1 why "$1" --json | jq -e --arg c "$2" 'any(.cause // "" | test($c))' >/dev/null; }
restart() { daemon_stop 1 && daemon_start 1 && wait_for 30 "a leader" has_leader 1; }

for key in 'privileged: true' 'pid: host' 'network_mode: host' 'devices: [/dev/null]'; do
    test_case "$key is refused with its line" says "compose.yaml:7:.*${key%%:*} is not supported with runtime vm" \
        deploy no 'runtime: vm' "$key"
done
test_case "run says what to set up" says "wherry-vm setup" w 1 container run --pull never --runtime vm demo/busybox:1 true

# It fits on no machine, so it never boots.
deploy big 'runtime: vm' 'mem_reservation: 32000g' >/dev/null
test_case "why: not set up" wait_for 20 "the reason" because big "cannot run virtual machines: run 'wherry-vm setup'"
mkdir "$LAB_DATA/1/vm" && restart
test_case "why: the member's own reason" wait_for 20 "the reason" because big "cannot run virtual machines: no kernel for virtual machines is installed"
test_case "setup refuses what is no kernel" says "not a Linux kernel" setup --kernel "$0"
test_case "and changes nothing" is "$(ls "$LAB_DATA/1/vm")" ""
grep -qwE 'vmx|svm' /proc/cpuinfo ||
    test_case "emulation must be allowed" says "hardware virtualization .KVM. is not available" setup --kernel /bin/true
test_case "setup takes an ELF file" setup --kernel /bin/true --emulate
restart
test_case "the machine's memory is reserved on top" wait_for 20 "the reason" because big "33792208 MiB requested, including its virtual machine"
test_case "run refuses too" says "privileged is not supported" w 1 container run --pull never --runtime vm --privileged demo/busybox:1 true

# --- rules ----------------------------------------------------------------------------------------

token=$(w 1 token create -q --role deployer stranger)
stranger() { WHERRY_TOKEN=$token "$WHERRY" -H "$PREFIX.1" "$@"; }
runtime_of() { w 1 inspect "$1.${2:-a}" | jq -r '[.. | .runtime? // empty][0] // ""'; }
idle='deploy: {replicas: 0}'
test_case "a stranger deploys before the rules" stranger deploy -d -f "$(file_of theirs "$idle")"
deploy old 'command: [sleep, "1000"]' 'stop_grace_period: 0s' >/dev/null
test_case "and goes into a container" wait_for 30 "exec" stranger exec old.a true
test_case "a wrong rule" says "invalid rule .*expected token:deployer" w 1 cluster set --isolate role:deployer
test_case "rules are set" w 1 cluster set --isolate token:deployer --isolate stack:shop
test_case "and shown" is "$(w 1 cluster inspect | jq -c '.[0].isolate')" '["token:deployer","stack:shop"]'
test_case "a deployer cannot lift them" says "requires the admin role" stranger cluster set --isolate none
stranger deploy -d -f "$(file_of theirs "$idle" 'runtime: runc')" >/dev/null
test_case "by role, whatever the file says" is "$(runtime_of theirs)" vm
test_case "no rollback leads out" says "enforces VM isolation for token:deployer" stranger rollback -d theirs.a 1
test_case "nor does exec" says "enforces VM isolation for token:deployer" stranger exec old.a true
test_case "nor cp" says "enforces VM isolation for token:deployer" stranger container cp "$0" old.a:/
test_case "an admin still goes in" w 1 exec old.a true
built=$(compose built <<<'services: {a: {build: {dockerfile_inline: "FROM scratch"}}}')
test_case "builds are refused" says "enforces VM isolation for token:deployer, but builds" stranger deploy -d -f "$built"
deploy shop "$idle" >/dev/null
test_case "by stack" is "$(runtime_of shop)" vm
plan() { w 1 plan -f "$(file_of shop "$idle" "$@")" --json | jq -r '.. | objects | select(.object == "shop.a") | "\(.action) \(.detail)"'; }
test_case "the same file is unchanged" is "$(plan)" "keep "
test_case "new limits replace the tasks" eval 'plan "mem_limit: 1g" | grep ^update | grep -v "no tasks are replaced"'
test_case "a refusal names the rule" says "enforces VM isolation for stack:shop: privileged is not supported" deploy shop "$idle" 'privileged: true'
deploy ours "$idle" 'runtime: runc' >/dev/null
test_case "others are left alone" is "$(runtime_of ours)" runc
w 1 cluster set --isolate token:admin --isolate stack:docker-run --isolate stack:swarm >/dev/null
token=$(w 1 token create -q --role admin boss)
test_case "a container of no stack" says "enforces VM isolation for token:admin: privileged" stranger container run --pull never --privileged demo/busybox:1 true
api() { curl -sS -m 120 -H 'Content-Type: application/json' --unix-socket "$LAB_RUN/1/docker.sock" "http://localhost/$1" ${2:+-d "$2"}; }
api services/create '{"Name": "swarm_b", "Labels": {"com.docker.stack.namespace": "swarm"}, "Mode": {"Replicated": {"Replicas": 0}},
    "TaskTemplate": {"ContainerSpec": {"Image": "localhost:1/none@sha256:'"$(printf %064d 0)"'"}}}' >/dev/null
test_case "a service of Docker's API" is "$(runtime_of swarm b)" vm
api 'containers/create?name=one' '{"Image": "demo/busybox:1", "Cmd": ["true"], "HostConfig": {"Runtime": "runc"}}' >/dev/null
test_case "a container of Docker's API" is "$(api containers/one/json | jq -r .HostConfig.Runtime)" vm
w 1 cluster set --isolate none >/dev/null
deploy shop "$idle" 'runtime: runc' >/dev/null
test_case "rules can be lifted" is "$(runtime_of shop)" runc
finish
