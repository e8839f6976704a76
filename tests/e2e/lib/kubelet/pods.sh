# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # lab.sh sets the rest, and callers read busybox
#
# Pods in the lab of lab.sh, and the frame of a test that uses one:
#
#   kube_begin NAME [RUNTIME-OPTION...]    a lab; CRI=containerd runs the test on containerd
#   test_case "what holds" COMMAND...
#   kube_finish                            takes it down, and checks that the machine is unchanged

busybox=$KUBE_REGISTRY/busybox:1
pods=/api/v1/namespaces/default/pods
CRI=${CRI:-wherry-cri}

kube_skip() { # kube_skip REASON
    echo "skip $name: $1"
    exit 0
}

kube_begin() {
    name=$1
    [ "$CRI" != wherry-cri ] || [ -x "$KUBE_CRI" ] || { echo "FAIL $name: $KUBE_CRI is missing; run 'make cri'"; exit 1; }
    kube_use "$1" || kube_skip "it needs etcd, kube-apiserver, kubelet and kubectl on PATH, or micromamba"
    settings_before=$(machine_settings)
    trap 'count_exit; kube_finish' EXIT
    kube_up "$1" "$CRI" "${@:2}" || { echo "FAIL $name: the lab did not start"; failed=1; exit; }
}

machine_is_unchanged() { diff <(echo "$settings_before") <(machine_settings); }

kube_finish() {
    trap - EXIT
    [ "$failed" = 0 ] || { tail -n 15 "$KUBE_DIR/cri.log"; grep ^E "$KUBE_DIR/kubelet.log" | tail -n 5; } | cut -c1-400
    [ -n "${KEEP:-}" ] || test_case "the lab goes away" kube_down
    test_case "the machine's settings are unchanged" machine_is_unchanged
    echo "$passed passed, $failed failed"
    [ -z "${WHERRY_COUNTS:-}" ] || echo "$passed $failed 0" >>"$WHERRY_COUNTS"
    [ "$failed" = 0 ]
    exit
}

same() { [ "$1" = "$2" ] || { printf 'expected: %s\ngot: %s\n' "$1" "$2"; return 1; }; } # same EXPECTED GOT

# create PATH: posts the YAML on standard input
create() {
    local out
    out=$(api "$1" -H 'Content-Type: application/yaml' --data-binary @-) || { echo "$out" >&2; return 1; }
}

# pod NAME: creates a pod from the spec on standard input
pod() {
    local spec
    spec=$(cat)
    grep -q '^terminationGracePeriodSeconds' <<<"$spec" || spec+=$'\nterminationGracePeriodSeconds: 1'
    printf 'apiVersion: v1\nkind: Pod\nmetadata: {name: %s}\nspec:\n  nodeName: node1\n  %s\n' \
        "$1" "${spec//$'\n'/$'\n  '}" | create "$pods?fieldValidation=Strict"
}

# job NAME SCRIPT [CONTAINER-FIELDS [POD-FIELDS]]: a pod that runs a shell script once
job() {
    pod "$1" <<YAML
restartPolicy: Never
containers: [{name: main, image: "$busybox", command: [sh, -c, $(jq -n --arg s "$2" '$s')], ${3:-}}]
${4:-}
YAML
}

pod_field() { api "$pods/$1" | jq -r "$2"; } # pod_field NAME JQ-FILTER

pod_is() { # pod_is NAME JQ-CONDITION: on its status, of which it prints the gist otherwise
    local status
    status=$(api "$pods/$1") || return 1
    jq -e ".status | $2" <<<"$status" >/dev/null 2>&1 && return
    jq -c '.status | [.phase, .message, ((.initContainerStatuses, .containerStatuses, .ephemeralContainerStatuses)[]? |
        {name, ready, restartCount, state, lastState})]' <<<"$status"
    pod_events "$1" | tail -3
    [[ ! $status =~ \"phase\":\ ?\"(Succeeded|Failed)\" ]] || return "$KUBE_NEVER"
    return 1
}

pod_events() { api "/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=$1,type=Warning" | jq -r '.items[].message'; }

pod_wait() { kube_wait 30 "pod $1: $2" pod_is "$@"; }

pod_ready() { pod_wait "$1" 'any(.conditions[]; .type == "Ready" and .status == "True")'; }

pod_logs() { api "$pods/$1/log?container=${2:-}"; } # pod_logs NAME [CONTAINER]

pod_logged() { pod_logs "$1" "${3:-}" | grep -E -- "$2"; } # pod_logged NAME PATTERN [CONTAINER]

job_output() { pod_wait "$1" '.phase == "Succeeded" or .phase == "Failed"' && pod_logs "$1"; }

job_prints() { same "$2" "$(job_output "$1")"; } # job_prints NAME TEXT

# Returns when the kubelet has confirmed that the pod is gone.
pod_delete() { api "$pods/$1" -X DELETE >/dev/null && kube_wait 30 "pod $1 to go" not api "$pods/$1"; }

no_pods() { api "$pods?limit=1" | jq -e '.items == []' >/dev/null; }

pods_delete() { api "$pods" -X DELETE >/dev/null && kube_wait 120 "all pods to go" no_pods; }

# pod_cgroup NAME CONTROLLER: the directory that the kubelet made for it, as seen from outside the fence
pod_cgroup() {
    local root=/sys/fs/cgroup/$2/$KUBE_LAB
    [ -d "$root" ] || root=/sys/fs/cgroup/$KUBE_LAB
    find "$root/kubepods" -maxdepth 2 -name "pod$(pod_field "$1" .metadata.uid)" | grep .
}

container_id() { # container_id POD CONTAINER
    pod_field "$1" "(.status.initContainerStatuses, .status.containerStatuses)[]? | select(.name == \"$2\").containerID" |
        sed 's|.*://||'
}

# Prints the path of a runsc that works here. Debian's cannot use its own network stack on recent kernels: see
# tests/e2e/lib/cri/gvisor.py.
working_runsc() {
    local network=sandbox
    ! unshare --net test -e /proc/sys/net/core/rmem_default || network=host
    printf '#!/bin/sh\nexec /usr/bin/runsc --network=%s "$@"\n' $network | install /dev/stdin "$KUBE_DIR/runsc"
    echo "$KUBE_DIR/runsc"
}

cgroup_value() { cat "$1/$2" 2>/dev/null || cat "$1/$3"; } # cgroup_value DIRECTORY V1-FILE V2-FILE

fetch() { kube_enter curl -fsS -m 10 "$@"; }
