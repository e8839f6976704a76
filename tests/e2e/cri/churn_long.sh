#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# 200 pods come and go below an unmodified kubelet, and leave nothing behind. Some fail to start, some are deleted
# while they start, and wherry-cri is killed in the middle of two batches. PODS=N changes the number.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"
. "$(dirname "$0")/../lib/kubelet/leftovers.sh"

KUBELET_CONFIG=$'kubeAPIQPS: 500\nkubeAPIBurst: 500\neventRecordQPS: 1'
kube_begin churn
batch=25

mixed_pod() { # mixed_pod NUMBER
    local command='sleep, "1000"' container='' spec=''
    case $(($1 % 8)) in
    1) spec='shareProcessNamespace: true' ;;
    2) spec=$'hostNetwork: true\nhostPID: true' ;;
    3) container="ports: [{containerPort: 80, hostPort: $((20000 + $1))}]" ;;
    4) container='volumeMounts: [{name: v, mountPath: /v, subPath: sub}]' spec='volumes: [{name: v, emptyDir: {medium: Memory}}]' ;;
    5) container='resources: {limits: {memory: 32Mi, cpu: 100m}}' spec="initContainers: [{name: init, image: '$busybox', command: ['true']}]" ;;
    6) command='"true"' ;;
    7) command=/no/such/program ;;
    esac
    pod "p$1" <<YAML
restartPolicy: Never
containers: [{name: main, image: "$busybox", command: [$command], $container}]
$spec
YAML
}

create_batch() { # create_batch FIRST
    local i
    for ((i = $1; i < $1 + batch; i++)); do mixed_pod "$i" || return 1; done
}

phases() { api "$pods" | jq -c '.items | group_by(.status.phase) | map({(.[0].status.phase): length}) | add'; }

none_is_pending() { phases | tee /dev/stderr | jq -e 'has("Pending") | not'; }

all_as_planned() {
    api "$pods" | jq -e '[.items[] | {name: .metadata.name, status: .status.containerStatuses, phase: .status.phase,
        planned: ({"6": "Succeeded", "7": "Failed"}[.metadata.name[1:] | tonumber % 8 | tostring] // "Running")} |
        select(.phase != .planned)] | if . == [] then true else error(tojson) end'
}

addresses_differ() {
    api "$pods" | jq -e '[.items[] | select(.status.phase == "Running" and (.spec.hostNetwork | not)).status.podIP] |
        length > 0 and all(. != null) and length == (unique | length)'
}

calm_batch() { create_batch "$1" && kube_wait 60 "the batch" all_as_planned && addresses_differ && pods_delete; }

hasty_batch() { create_batch "$1" && pods_delete; }

# A pod whose start was cut off may fail, but it must not hang.
killed_batch() {
    create_batch "$1" && cri_kill KILL && cri_start && kube_wait 60 "the batch" none_is_pending && addresses_differ &&
        api "$pods" -X DELETE >/dev/null && cri_kill KILL && cri_start && pods_delete
}

test_case "a first pod comes and goes" remember_clean_state

inventory_sees_pods() {
    local kind added
    mixed_pod 3 && pod_ready p3 && added=$(no_additions)
    for kind in mount link rule address cgroup file process namespace; do grep -m1 "^$kind " <<<"$added" || return 1; done
    pods_delete
}
test_case "the check for leftovers sees a running pod" inventory_sees_pods

kinds=(calm calm hasty calm killed calm hasty killed)
for ((first = 0; first < ${PODS:-200}; first += batch)); do
    kind=${kinds[first / batch % ${#kinds[@]}]}
    test_case "pods $((first + 1)) to $((first + batch)) come and go ($kind)" "${kind}_batch" $first
done

test_case "no mount, namespace, address, rule, cgroup, process or file is left" nothing_is_left
kube_finish
