# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # lab.sh sets the rest
#
# What pods leave behind in the lab of lab.sh. Call remember_clean_state once no pod exists, and
# nothing_is_left after later pods are gone.

# Everything that a pod may add, one item a line. The cgroups of the QoS classes belong to no pod,
# and neither do the mounts of other labs, which the node inherits at each boot.
lab_inventory() {
    # shellcheck disable=SC2016
    kube_enter bash -c '
        cut -d" " -f5 /proc/self/mountinfo | grep -vP "^/(run/netns|run|var/lib)/wherry-(?!cri/)" | sed "s/^/mount /"
        ip -o link | awk "{print \"link\", \$2}"
        iptables-save | grep -E "^-A" | sed "s/^/rule /"
        find /var/lib/cni/networks -type f -name "198.*" -printf "address %f\n"
        find /sys/fs/cgroup -mindepth 1 -type d ! -name burstable ! -name besteffort -printf "cgroup %p\n"
        find /run/{wherry-cri,netns,containerd,crun,runc} /var/lib/{wherry-cri,cni} /var/log/{pods,containers} -printf "file %p\n"
        ps -eo pid=,ppid=,comm= | awk -v me=$$ "\$1 != me && \$2 != me && \$3 !~ /^(ps|awk)\$/ {print \"process\", \$3}"
        readlink /proc/[0-9]*/task/*/ns/{net,ipc,uts,pid} | sort -u | sed "s/:.*//; s/^/namespace /"
        readlink /proc/"$(cat cri.pid)"/fd/* | grep -E "^(net|ipc|uts|pid|mnt):|deleted|pidfd|/containers/|/pods/" | sed "s/^/descriptor /"
    ' 2>/dev/null | sort
}

# The kubelet removes a sandbox only in its garbage collection, which runs once a minute.
no_sandboxes() { # an empty request, and the answer is empty too, but for gRPC's header of five bytes
    [ "$(printf '\0\0\0\0\0' | kube_enter curl -sS --http2-prior-knowledge --unix-socket "$(cri_socket)" --data-binary @- \
        -H 'Content-Type: application/grpc' -H 'TE: trailers' http://localhost/runtime.v1.RuntimeService/ListPodSandbox | wc -c)" = 5 ]
}

# One pod goes first, because the bridge, the image and some directories stay for good.
remember_clean_state() {
    job first true 'ports: [{containerPort: 80, hostPort: 8000}]' && job_prints first '' && pods_delete &&
        kube_wait 60 "the kubelet's garbage collection" no_sandboxes && lab_inventory >"$KUBE_DIR/clean"
}

no_additions() { lab_inventory | grep . >"$KUBE_DIR/now" && lacks . comm -13 "$KUBE_DIR/clean" "$KUBE_DIR/now"; }

nothing_is_left() {
    kube_wait 60 "the kubelet's garbage collection" no_sandboxes && kube_wait 15 "a clean node" no_additions
}
