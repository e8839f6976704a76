# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The stages of cri_systemd.sh, for debian_guest.sh.

socket=unix:///run/wherry-cri/cri.sock
export KUBECONFIG=/etc/kubernetes/admin.conf

install_runtime() {
    systemctl stop containerd && systemctl start lan && ip route add default via 10.9.9.2 && sysctl -qw net.ipv4.ip_forward=1 &&
        dpkg -i /wherry.deb && systemctl is-active wherry-cri && mkdir -p /etc/cni/net.d && cat >/etc/cni/net.d/10-pods.conflist <<'JSON'
{"cniVersion": "1.0.0", "name": "pods", "plugins": [
  {"type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
JSON
}
scopes() { systemctl list-units --plain --no-legend --all 'crio-*.scope' | wc -l; }
has_no_scope() { is "$(scopes)" 0; }

# --- below a kubelet ---

# These settings are for a machine that is slow and has no registry. The cgroup driver is kubeadm's default.
init_cluster() {
    cat >/etc/systemd/system/kubelet.service <<'UNIT'
[Service]
Restart=always
RestartSec=10
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=/usr/bin/kubelet --kubeconfig /etc/kubernetes/kubelet.conf --config /var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS
UNIT
    cat >/root/kubeadm.yaml <<YAML
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
nodeRegistration: {criSocket: "$socket", imagePullPolicy: Never, ignorePreflightErrors: [SystemVerification, ExternalEtcdVersion]}
skipPhases: [addon]
timeouts: {controlPlaneComponentHealthCheck: 15m, kubeletHealthCheck: 10m, kubernetesAPICall: 5m}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
imageRepository: docker.io/lab
encryptionAlgorithm: ECDSA-P256
etcd: {external: {endpoints: ["http://127.0.0.1:2379"]}}
apiServer: {extraArgs: [{name: feature-gates, value: ImageVolume=true}]}
controllerManager: {extraArgs: [{name: leader-elect, value: "false"}]}
scheduler: {extraArgs: [{name: leader-elect, value: "false"}]}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {ImageVolume: true}
YAML
    touch /etc/resolv.conf
    systemctl daemon-reload && systemd-run -q -u etcd etcd --data-dir /dev/shm/etcd --log-level error &&
        wherry-cri import /image.tar /opt/kube-*.tar && kubeadm init --config /root/kubeadm.yaml &&
        grep -x 'cgroupDriver: systemd' /var/lib/kubelet/config.yaml
}

pod() { # pod NAME SCRIPT [SETTINGS-OF-THE-CONTAINER [SETTINGS-OF-THE-POD]]
    cat <<YAML
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec: {nodeName: vm, restartPolicy: Never, terminationGracePeriodSeconds: 1, ${4:+$4,}
  containers: [{name: main, image: "demo/busybox:1", command: [sh, -c, "$2"], ${3:-}}]}
YAML
}
limits() { echo "resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {cpu: 500m, memory: $1}}"; }
create_pods() {
    local label='cat /proc/self/attr/current'
    apparmor_parser -r <<<'profile no-tmp flags=(attach_disconnected) { file, deny /tmp/** w, }' || return 1
    {
        pod web 'exec sleep 77777' "$(limits 64Mi)"
        pod hog 'sleep 2; exec dd if=/dev/zero of=/dev/null bs=100M' "$(limits 32Mi)"
        pod users 'id -u; cat /proc/self/uid_map; touch /own/file; stat -c %u /own/file' 'volumeMounts: [{name: own, mountPath: /own}]' \
            'hostUsers: false, volumes: [{name: own, emptyDir: {}}]'
        pod volume 'grep nobody /other/passwd; touch /other/file 2>&1; true' 'volumeMounts: [{name: other, mountPath: /other, subPath: etc}]' \
            'volumes: [{name: other, image: {reference: "demo/busybox:1"}}]'
        pod confined "$label" 'securityContext: {appArmorProfile: {type: RuntimeDefault}}'
        pod profile "$label; touch /tmp/file 2>&1; true" 'securityContext: {appArmorProfile: {type: Localhost, localhostProfile: no-tmp}}'
    } | kubectl apply --validate=false -f -
}
has_ended() { # has_ended POD REASON
    kubectl wait --timeout=8m "pod/$1" --for="jsonpath={.status.containerStatuses[0].state.terminated.reason}" >/dev/null ||
        { kubectl describe "pod/$1" | tail -5; return 1; }
    is "$(kubectl get "pod/$1" -o 'jsonpath={.status.containerStatuses[0].state.terminated.reason}')" "$2"
}
printed() { # printed POD PATTERN
    has_ended "$1" Completed && kubectl logs "$1" | xargs | tee /dev/stderr | grep -qxE "$2"
}
web_pid() { pgrep -xf 'sleep 77777'; }
web_group() { cut -d: -f3 "/proc/$(web_pid)/cgroup"; }
web_has_limit() { is "$(cat "/sys/fs/cgroup$(web_group)/memory.max") $(systemctl show -P MemoryMax "$(basename "$(web_group)")")" "$1 $1"; }
web_is_a_scope() {
    wait_for 120 web_pid && web_has_limit $((64 << 20)) &&
        web_group | grep -xE '/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod[0-9a-f_]+.slice/crio-[0-9a-f]{64}.scope'
}
resize_web() {
    kubectl patch pod web --subresource resize -p '{"spec": {"containers": [{"name": "main", "resources": {"limits": {"memory": "96Mi"}}}]}}' &&
        wait_for 60 web_has_limit $((96 << 20)) && systemctl daemon-reload && web_has_limit $((96 << 20))
}
from_kubelet() { kubectl get --raw "/api/v1/nodes/vm/proxy/$1"; }
has_labels() {
    from_kubelet metrics/cadvisor |
        grep -E '^container_memory_working_set_bytes\{container="main",.*image="demo/busybox:1",.*namespace="default",pod="web"\} [1-9]'
}
has_summary() { from_kubelet stats/summary | jq -e '.pods[] | select(.podRef.name == "web").containers[0].memory.workingSetBytes > 0'; }
survives_restart() {
    local before
    before=$(web_pid)
    systemctl restart wherry-cri && wait_for 30 kubectl exec web -- true && is "$(web_pid)" "$before"
}
reset_node() { kubeadm reset --force --cri-socket $socket && wait_for 30 has_no_scope && ! pgrep -a 'wherry-shim|kube-api'; }

installedkubeadm() {
    test_case "the package is installed" install_runtime
    test_case "kubeadm creates a cluster with the systemd driver" init_cluster
    # The controller manager exits while a slow API server starts, and the kubelet then backs off for up to five minutes.
    if [ -e $KUBECONFIG ] && wait_for 150 kubectl get serviceaccount default; then
        test_case "pods are created" create_pods
        test_case "a container is a scope in its pod's slice, with its limit" web_is_a_scope
        test_case "a container above its limit is OOMKilled" has_ended hog OOMKilled
        test_case "hostUsers: false maps root and its volume" printed users '0 0 [1-9][0-9]+ 65536 0'
        test_case "an image volume is read-only" printed volume 'nobody:x:.* Read-only file system'
        test_case "AppArmor has a default profile" printed confined 'wherry-default \(enforce\)'
        test_case "and profiles of the node" printed profile 'no-tmp \(enforce\) .*Permission denied'
        test_case "a new limit outlasts a reload of systemd" resize_web
        test_case "/metrics/cadvisor has the labels of containers" wait_for 60 has_labels
        test_case "/stats/summary has their memory" wait_for 60 has_summary
        test_case "pods outlive a restart of wherry-cri" survives_restart
        test_case "'kubeadm reset' leaves no scope and no process" reset_node
    else
        test_case "the control plane works" false
        { tail -n 10 /var/log/pods/*/*/*.log; journalctl -o cat -n 15 -u kubelet -u etcd; } 2>&1 | cut -c1-300 | sed 's/^/# /'
    fi
    journalctl -o cat -u wherry-cri | grep -v ' INFO \|^cri: sandbox' | tail -15 | sed 's/^/# /'
    echo DONE
}

# --- below critest ---

serve_stand_ins() {
    local archive name
    echo "{version: 0.1, log: {level: error}, storage: {filesystem: {rootdirectory: /var/lib/stand-ins}}, http: {addr: '127.0.0.1:5000'}}" >/root/registry.yaml
    systemctl stop docker-registry && systemd-run -q -u stand-ins docker-registry serve /root/registry.yaml &&
        wait_for 30 bash -c ': </dev/tcp/127.0.0.1/5000' || return 1
    while read -r archive name; do
        skopeo --insecure-policy copy -q --dest-tls-verify=false "oci-archive:$archive" "docker://127.0.0.1:5000/$name" || return 1
    done </opt/stand-ins/list
}
run_critest() { # run_critest SERVICE SOCKET
    systemctl restart "$1" && wait_for 30 test -S "${2#unix://}" &&
        critest --runtime-endpoint "$2" "${CRITEST_OPTIONS[@]}" --ginkgo.v --ginkgo.json-report "/root/$1.json" 2>&1 |
        sed -un 's/^\[k8s.io\]/#/p' # the names of the cases, since a run takes half an hour
    echo "# $1: $(critest_counts "/root/$1.json")"
    jq -r '.[].SpecReports[] | select(.State == "failed") | "# \(.LeafNodeText): \(.Failure.Message | gsub("\\s+"; " ") | .[:500])"' "/root/$1.json"
}
has_run() { critest_results /root/wherry-cri.json | grep -c "^passed .*$1"; }

installedcritest() {
    # shellcheck disable=SC1091
    . /opt/critest.sh
    echo 'nameserver 10.9.9.2' >/etc/resolv.conf
    test_case "the package is installed" install_runtime
    test_case "a registry has the stand-in images" serve_stand_ins
    echo "WHERRY_CRI_OPTIONS='$(critest_wherry_options | xargs)'" >/etc/default/wherry-cri
    critest_containerd_config true >/etc/containerd/config.toml
    run_critest wherry-cri $socket
    test_case "no scope is left" wait_for 30 has_no_scope
    systemctl stop wherry-cri
    run_critest containerd unix:///run/containerd/containerd.sock
    test_case "wherry-cri fails no case of critest, and passes all that containerd passes" critest_keeps_up /root/{wherry-cri,containerd}.json
    for topic in AppArmor UserNamespaces 'Image Volume'; do test_case "they include $topic" has_run "$topic"; done
    echo DONE
}
