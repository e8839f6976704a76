#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Pods below an unmodified kubelet survive a killed wherry-cri and a killed kubelet, and come back after a reboot.
# shellcheck disable=SC2016 # containers and jq expand these
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"
. "$(dirname "$0")/../lib/kubelet/leftovers.sh"

kube_begin restart
test_case "a first pod comes and goes" remember_clean_state

# Containers wait for files in this directory.
signals=$KUBE_DIR/lib/signals
mount='volumeMounts: [{name: s, mountPath: /s}]'
volume='volumes: [{name: s, hostPath: {path: /var/lib/signals, type: DirectoryOrCreate}}]'
await='until [ -e /s/go ]; do sleep 1; done'

pod web <<YAML
shareProcessNamespace: true
$volume
containers:
  - name: web
    image: $busybox
    command: [httpd, -f, -p, "80", -h, /etc]
    ports: [{containerPort: 80, hostPort: 8080}]
    readinessProbe: {exec: {command: ["true"]}, periodSeconds: 2, timeoutSeconds: 30}
  - name: side
    image: $busybox
    command: [sh, -c, "echo before; $await; echo meanwhile; touch /s/logged; exec sleep 1003"]
    $mount
YAML
job exits "$await; echo bye; exit 42" "$mount" "$volume"
job oom "$await; exec dd if=/dev/zero of=/dev/null bs=100M" "$mount, resources: {limits: {memory: 32Mi}}" "$volume"
job finished 'exit 5'
job once 'exec sleep 1000'

all_started() {
    pod_ready web && pod_ready exits && pod_ready oom && pod_ready once && pod_wait finished '.phase == "Failed"'
}
test_case "five pods start" all_started

identity() { pod_field web '.status | [.podIP, (.containerStatuses[] | .containerID, .restartCount, .state.running.startedAt)] | @text'; }
serves() { same web "$(fetch "http://$KUBE_ADDRESS:8080/hostname")"; }
before=$(identity)

# A new pod shows that the kubelet has talked to the runtime again.
web_is_untouched() { # web_is_untouched NEW-POD
    job "$1" 'echo new' && job_prints "$1" new && pod_ready web && same "$before" "$(identity)" && serves
}

test_case "wherry-cri is killed" cri_kill
test_case "containers serve without it" serves

things_happen() {
    touch "$signals/go" && kube_wait 20 "the log line" test -e "$signals/logged" &&
        kube_wait 20 "two containers to end" lacks '^(sh -c until|dd if)' kube_enter ps -eo args
}
test_case "meanwhile one writes to its log, one exits, and one runs out of memory" things_happen
test_case "wherry-cri starts again" cri_start
test_case "the exit code from the downtime is kept" pod_wait exits '.containerStatuses[0].state.terminated.exitCode == 42'
test_case "and so is the out-of-memory kill" pod_wait oom '.containerStatuses[0].state.terminated.reason == "OOMKilled"'
test_case "running containers keep their IDs, start times, restart counts and address" web_is_untouched after-kill
test_case "the log has the line from the downtime" same $'before\nmeanwhile' "$(pod_logs web side)"
test_case "exec works in an old container" same web "$(k exec web -c web -- hostname)"

test_case "a clean restart, as in an upgrade, touches no pod" eval 'cri_kill TERM && cri_start && web_is_untouched after-stop'
test_case "nor does a restart of the kubelet" eval 'kube_kill kubelet && kubelet_start && web_is_untouched after-kubelet'

restarts_in_old_pod() {
    k exec web -c web -- sh -c 'kill $(ps | awk "/sleep 100[3]/ {print \$1}")' &&
        pod_wait web '[.containerStatuses[] | {(.name): .restartCount}] | add == {side: 1, web: 0}' && pod_ready web
}
test_case "a container restarts in a pod that an earlier wherry-cri made" restarts_in_old_pod

test_case "the node reboots" kube_reboot
test_case "a pod comes back, and counts the restart" \
    pod_wait web 'any(.containerStatuses[]; .name == "web" and .restartCount == 1 and .ready)'
test_case "its host port leads to its new address" kube_wait 10 "port 8080" serves
test_case "a pod that must not restart has failed" pod_wait once '.phase == "Failed" and .containerStatuses[0].restartCount == 0'
test_case "a pod that had ended keeps its exit code and its log" \
    eval 'pod_is exits ".containerStatuses[0].state.terminated.exitCode == 42" && job_prints exits bye'

test_case "all pods can be deleted" pods_delete
test_case "nothing is left, not even an address from before the reboot" nothing_is_left
kube_finish
