#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The fields of a pod that reach the runtime, below an unmodified kubelet: security, namespaces, volumes and stopping.
# CRI=containerd shows that containerd gives the same results.
# shellcheck disable=SC2016 # containers expand these
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"

kube_begin pod-spec

# prints WHAT EXPECTED SCRIPT [CONTAINER-FIELDS [POD-FIELDS]]: starts the pod now; check_outputs looks later
cases=() outputs=()
prints() {
    job "case${#cases[@]}" "${@:3}"
    cases+=("$1") outputs+=("$2")
}

check_outputs() {
    local i
    for i in "${!cases[@]}"; do test_case "${cases[i]}" job_prints "case$i" "${outputs[i]}"; done
}

status() { echo "awk '/^($1):/ {print \$2}' /proc/self/status | xargs"; } # a script that prints these fields

# --- securityContext ------------------------------------------------------------------------------

prints "by default: root, the usual capabilities, and no seccomp filter" "0 00000000a80425fb 0 0" \
    "$(status 'Uid|CapEff|NoNewPrivs|Seccomp')"
prints "runAsUser, runAsGroup, supplementalGroups and fsGroup" "1000 2000 2000 3000 4000 4000" \
    'touch /data/f; echo $(id -u) $(id -g) $(id -G | tr " " "\n" | sort) $(stat -c %g /data/f)' \
    'volumeMounts: [{name: data, mountPath: /data}]' \
    'securityContext: {runAsUser: 1000, runAsGroup: 2000, supplementalGroups: [3000], fsGroup: 4000}
volumes: [{name: data, emptyDir: {}}]'
prints "a user of the image gets its group" "33 33" 'echo $(id -u) $(id -g)' 'securityContext: {runAsUser: 33}'
prints "the restricted profile: no capabilities, no escalation, seccomp" "0000000000000000 1 2" \
    "$(status 'CapBnd|NoNewPrivs|Seccomp')" \
    'securityContext: {runAsUser: 1000, runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]},
     seccompProfile: {type: RuntimeDefault}}'
prints "one capability is added to none" 0000000000001000 "$(status CapEff)" \
    'securityContext: {capabilities: {drop: [ALL], add: [NET_ADMIN]}}'
prints "readOnlyRootFilesystem" "touch: /f: Read-only file system" 'touch /f' 'securityContext: {readOnlyRootFilesystem: true}'
prints "/proc is masked, and /proc/sys and /sys are read-only" "0 ro ro" \
    'echo $(wc -c </proc/keys) $(awk '\''$2 == "/proc/sys" || $2 == "/sys" {print substr($4, 1, 2)}'\'' /proc/mounts)'
prints "a privileged container has the node's devices, and no masks" "device 0" \
    'echo $(test -c /dev/kmsg && echo device) $(grep -c " /proc/" /proc/mounts)' 'securityContext: {privileged: true}'
# Those of the IPC namespace are read-only in the fence.
prints "sysctls" 80 'cat /proc/sys/net/ipv4/ip_unprivileged_port_start' '' \
    'securityContext: {sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]}'

mkdir -p "$KUBE_DIR/lib/kubelet/seccomp"
echo '{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}' \
    >"$KUBE_DIR/lib/kubelet/seccomp/no-mkdir.json"
prints "a seccomp profile on the node" "mkdir: can't create directory '/d': Operation not permitted" 'mkdir /d' \
    'securityContext: {seccompProfile: {type: Localhost, localhostProfile: no-mkdir.json}}'

# --- the process and its files --------------------------------------------------------------------

prints "env and workingDir" "/new/dir a=b c  ü /root" 'echo "$PWD $A $EMPTY $B $HOME"' \
    'workingDir: /new/dir, env: [{name: A, value: "a=b c"}, {name: EMPTY, value: ""}, {name: B, value: ü}]'
prints "hostname, hostAliases and dnsConfig" "box box 1 nameserver 192.0.2.53 options ndots:2 search a.test b.test" \
    'echo $(hostname) $(cat /etc/hostname) $(grep -c db.test /etc/hosts) $(grep -v "^#" /etc/resolv.conf | sort)' '' \
    'hostname: box
hostAliases: [{ip: 192.0.2.9, hostnames: [db.test]}]
dnsPolicy: None
dnsConfig: {nameservers: [192.0.2.53], searches: [a.test, b.test], options: [{name: ndots, value: "2"}]}'
prints "a long line and an unfinished one reach the log whole" "$(printf '%040000d\nno newline' 0)" \
    'printf "%040000d\nno newline" 0'

k create configmap settings --from-literal one=1 --from-literal two=2 >/dev/null
prints "a ConfigMap as a read-only directory, and one key as a file" "1 2 read-only" \
    'echo $(cat /settings/one) $(cat /etc/two) $(touch /settings/x 2>/dev/null || echo read-only)' \
    'volumeMounts: [{name: s, mountPath: /settings}, {name: s, mountPath: /etc/two, subPath: two}]' \
    'volumes: [{name: s, configMap: {name: settings}}]'
prints "nested volumes in any order, and /dev/shm in memory of a given size" "1 131072" \
    'echo $(cat /a/b/one) $(df -k /dev/shm | awk "NR == 2 {print \$2}")' \
    'volumeMounts: [{name: s, mountPath: /a/b}, {name: a, mountPath: /a}, {name: shm, mountPath: /dev/shm}]' \
    'volumes: [{name: s, configMap: {name: settings}}, {name: a, emptyDir: {}}, {name: shm, emptyDir: {medium: Memory, sizeLimit: 128Mi}}]'
prints "a volume below /var/run, where service account tokens go" 1 'cat /var/run/secrets/kubernetes.io/serviceaccount/one' \
    'securityContext: {readOnlyRootFilesystem: true}, volumeMounts: [{name: s, mountPath: /var/run/secrets/kubernetes.io/serviceaccount}]' \
    'volumes: [{name: s, configMap: {name: settings}}]'

# --- namespaces -----------------------------------------------------------------------------------

namespaces() { echo "for n in $*; do readlink /proc/self/ns/\$n; done"; }

prints "a container is process 1 of its own PID namespace" 1 'echo $$$$'
prints "hostNetwork, hostPID and hostIPC" "$(kube_enter sh -c "$(namespaces net pid ipc); hostname")" \
    "$(namespaces net pid ipc); hostname" '' $'hostNetwork: true\nhostPID: true\nhostIPC: true'

two_containers() { # two_containers NAME [POD-FIELDS]
    pod "$1" <<YAML
containers:
  - {name: a, image: "$busybox", command: [sh, -c, "echo shared >/dev/shm/f; exec sleep 1001"]}
  - {name: b, image: "$busybox", command: [sleep, "1002"]}
${2:-}
YAML
}
two_containers apart
two_containers together 'shareProcessNamespace: true'
pod on-host <<YAML
hostNetwork: true
containers: [{name: main, image: "$busybox", command: [httpd, -f, -p, "8081", -h, /etc]}]
YAML
pod on-port <<YAML
containers: [{name: main, image: "$busybox", command: [httpd, -f, -p, "80", -h, /etc], ports: [{containerPort: 80, hostPort: 8082}]}]
YAML

check_outputs

share_all_but_processes() {
    local script outside
    script=$(namespaces net ipc uts)
    pod_ready apart && same "$(k exec apart -c a -- sh -c "$script")" "$(k exec apart -c b -- sh -c "$script")" &&
        outside=$(kube_enter sh -c "$script") && exits 1 grep -Fx "$(k exec apart -c a -- sh -c "$script")" <<<"$outside" &&
        same shared "$(k exec apart -c b -- cat /dev/shm/f)" && lacks 'sleep 1001' k exec apart -c b -- ps
}
test_case "containers of a pod share network, IPC, host name and /dev/shm, but not processes" share_all_but_processes

share_processes() {
    pod_ready together && k exec together -c b -- sh -c 'kill $(ps | awk "/sleep 100[1]/ {print \$1}")' &&
        pod_wait together '[.containerStatuses[].restartCount] == [1, 0]' &&
        kube_wait 10 "the new process" eval 'k exec together -c b -- ps | grep "sleep 1001"'
}
test_case "with shareProcessNamespace, one signals the other, which restarts in the same namespace" share_processes

orphans_are_reaped() {
    local pid
    pid=$(k exec together -c b -- sh -c 'sleep 1 >/dev/null 2>&1 & echo $!') &&
        kube_wait 10 "the orphan to go" k exec together -c b -- test ! -e "/proc/$pid"
}
# The lab's pause image for containerd is only a 'sleep'.
[ "$CRI" = containerd ] || test_case "and orphans are reaped" orphans_are_reaped

debug_works() {
    k debug apart -q --profile general --image "$busybox" --target a -c debug -- sh -c 'ps; sleep 1000' &&
        kube_wait 30 "the target's processes" pod_logged apart 'sleep 1001' debug
}
test_case "kubectl debug --target sees the processes of a container" debug_works

test_case "hostNetwork listens on the node's address" kube_wait 30 "port 8081" fetch "http://$KUBE_ADDRESS:8081/passwd"

host_port_works() {
    kube_wait 30 "port 8082" fetch "http://$KUBE_ADDRESS:8082/hostname" &&
        same on-port "$(fetch "http://$KUBE_ADDRESS:8082/hostname")" && pod_delete on-port && lacks 8082 kube_enter iptables-save
}
test_case "hostPort leads to the pod, and its rules go with the pod" host_port_works

# --- mount propagation, which CSI drivers need ----------------------------------------------------

with_propagation() { # with_propagation NAME MODE SCRIPT
    job "$1" "$3" "securityContext: {privileged: true}, volumeMounts: [{name: v, mountPath: /v, mountPropagation: $2}]" \
        'volumes: [{name: v, hostPath: {path: /var/lib/shared, type: DirectoryOrCreate}}]'
}

mounts_propagate() {
    with_propagation watcher HostToContainer 'echo waiting; until cat /v/m/f 2>/dev/null; do sleep 1; done' &&
        kube_wait 30 "the watcher" pod_logged watcher waiting &&
        with_propagation mounter Bidirectional 'mkdir /v/m; mount -t tmpfs tmpfs /v/m && echo mounted >/v/m/f' &&
        job_prints mounter '' && same mounted "$(kube_enter cat /var/lib/shared/m/f)" && job_prints watcher $'waiting\nmounted'
}
test_case "a Bidirectional mount reaches the node, and from there a HostToContainer volume" mounts_propagate

# --- starting and stopping ------------------------------------------------------------------------

pod no-command <<YAML
restartPolicy: Never
containers: [{name: main, image: "$busybox", command: [/no/such/program]}]
YAML
job message 'echo out of paper >/dev/termination-log; exit 7'
pod graceful <<YAML
terminationGracePeriodSeconds: 600
volumes: [{name: v, hostPath: {path: /var/lib/stopping, type: DirectoryOrCreate}}]
containers:
  - name: main
    image: $busybox
    command: [sh, -c, "trap 'sleep 2; echo term >>/v/order; exit' TERM; echo up; sleep 1000 & wait"]
    volumeMounts: [{name: v, mountPath: /v}]
    lifecycle: {preStop: {exec: {command: [sh, -c, "echo hook >>/v/order"]}}}
YAML

test_case "a missing program is reported by name" \
    pod_wait no-command '.containerStatuses[0].state.terminated | .exitCode != 0 and (.message | contains("/no/such/program"))'
test_case "the exit code and the termination message are reported" \
    pod_wait message '.containerStatuses[0].state.terminated | .exitCode == 7 and .message == "out of paper\n"'

stops_gracefully() {
    kube_wait 30 "its handler" pod_logged graceful up && pod_delete graceful &&
        same $'hook\nterm' "$(cat "$KUBE_DIR/lib/stopping/order")"
}
test_case "deleting runs preStop, sends SIGTERM, and waits for the exit" stops_gracefully

test_case "all pods can be deleted, also those that ignore SIGTERM" pods_delete
kube_finish
