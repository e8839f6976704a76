#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The commands of docs/guides/kubernetes-runtime.md print what it shows. Here kubeadm runs the control plane as pods on
# wherry-cri, and the kubelet has kubeadm's configuration.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"

# Only the fence, etcd and the runtime: kubeadm does the rest.
kube_boot() {
    kube_start etcd etcd --data-dir /var/lib/lab-etcd --log-level error
    kube_network_up && kube_in sh -c 'rm /etc/cni/net.d/*; mount -t tmpfs tmpfs /usr/libexec' &&
        cri_start --netns-dir /run/netns --runtime-class "runsc=$(working_runsc)"
}
kube_begin guide
type -P kubeadm kube-controller-manager kube-scheduler >/dev/null || { trap - EXIT; kube_down; kube_skip "it needs kubeadm"; }
version=$(kubeadm version -o short)

import_control_plane() {
    pack_control_plane "$KUBE_DIR" && kube_in "$KUBE_CRI" import kube-{apiserver,controller-manager,scheduler}.tar && rm "$KUBE_DIR"/kube-*.tar
}
test_case "images of the control plane are imported" import_control_plane

# The lab has no internet and no systemd. This kubeadm takes its socket from the command, and the rest from a file.
mkdir "$KUBE_DIR/bin"
ln -s "$KUBE_CRI" "$KUBE_DIR/bin/wherry-cri"
cat >"$KUBE_DIR/bin/kubeadm" <<SCRIPT
#!/bin/sh
[ "\$1" = init ] || exec $(type -P kubeadm) "\$@"
cat >kubeadm.yaml <<YAML
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $KUBE_ADDRESS}
nodeRegistration: {criSocket: "\$3", imagePullPolicy: Never, ignorePreflightErrors: [SystemVerification, Swap, ExternalEtcdVersion, NumCPU, FileContent--proc-sys-net-ipv4-ip_forward]}
skipPhases: [addon]
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $version
imageRepository: docker.io/lab
encryptionAlgorithm: ECDSA-P256
etcd: {external: {endpoints: ["http://127.0.0.1:2379"]}}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
protectKernelDefaults: true
failSwapOn: false
resolvConf: /etc/resolv.conf
evictionHard: {nodefs.available: "0%", imagefs.available: "0%"}
imageGCHighThresholdPercent: 100
YAML
exec $(type -P kubeadm) init --config kubeadm.yaml
SCRIPT
chmod +x "$KUBE_DIR/bin/kubeadm"
PATH=$KUBE_DIR/bin:$PATH
ln -sf /etc/kubernetes/admin.conf "$KUBE_DIR/kubeconfig"

# shellcheck disable=SC2016
kube_start kubelet sh -c 'until [ -e /var/lib/kubelet/config.yaml ]; do sleep 0.5; done; sleep 1
    . /var/lib/kubelet/kubeadm-flags.env
    exec kubelet --kubeconfig /etc/kubernetes/kubelet.conf --config /var/lib/kubelet/config.yaml --node-ip "$0" $KUBELET_KUBEADM_ARGS' $KUBE_ADDRESS

allow_pods_on_the_control_plane() { k taint nodes --all node-role.kubernetes.io/control-plane-; }

no_pod_is_left() { kube_wait 10 "no process of a pod" not kube_enter pgrep -a 'nginx|kube-api|wherry-shim|runsc'; }

step() { # step DIRECTORY
    local command
    command=$(<"$1/command")
    case $(<"$1/machine"):$command in
    test:*) eval "$command"; return ;;
    *:file\ *) kube_in tee "${command#file }" <"$1/shown"; return ;;
    *:kubeadm\ reset*) kube_kill kubelet TERM ;; # as kubeadm does through systemd
    esac
    kube_in bash -o pipefail -c "{ $command; } 2>&1 | tee came" && { cat "$KUBE_DIR/came"; echo; } | LC_ALL=C grep -Pzq -f "$1/pattern"
}

test_case "the guide can be read" python3 "$top/tests/e2e/transcript.py" "$top/docs/guides/kubernetes-runtime.md" "$KUBE_DIR/steps"
for s in "$KUBE_DIR"/steps/*; do
    [ "$failed" = 0 ] || break
    test_case "line $(<"$s/line"): $(head -1 "$s/command")" step "$s"
done
kube_finish
