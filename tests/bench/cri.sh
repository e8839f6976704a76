#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# wherry-cri beside Debian's containerd, each below the same kubelet with the same configuration and CNI plugins.
# Both labs are up for the whole run, and take turns. docs/project/benchmarks.md describes the method.
#
#   cri.sh [WHERRY-CRI-OPTION...]      for example --oci-runtime runc, which is what containerd uses
. "$(dirname "$0")/../e2e/lib.sh"
. "$(dirname "$0")/../e2e/lib/kubelet/lab.sh"
. "$(dirname "$0")/../e2e/lib/kubelet/pods.sh"
. "$(dirname "$0")/lib.sh"

# The kubelet logs each call to the runtime, with its time.
KUBELET_OPTIONS=--vmodule=log=10,remote_runtime=10
runtimes=(wherry-cri containerd)

use() { kube_use "bench-$1" || exit 2; }

take_down() { for runtime in "${runtimes[@]}"; do use "$runtime" && kube_down; done; }

record() { # record RUNTIME: the samples on standard input
    cat >>"$top/build/bench/$1.samples"
}

start_pods() { kube_in "$top/tests/bench/cri_client.py" "$busybox" "$@"; }

# in_turn ROUND: the runtimes, in an order that alternates
in_turn() { echo "${runtimes[$1 % 2]} ${runtimes[1 - $1 % 2]}"; }

# Every process of the lab that is neither part of Kubernetes nor a pod's own counts for the runtime.
memory() {
    # shellcheck disable=SC2016
    kube_enter bash -c '
        ps -eo pid=,ppid=,args= | while read -r pid parent args; do
            [ "$pid" != 1 ] && [ "$pid" != $$ ] && [ "$parent" != $$ ] || continue
            case $args in
            etcd\ * | kube-apiserver\ * | kubelet\ * | docker-registry\ * | sleep\ * | bash\ *) continue ;;
            /sleep\ *) kind=pause ;;
            *) kind=shims ;;
            esac
            [ "$pid" != "$(<cri.pid)" ] || kind=daemon
            awk -v kind=$kind "/^Pss:/ {print kind, \$2}" "/proc/$pid/smaps_rollup"
        done' | awk '{kib[$1] += $2; n[$1]++} END {
            print "daemon", kib["daemon"]; print "shims", kib["shims"]; print "pause", kib["pause"] + 0
            print "memory", kib["daemon"] + kib["shims"]; print "processes", n["daemon"] + n["shims"] + n["pause"]}'
}

rows() {
    cat <<'ROWS'
running|pod created until reported as running|ms|||
output|pod created until its first output|ms|||
runtime|RunPodSandbox until StartContainer returns|ms|ratio 2||
sandbox|RunPodSandbox alone|ms|||
many_running|30 at once until reported as running|ms|||
many_output|30 at once until the last output|ms|||
memory|daemon and shims with 30 pods (PSS)|KiB|ratio 5||
daemon|of that, the daemon|KiB|||
shims|of that, the shims|KiB|||
pause|not in that, pause processes|KiB|||
processes|all of these|processes|||
ROWS
}

set -o pipefail
settings_before=$(machine_settings)
trap take_down EXIT
samples_begin containerd
samples_begin wherry-cri

say "starting two labs"
use wherry-cri && kube_up bench-wherry-cri wherry-cri "$@" && kube_up bench-containerd containerd || exit 1
# The first pod pulls the images and creates the bridge.
for runtime in "${runtimes[@]}"; do use "$runtime" && start_pods first >/dev/null && pods_delete || exit 1; done

say "$replicas pods each, one at a time"
for ((i = 0; i < replicas; i++)); do
    for runtime in $(in_turn $i); do
        # The kubelet polls the runtime once a second. A pod must arrive at a random point of that cycle.
        sleep "0.$(printf %03d $((RANDOM % 1000)))"
        use "$runtime" && start_pods "pod$i" | record "$runtime" || exit 1
    done
done

say "memory, after a rest"
sleep 15
for runtime in "${runtimes[@]}"; do use "$runtime" && memory | record "$runtime" && pods_delete || exit 1; done

say "$replicas pods at once"
for round in 0 1; do
    for runtime in $(in_turn $round); do
        # shellcheck disable=SC2046
        use "$runtime" && start_pods $(seq -f "many$round-%g" "$replicas") | sed 's/^/many_/' | record "$runtime" &&
            pods_delete || exit 1
    done
done

echo "$(kubelet --version), $(containerd --version | cut -d' ' -f1,3), $(runc --version | head -1), $(crun --version | head -1)"
table "$top/build/bench/containerd.samples" containerd
machine_is_unchanged
