# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # tests/e2e/lib.sh sets the rest
#
# A one-node Kubernetes inside fence.sh: etcd, an API server, a kubelet, a CRI runtime and a registry.
# It has no scheduler and no controllers, so a pod names its node. Source tests/e2e/lib.sh first.
#
#   kube_up NAME RUNTIME     starts a lab; RUNTIME is wherry-cri or containerd
#   kube_use NAME            selects a lab that is up; several can run side by side
#   kube_in COMMAND...       runs a command inside the fence
#   k ARGUMENT...            kubectl
#   api PATH [CURL-OPTION...]   a request to the API server, which is far cheaper than kubectl
#   cri_start, cri_kill      the runtime's daemon
#   kube_reboot              kills every process, and starts again with only the files
#   kube_down                removes the lab's processes, mounts, cgroups and files
#
# $KUBE_DIR has the logs (*.log), and the lab's /var/lib and /var/log as lib/ and log/.

KUBE_ADDRESS=192.0.2.1
KUBE_REGISTRY=127.0.0.1:5000
KUBE_PRIVATE_REGISTRY=127.0.0.1:5001 # user ann, password secret
KUBE_CRI=${KUBE_CRI:-$(dirname "$WHERRY")/wherry-cri}
kube_lib=$top/tests/e2e/lib/kubelet

# Fails if the programs are neither on PATH nor installable. kubectl must match the server's version.
kube_programs() {
    local own=$top/build/kubernetes
    if [ ! -e "$own/bin/kubelet" ]; then
        type -P etcd kube-apiserver kubelet kubectl >/dev/null && return
        command -v micromamba >/dev/null || return 1
        flock "$top/build" micromamba create -q -y -p "$own" -c conda-forge \
            kubernetes-{node,server,client}=1.34 etcd >&2 || return 1
    fi
    [[ $PATH == "$own/bin:"* ]] || PATH=$own/bin:$PATH
}

# pack_control_plane DIR: images for kubeadm, DIR/kube-PROGRAM.tar, whose imageRepository is docker.io/lab.
pack_control_plane() (
    # shellcheck disable=SC2034 # for pack.sh
    out=$1 work=$1/packing
    # shellcheck source=/dev/null
    . "$top/deploy/demo/pack.sh"
    for program in kube-apiserver kube-controller-manager kube-scheduler; do
        install -D "$(type -P "$program")" "$work/root/bin/$program"
        { ldd "$work/root/bin/$program"; readelf -p .interp "$work/root/bin/$program"; } 2>/dev/null | grep -o '/[^ ]*' |
            xargs -r cp -L --parents -t "$work/root"
        tar_layer "$work/root" "$work/layer"
        REFERENCE=lab/$program:$(kubeadm version -o short) pack "$program" '{"Env":["PATH=/bin"]}' "$work/layer:none" &&
            rm -r "$work" || exit 1
    done
)

kube_use() {
    KUBE_LAB=wherry-kube-$1${LAB_SUFFIX:-}
    KUBE_DIR=/var/tmp/$KUBE_LAB
    kube_programs
}

# Enters the namespaces only. That is enough for clients.
kube_enter() {
    local init
    read -r init <"$KUBE_DIR/init.pid" || return 1
    # If the lab has died, its number may belong to a process outside.
    [[ $(<"/proc/$init/cgroup") == *":/$KUBE_LAB/system"* ]] || { echo "$KUBE_LAB is not up" >&2; return 1; }
    nsenter -t "$init" --cgroup --mount --net --uts --ipc --pid --wdns="$KUBE_DIR" \
        env -i PATH="$PATH" HOME="$KUBE_DIR" KUBECONFIG="$KUBE_DIR/kubeconfig" "$@"
}

kube_in() {
    (
        for procs in /sys/fs/cgroup/{,*/}"$KUBE_LAB"/system/cgroup.procs; do
            [ ! -e "$procs" ] || echo "$BASHPID" >"$procs" || exit 1
        done
        kube_enter "$@"
    )
}

# kube_start NAME COMMAND...: a daemon with NAME.log, and NAME.pid, which is valid inside the fence
kube_start() {
    # shellcheck disable=SC2016
    kube_in setsid -f sh -c 'echo $$ >"$0.pid"; exec "$@"' "$@" >>"$KUBE_DIR/$1.log" 2>&1 </dev/null
}

kube_kill() { # kube_kill NAME [SIGNAL]
    local pid
    pid=$(cat "$KUBE_DIR/$1.pid") || return 1
    kube_enter kill "-${2:-KILL}" "$pid" && wait_for 20 "$1 to exit" not kube_enter test -e "/proc/$pid"
}

k() { kube_enter kubectl "$@"; }

api() {
    kube_enter curl -sS --fail-with-body -m 60 --cacert certs/apiserver.crt -H @token.header \
        "${@:2}" "https://$KUBE_ADDRESS:6443$1"
}

# --- the parts ------------------------------------------------------------------------------------

kube_fence_up() {
    mkdir -p "$KUBE_DIR/tmp"
    chmod 700 "$KUBE_DIR"
    setsid "$kube_lib/fence.sh" "$KUBE_DIR" "$KUBE_LAB" >"$KUBE_DIR/fence.log" 2>&1 </dev/null &
    disown
    wait_for 10 "the fence" test -e "$KUBE_DIR/ready" || { cat "$KUBE_DIR/fence.log" >&2; return 1; }
    pgrep -P $! >"$KUBE_DIR/init.pid" && kube_fence_holds
}

# Looks without writing, before a kubelet is let in.
kube_fence_holds() {
    # shellcheck disable=SC2016
    kube_in bash -ec '
        trap "echo \"the fence is open: \$BASH_COMMAND\" >&2" ERR
        for path in / /sys/kernel /proc/sys/vm/swappiness /proc/sys/kernel/pid_max; do test ! -w $path; done
        test "$(stat -fc %T /proc/sys/kernel/panic)" = tmpfs
        test "$(ip -o link | wc -l)" = "$(ip -o link | grep -cE "^1: lo:|@NONE:")"
        test -z "$(ip route)"
        test -z "$(grep -v ":/system\$" /proc/self/cgroup)"
        test -z "$(find /sys/fs/cgroup -maxdepth 2 -name "wherry*")"'
}

kube_credentials() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,1,system:masters" >"$KUBE_DIR/tokens.csv"
    echo "Authorization: Bearer $token" >"$KUBE_DIR/token.header"
    openssl ecparam -name prime256v1 -genkey -noout -out "$KUBE_DIR/accounts.key"
    cat >"$KUBE_DIR/kubeconfig" <<YAML
apiVersion: v1
kind: Config
current-context: lab
contexts: [{name: lab, context: {cluster: lab, user: admin}}]
clusters: [{name: lab, cluster: {server: "https://$KUBE_ADDRESS:6443", certificate-authority: certs/apiserver.crt}}]
users: [{name: admin, user: {token: "$token"}}]
YAML
}

# KUBE_ADMITS_ACCOUNTS=1 gives pods a service account, which then needs a controller to create it.
kube_api_up() {
    local disabled=TaintNodesByCondition
    [ -n "${KUBE_ADMITS_ACCOUNTS:-}" ] || disabled+=,ServiceAccount
    kube_start etcd etcd --data-dir /var/lib/etcd --log-level error
    kube_start apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs \
        --advertise-address $KUBE_ADDRESS --service-cluster-ip-range 203.0.113.0/24 \
        --token-auth-file tokens.csv --service-account-issuer https://lab \
        --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
        --disable-admission-plugins $disabled --allow-privileged \
        --kubelet-preferred-address-types InternalIP --enable-priority-and-fairness=false
}

kube_registries_up() {
    printf 'ann:%s\n' "$(perl -e 'print crypt("secret", q($2y$05$abcdefghijklmnopqrstuu))')" >"$KUBE_DIR/htpasswd"
    local common='version: 0.1, log: {level: error}, storage: {filesystem: {rootdirectory: /var/lib'
    echo "{$common/public}}, http: {addr: '$KUBE_REGISTRY'}}" >"$KUBE_DIR/public.yaml"
    echo "{$common/private}}, http: {addr: '$KUBE_PRIVATE_REGISTRY'}," \
        "auth: {htpasswd: {realm: lab, path: htpasswd}}}" >"$KUBE_DIR/private.yaml"
    kube_start public-registry docker-registry serve public.yaml
    kube_start private-registry docker-registry serve private.yaml
    kube_wait 20 "the registry" kube_enter curl -s "http://$KUBE_REGISTRY/v2/" &&
        kube_wait 20 "the private registry" kube_enter curl -s "http://$KUBE_PRIVATE_REGISTRY/v2/" &&
        kube_push "$images/busybox.tar" "$KUBE_REGISTRY/busybox:1"
}

kube_push() { # kube_push ARCHIVE REFERENCE
    kube_enter skopeo --insecure-policy --tmpdir /tmp copy -q --dest-tls-verify=false --dest-creds ann:secret \
        "oci-archive:$1" "docker://$2"
}

kube_network_up() {
    kube_in sh -ec '
        rm -rf /etc/cni /etc/containerd /etc/wherry* /etc/resolv.conf /opt/cni
        mkdir -p /etc/cni/net.d /opt/cni
        ln -s /usr/lib/cni /opt/cni/bin
        echo "nameserver 192.0.2.1" >/etc/resolv.conf
        cat >/etc/cni/net.d/10-lab.conflist' <<'JSON'
{"cniVersion": "1.0.0", "name": "lab", "plugins": [
  {"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
   "ipam": {"type": "host-local", "subnet": "198.51.100.0/24"}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
JSON
}

# containerd needs an image for the process that holds a pod's namespaces.
kube_containerd_prepare() {
    (
        # shellcheck disable=SC2034
        out=$KUBE_DIR work=$KUBE_DIR/tmp
        # shellcheck source=/dev/null
        . "$top/deploy/demo/pack.sh"
        install -D "$(command -v busybox)" "$work/pause/sleep"
        tar_layer "$work/pause" "$work/pause.layer"
        pack pause '{"Entrypoint":["/sleep","1000000"]}' "$work/pause.layer" >/dev/null
    ) && kube_push "$KUBE_DIR/pause.tar" "$KUBE_REGISTRY/pause:1" || return 1
    cat >"$KUBE_DIR/containerd.toml" <<TOML
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "$KUBE_REGISTRY/pause:1"
  restrict_oom_score_adj = true
  cni = {bin_dir = "/opt/cni/bin", conf_dir = "/etc/cni/net.d"}
TOML
}

cri_socket() {
    case $(cat "$KUBE_DIR/runtime") in
    containerd) echo /run/containerd/containerd.sock ;;
    wherry-cri) echo /run/wherry-cri/cri.sock ;;
    esac
}

cri_start() { # cri_start [OPTION...]
    case $(cat "$KUBE_DIR/runtime") in
    containerd) kube_start cri containerd --config containerd.toml --log-level warn "$@" ;;
    wherry-cri) kube_start cri "$KUBE_CRI" "$@" ;;
    esac
    kube_wait 20 "the runtime's socket" kube_enter socat -u /dev/null "UNIX-CONNECT:$(cri_socket)"
}

cri_kill() { kube_kill cri "${1:-KILL}"; }

# KUBELET_CONFIG adds lines to the configuration, and KUBELET_OPTIONS adds options.
kubelet_start() {
    cat >"$KUBE_DIR/kubelet.yaml" <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$(cri_socket)
cgroupDriver: cgroupfs
# The rest suits the lab, and has nothing to do with the runtime.
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
protectKernelDefaults: true
makeIPTablesUtilChains: false
oomScoreAdj: 0
failSwapOn: false
clusterDNS: [203.0.113.10]
volumePluginDir: /var/lib/kubelet/volume-plugins
evictionHard: {nodefs.available: "0%", imagefs.available: "0%"}
imageGCHighThresholdPercent: 100
${KUBELET_CONFIG:-}
YAML
    # shellcheck disable=SC2086
    kube_start kubelet kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip $KUBE_ADDRESS ${KUBELET_OPTIONS:-}
}

kube_node_is_ready() {
    api /api/v1/nodes/node1 | jq -e '.status.conditions[] | select(.type == "Ready" and .status == "True")'
}

# Like wait_for, with fewer polls: each one starts several processes. COMMAND may give up with $KUBE_NEVER.
KUBE_NEVER=99
kube_wait() { # kube_wait SECONDS WHAT COMMAND...
    local end=$((SECONDS + $1 * WAIT_FACTOR)) said
    until said=$("${@:3}" 2>&1); do
        [ $? != "$KUBE_NEVER" ] || { echo "this can no longer happen: $2: ${said:0:2000}" >&2; return 1; }
        [ $SECONDS -lt $end ] || { echo "timed out waiting for: $2: ${said:0:2000}" >&2; return 1; }
        sleep 0.5
    done
}

# --- the whole ------------------------------------------------------------------------------------

kube_up() { # kube_up NAME RUNTIME [RUNTIME-OPTION...]
    kube_use "$1" || { echo "etcd, kube-apiserver, kubelet and kubectl must be on PATH, or micromamba" >&2; return 1; }
    kube_down
    "$top/deploy/demo/images.sh" "$images" busybox >/dev/null && kube_fence_up || return 1
    echo "$2" >"$KUBE_DIR/runtime"
    kube_credentials && kube_boot "${@:3}"
}

kube_boot() {
    kube_api_up && kube_network_up && kube_registries_up || return 1
    [ "$(cat "$KUBE_DIR/runtime")" != containerd ] || kube_containerd_prepare || return 1
    cri_start "$@" &&
        kube_wait 60 "the API server" api /api/v1/namespaces/default/services/kubernetes &&
        kubelet_start && kube_wait 60 "the node" kube_node_is_ready
}

kube_cgroups() { find /sys/fs/cgroup/{,*/}"${KUBE_LAB:?}" -depth -type d 2>/dev/null; }

# Every process of the lab is in its cgroups or its PID namespace, and the mounts go with the last one.
kube_remove_cgroups() {
    local group
    kube_cgroups | while read -r group; do
        [ ! -e "$group/freezer.state" ] || echo THAWED >"$group/freezer.state"
        rmdir "$group" || xargs -r kill -KILL <"$group/cgroup.procs"
    done
    [ -z "$(kube_cgroups)" ]
}

kube_power_off() {
    [[ ${KUBE_LAB:-} == wherry-kube-?* ]] || { echo "no lab is selected" >&2; return 1; }
    cat /sys/fs/cgroup/{,*/}"$KUBE_LAB"/cgroup.procs /sys/fs/cgroup/{,*/}"$KUBE_LAB"/system/cgroup.procs 2>/dev/null |
        sort -u | xargs -r kill -KILL 2>/dev/null
    kube_wait 30 "the lab's processes to exit" kube_remove_cgroups
}

kube_reboot() { kube_power_off && rm "$KUBE_DIR/ready" && kube_fence_up && kube_boot "$@"; }

kube_down() { kube_power_off && rm -rf "${KUBE_DIR:?}"; }

# What a kubelet, a runtime or a CNI plugin would change outside the fence.
machine_settings() {
    sysctl kernel.{panic,panic_on_oops,hostname,keys.root_maxkeys,keys.root_maxbytes} vm.{overcommit_memory,panic_on_oom}
    ls -d /sys/fs/cgroup/{,*/}kubepods* /var/lib/{kubelet,cni/networks/lab,wherry-cri} /var/log/{pods,containers} \
        /run/wherry-cri /etc/cni/net.d/* /opt/cni /sys/class/net/cni0 2>/dev/null
    iptables-save 2>/dev/null | grep -E '^:(KUBE|CNI)-' | cut -d' ' -f1
    grep -c kubelet /proc/self/mountinfo
    cat /proc/self/oom_score_adj
}
