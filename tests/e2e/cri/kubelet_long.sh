#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri below an unmodified kubelet: a pod from start to removal, its logs, limits and statistics, and images.
# shellcheck disable=SC2016 # containers expand these
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"

KUBELET_CONFIG='
podPidsLimit: 100
containerLogMaxSize: 16Ki
containerLogMaxFiles: 1000
containerLogMonitorInterval: 3s'
kube_begin kubelet

test_case "the node is ready, and names its runtime" \
    eval 'api /api/v1/nodes/node1 | jq -er .status.nodeInfo.containerRuntimeVersion | grep -E "^(wherry|containerd)"'

# --- one pod with everything ----------------------------------------------------------------------

pod web <<YAML
volumes: [{name: site, emptyDir: {}}]
initContainers:
  - name: fill
    image: $busybox
    command: [sh, -c, "echo hello >/site/index.html; touch /site/ready /site/alive; echo filled"]
    volumeMounts: &site [{name: site, mountPath: /site}]
    resources: {limits: {memory: 16Mi}}
  - name: side
    image: $busybox
    restartPolicy: Always
    command: [sh, -c, "touch /site/alive; echo run >>/site/runs; wc -l </site/runs; touch /site/feed; exec tail -n0 -f /site/feed"]
    volumeMounts: *site
    resources: {limits: {memory: 32Mi}}
    livenessProbe: {exec: {command: [test, -e, /site/alive]}, periodSeconds: 2, timeoutSeconds: 30, failureThreshold: 1, initialDelaySeconds: 2}
containers:
  - name: web
    image: $busybox
    command: [httpd, -f, -p, "8080", -h, /site]
    volumeMounts: *site
    resources: {limits: {memory: 64Mi, cpu: 500m}}
    readinessProbe: {httpGet: {port: 8080, path: /ready}, periodSeconds: 1, timeoutSeconds: 30, failureThreshold: 1}
YAML
in_web() { k exec web -c web -- "$@"; }

test_case "a pod with an init container, a sidecar and probes becomes ready" pod_ready web
test_case "its address serves what the init container left in the emptyDir" \
    same hello "$(fetch "http://$(pod_field web .status.podIP):8080/")"
test_case "kubectl logs shows a container that has ended" same filled "$(k logs web -c fill)"
test_case "the sidecar reaches its partner on loopback" same hello "$(k exec web -c side -- wget -qO- 127.0.0.1:8080)"

exec_works() {
    local out
    out=$(echo in | k exec -i web -c web -- sh -c 'cat; echo err >&2; exit 3' 2>"$KUBE_DIR/stderr")
    same "3 in err" "$? $out $(head -1 "$KUBE_DIR/stderr")"
}
test_case "kubectl exec carries stdin, stdout, stderr and the exit code" exec_works

port_forward_works() {
    kube_start forward kubectl port-forward web 18080:8080
    kube_wait 10 "the forwarded port" fetch http://127.0.0.1:18080/ &&
        same hello "$(fetch http://127.0.0.1:18080/)" && kube_kill forward
}
test_case "kubectl port-forward reaches the pod" port_forward_works

follow_works() {
    kube_start follow kubectl logs -f web -c side
    kube_wait 10 "the old line" grep -x 1 "$KUBE_DIR/follow.log" && in_web sh -c 'echo news >>/site/feed' &&
        kube_wait 10 "the new line" grep -x news "$KUBE_DIR/follow.log" && kube_kill follow
}
test_case "kubectl logs -f shows new lines" follow_works

http_probe_works() {
    in_web rm /site/ready && pod_wait web '.containerStatuses[0].ready == false' && in_web touch /site/ready && pod_ready web
}
test_case "the HTTP probe decides whether the pod is ready" http_probe_works

exec_probe_works() {
    in_web rm /site/alive && pod_wait web '.initContainerStatuses[1] | .restartCount == 1 and .state.running' &&
        pod_is web '.containerStatuses[0].restartCount == 0'
}
test_case "a failed exec probe restarts the sidecar, and nothing else" exec_probe_works
test_case "kubectl logs shows the new run" kube_wait 10 "its line" pod_logged web '^2$' side
test_case "kubectl logs --previous shows the old run" same $'1\nnews' "$(k logs --previous web -c side)"

# --- limits and statistics ------------------------------------------------------------------------

in_pod_cgroup() {
    local controller container
    for controller in memory cpu pids; do
        for container in web side; do
            grep . "$(pod_cgroup web "$controller")/crio-$(container_id web "$container")/cgroup.procs" || return 1
        done
    done
}
test_case "the containers are in the pod's cgroup" in_pod_cgroup

limits_are_set() {
    local id
    id=$(container_id web web)
    same $((64 << 20)) "$(cgroup_value "$(pod_cgroup web memory)/crio-$id" memory.limit_in_bytes memory.max)" &&
        same 50000 "$(cgroup_value "$(pod_cgroup web cpu)/crio-$id" cpu.cfs_quota_us cpu.max | cut -d' ' -f1)"
}
test_case "a container has its memory and CPU limits" limits_are_set

resize_works() {
    k patch pod web --subresource resize -p '{"spec": {"containers": [{"name": "web", "resources": {"limits": {"memory": "80Mi"}}}]}}' &&
        pod_wait web '.containerStatuses[0] | .resources.limits.memory == "80Mi" and .restartCount == 0' &&
        same $((80 << 20)) "$(cgroup_value "$(pod_cgroup web memory)/crio-$(container_id web web)" memory.limit_in_bytes memory.max)"
}
test_case "a resize changes the limit without a restart" resize_works

# dd blocks on the full pipe with its buffer filled.
holding() { echo "mkfifo /pipe; exec 3<>/pipe; exec dd if=/dev/zero of=/pipe bs=$1"; }

job oom "$(holding 100M)" 'resources: {limits: {memory: 32Mi}}'
job killed 'sleep 1000 & kill -9 $!; wait $!' 'resources: {limits: {memory: 32Mi}}'
job forks 'for i in $(seq 150); do sleep 1000 & done; echo unlimited'
pod pair <<YAML
restartPolicy: Never
resources: {limits: {memory: 64Mi}}
containers:
  - {name: a, image: "$busybox", command: [sh, -c, "$(holding 40M)"]}
  - {name: b, image: "$busybox", command: [sh, -c, "$(holding 40M)"]}
YAML
job measured "head -c 3000000 /dev/zero >/file; echo started; $(holding 20M)"

test_case "a container over its memory limit is reported as OOMKilled" \
    pod_wait oom '.containerStatuses[0].state.terminated | .reason == "OOMKilled" and .exitCode == 137'
test_case "another SIGKILL is not" pod_wait killed '.containerStatuses[0].state.terminated | .reason == "Error" and .exitCode == 137'
test_case "the pod's memory limit holds for the sum of its containers" \
    pod_wait pair 'any(.containerStatuses[]; .state.terminated.reason == "OOMKilled")'
test_case "the pod's process limit holds" eval 'job_output forks | grep "can.t fork"'

summary_has() { # summary_has JQ-CONDITION: on the pod "measured"
    local stats
    stats=$(api /api/v1/nodes/node1/proxy/stats/summary | jq -c '.pods[] | select(.podRef.name == "measured")')
    echo "$stats"
    jq -e "$1" <<<"$stats"
}
test_case "/stats/summary has a container's memory and CPU time" kube_wait 30 "statistics" summary_has \
    '.containers[0] | .memory.workingSetBytes > 20e6 and .memory.workingSetBytes < 40e6 and .cpu.usageCoreNanoSeconds > 0'
test_case "and the size of its files and logs" kube_wait 30 "statistics" summary_has \
    '.containers[0] | .rootfs.usedBytes >= 3e6 and .rootfs.usedBytes < 4e6 and .logs.usedBytes > 0'
test_case "and the pod's memory" kube_wait 30 "statistics" summary_has '.memory.workingSetBytes > 20e6'
test_case "and the size of the images" \
    eval 'api /api/v1/nodes/node1/proxy/stats/summary | jq -e ".node.runtime.imageFs | .usedBytes > 1e6 and .capacityBytes > 0"'
test_case "/metrics/resource, which the metrics server reads, has the container" \
    eval 'api /api/v1/nodes/node1/proxy/metrics/resource | grep "^container_memory_working_set_bytes.*pod=.measured"'

# --- logs -----------------------------------------------------------------------------------------

job counter 'i=0; until [ -e /stop ]; do seq $((i + 1)) $((i += 100)); usleep 50000; done; echo "last $i"; exec sleep 1000'

rotation_loses_nothing() {
    local dir lines
    dir=$KUBE_DIR/log/pods/default_counter_$(pod_field counter .metadata.uid)/main
    rotated() { [ "$(find "$dir" -name '0.log.*' ! -name '*.tmp' | wc -l)" -ge 3 ]; }
    # The kubelet may compress a file while this reads it.
    complete() {
        lines=$(zcat -f "$dir"/0.log.* "$dir/0.log" | cut -d' ' -f4-)
        [[ $lines == *last* ]] && cmp <(seq "${lines##* }"; echo "last ${lines##* }") <(echo "$lines")
    }
    kube_wait 30 "three rotations" rotated && k exec counter -- touch /stop && kube_wait 10 "every line" complete
}
test_case "the kubelet rotates a busy log, and no line is lost or repeated" rotation_loses_nothing

# --- images ---------------------------------------------------------------------------------------

private=$KUBE_PRIVATE_REGISTRY/team/app:1
kube_push "$images/busybox.tar" "$private"
k create secret docker-registry right --docker-server "$KUBE_PRIVATE_REGISTRY" --docker-username ann --docker-password secret >/dev/null
k create secret docker-registry wrong --docker-server "$KUBE_PRIVATE_REGISTRY" --docker-username ann --docker-password other >/dev/null

pulling() { # pulling POD IMAGE [SECRET]
    pod "$1" <<YAML
restartPolicy: Never
imagePullSecrets: [${3:+{name: $3\}}]
containers: [{name: main, image: "$2", imagePullPolicy: Always, command: [echo, pulled]}]
YAML
}

pull_fails() { # pull_fails PATTERN POD IMAGE [SECRET]
    pulling "${@:2}" && pod_wait "$2" '.containerStatuses[0].state.waiting.reason | test("ErrImagePull|ImagePullBackOff")' &&
        kube_wait 10 "the reason" eval "pod_events $2 | grep -iE '$1' || ! pod_events $2"
}

refused='unauthorized|401|authoriz|denied|log in|credentials'
test_case "imagePullSecrets pull a private image" eval 'pulling right "$private" right && job_prints right pulled'
test_case "the runtime does not keep them for the next pod" pull_fails "$refused" anonymous "$private"
test_case "a wrong password is refused" pull_fails "$refused" wrong "$private" wrong
test_case "a missing image is reported" pull_fails NotFound missing "$KUBE_REGISTRY/nothing:1"

pull_by_digest() {
    local id
    id=$(pod_field web '.status.containerStatuses[0].imageID')
    [[ $id == *@sha256:* ]] || { echo "imageID is $id"; return 1; }
    pulling digest "$KUBE_REGISTRY/busybox@${id#*@}" && job_prints digest pulled
}
test_case "a pod's imageID has a digest that can be pulled" pull_by_digest
test_case "the node lists its images" kube_wait 30 "the list" \
    eval 'api /api/v1/nodes/node1 | jq -e --arg name "$busybox" "any(.status.images[]; .sizeBytes > 0 and any(.names[]; . == \$name))"'

# By default the kubelet has a pod's traffic from cAdvisor, which knows only containerd, CRI-O and Docker.
network_statistics() {
    kube_kill kubelet && KUBELET_OPTIONS=--feature-gates=PodAndContainerStatsFromCRI=true kubelet_start &&
        kube_wait 30 "statistics" summary_has '.network.name == "eth0" and .network.txBytes > 0 and .memory.workingSetBytes > 20e6'
}
test_case "with PodAndContainerStatsFromCRI, /stats/summary has a pod's traffic too" network_statistics

test_case "all pods can be deleted" pods_delete
kube_finish
