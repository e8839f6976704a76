#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# RuntimeClasses below an unmodified kubelet: runc, gVisor, an emulated virtual machine, and an unknown handler.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"
. "$(dirname "$0")/../lib/kubelet/leftovers.sh"
. "$(dirname "$0")/../lib/vm/kernel.sh"

kube_begin classes
cp -a "$vm_kernel" "$KUBE_DIR/lib/wherry-cri/vm"
cri_kill TERM && cri_start --runtime-class "runsc=$(working_runsc)"
test_case "a first pod comes and goes" remember_clean_state

for handler in runc runsc vm unknown; do
    create /apis/node.k8s.io/v1/runtimeclasses <<<"{metadata: {name: $handler}, handler: $handler}"
done

web_pod() { # web_pod CLASS
    pod "$1" <<YAML
runtimeClassName: $1
volumes: [{name: site, emptyDir: {}}]
initContainers:
  - {name: fill, image: "$busybox", command: [sh, -c, "echo hello >/site/index.html"], volumeMounts: &site [{name: site, mountPath: /site}]}
  - name: side
    image: $busybox
    restartPolicy: Always
    command: [sh, -c, "echo side >/dev/shm/index.html; exec httpd -f -p 81 -h /dev/shm"]
containers:
  - name: web
    image: $busybox
    command: [sh, -c, "uname -r; httpd -p 80 -h /site; until rm /site/stop 2>/dev/null; do sleep 1; done"]
    volumeMounts: *site
    resources: {limits: {memory: 128Mi}}
    readinessProbe: {httpGet: {port: 80}, periodSeconds: 2, timeoutSeconds: 30}
YAML
}

answers() { outputs hello fetch "http://$(pod_field "$1" .status.podIP)/"; }
serves() { web_pod "$1" && pod_ready "$1" && kube_wait 30 "its page" answers "$1"; }

has_own_kernel() {
    kube_wait 30 "its log" pod_logged "$1" '^[0-9]+\.' web && [ "$(pod_logged "$1" '^[0-9]+\.' web)" != "$(uname -r)" ]
}

reaches_sidecar() {
    same $'side\nside' "$(k exec "$1" -c web -- sh -c 'printf "GET / HTTP/1.0\n\n" | nc 127.0.0.1 81 | tail -n 1; cat /dev/shm/index.html' 2>&1)"
}

forwards() {
    kube_start forward kubectl port-forward "$1" 18080:80
    kube_wait 20 "the forwarded port" eval 'fetch http://127.0.0.1:18080/ | grep hello' && kube_kill forward
}

restarts() {
    k exec "$1" -c web -- touch /site/stop
    pod_wait "$1" '.containerStatuses[0] | .restartCount == 1 and .ready' &&
        pod_is "$1" '.initContainerStatuses[1] | .restartCount == 0 and .ready' &&
        kube_wait 30 "its page" answers "$1"
}

for class in runc runsc vm; do
    # shellcheck disable=SC2034 # kube_wait reads it
    [ $class != vm ] || WAIT_FACTOR=10 # as for every emulated guest
    test_case "$class: a pod with an init container and a sidecar serves on its address" serves $class
    [ $class = runc ] || test_case "$class: its log shows another kernel" has_own_kernel $class
    test_case "$class: exec" same hello "$(k exec $class -c web -- cat /site/index.html 2>&1)"
    test_case "$class: the sidecar shares localhost and /dev/shm" kube_wait 30 "its page" reaches_sidecar $class
    test_case "$class: port-forward" forwards $class
    test_case "$class: a container restarts alone, on the same address" restarts $class
    test_case "$class: the pod can be deleted" pod_delete $class
done

unknown_is_refused() {
    job unknown true '' 'runtimeClassName: unknown' && kube_wait 30 "the event" eval 'pod_events unknown | grep "unknown.*runc"' &&
        pod_is unknown '.phase == "Pending"' && pod_delete unknown
}
test_case "an unknown handler is refused, and the event names the known ones" unknown_is_refused
test_case "nothing is left" nothing_is_left
kube_finish
