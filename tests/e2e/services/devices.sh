#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# GPUs and devices, with CDI files that name harmless device files in the lab's directories.
# Device 1:5 is /dev/zero. No driver has 1:200, so opening it fails with ENXIO if the container's
# cgroup allows it, and with EPERM if not.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin devices 0
# shellcheck source=tests/e2e/lib/docker_client.sh
. "$top/tests/e2e/lib/docker_client.sh"
for n in 1 2; do
    mkdir -p "$LAB_DATA/host$n"
    host_up $n --cdi-spec-dir "$LAB_DATA/host$n/etc/cdi" --cdi-spec-dir "$LAB_DATA/host$n/run/cdi"
done
cluster_form 1 2 && load busybox 1 2

install_driver() { # install_driver N GROUP
    local dir=$LAB_DATA/host$1
    mknod -m 660 "$dir/render" c 1 5 && chgrp "$2" "$dir/render"
    mknod -m 666 "$dir/control" c 1 200
    echo "driver of n$1" >"$dir/libgpu.so.1"
    # Before 1.17, crun fails with EPIPE if a hook exits before crun has written its input.
    # shellcheck disable=SC2016 # for the hook's shell
    printf '#!/bin/sh\nwhile read -r _; do :; done\necho "$1 ${LD_PRELOAD:-clean}" >>%s/hooks.log\n' "$dir" >"$dir/hook"
    chmod +x "$dir/hook"
}

write_cdi() { # write_cdi N
    local dir=$LAB_DATA/host$1
    mkdir -p "$dir/run/cdi"
    cat >"$dir/run/cdi/nvidia.yaml" <<YAML
cdiVersion: 0.7.0
kind: nvidia.com/gpu
devices:
- name: "0"
  containerEdits: &gpu
    deviceNodes: [{path: /dev/dri/renderD128, hostPath: $dir/render}]
- {name: all, containerEdits: *gpu}
containerEdits:
  env: [NVIDIA_VISIBLE_DEVICES=void]
  additionalGids: [0, 777]
  deviceNodes: [{path: /dev/nvidiactl, hostPath: $dir/control}]
  mounts: [{hostPath: $dir/libgpu.so.1, containerPath: /usr/lib/libgpu.so.1, options: [ro, nosuid, nodev, bind]}]
  hooks:
  - {hookName: createContainer, path: $dir/hook, args: [hook, created]}
  - {hookName: poststop, path: $dir/hook, args: [hook, stopped], timeout: 20}
YAML
}

has() { # has PATTERN COMMAND...
    local out
    out=$("${@:2}" 2>&1)
    grep -qE -- "$1" <<<"$out" || { echo "it said: $out"; return 1; }
}
soon_has() { wait_for 30 "$1" has "$@" || has "$@"; }
cdi_names() { w 1 node inspect "n$1" | jq -r '[.[0].devices[] | select(.file != "" and .error == "").name] | join(" ")'; }
nodes_of() { tasks 1 "$1" | jq -r '[.[] | select(.state == "running" and .desired == "run").node] | sort | join(" ")'; }
inside() { w 1 exec "$@" </dev/null; }
open_control='cat /dev/nvidiactl'
read_gpu='head -c 1 /dev/dri/renderD128 >/dev/null && cat /usr/lib/libgpu.so.1'

# It takes ten seconds, so it runs beside the rest.
(w 1 run --name nodev --device /dev/nosuch demo/busybox:1 true; echo "status $?") >"$LAB_RUN/nosuch" 2>&1 </dev/null &
nosuch=$!

file=$(compose gpu <<'YAML'
x-base: &base {image: 'demo/busybox:1', command: [sleep, '100000'], user: '1000', stop_grace_period: 0s, x-wherry: {drain: 0s}}
name: gpu
services:
  a: {<<: *base, gpus: all, environment: [LD_PRELOAD=/evil.so]}
  b:
    <<: *base
    deploy: {resources: {reservations: {devices: [{driver: nvidia, count: 1, capabilities: [gpu]}]}}}
YAML
)

# --- no node has a GPU ----------------------------------------------------------------------------

test_case "plan warns that no node has a GPU" has 'gpu.a needs all GPUs, which no node has' w 1 plan -f "$file"
w 1 deploy -d -f "$file" >/dev/null
test_case "why says what each node lacks" soon_has 'n2.*has no nvidia GPU in its CDI files' w 1 why gpu.b
test_case "docker run --gpus fails with the reason" says 'needs all GPUs' d run --rm --gpus all demo/busybox:1 true
test_case "container run --gpus fails with the reason" says 'this node has no GPU' w 1 container run --rm --gpus all demo/busybox:1 true
mkdir -p "$LAB_DATA/media/cfg" && echo setting >"$LAB_DATA/media/cfg/file"
media=$LAB_DATA/media/compose.yaml
cat >"$media" <<'YAML'
services:
  app: {image: 'demo/busybox:1', command: [sleep, '100000'], stop_grace_period: 0s, gpus: all, volumes: [./cfg:/cfg]}
YAML
test_case "a deploy warns of a directory that ties a service to a node without a GPU" has './cfg keeps app on n1' w 1 deploy -d -f "$media"
test_case "its volume is listed although no task has mounted it" has media_dir.cfg w 1 volume ls
test_case "removing that volume keeps the directory" eval "w 1 rm media && w 1 volume rm media_dir.cfg && test -s $LAB_DATA/media/cfg/file"
mkdir -p "$LAB_DATA/host2/etc/cdi"
echo '{"cdiVersion": "0.7.0", "devices": [{"name": "0"}]}' >"$LAB_DATA/host2/etc/cdi/bad.json"
test_case "why names an invalid CDI file and its fault" soon_has 'n2.*/etc/cdi/bad.json: kind is missing' w 1 why gpu.a
test_case "node inspect lists the invalid file" has 'bad.json: kind is missing' w 1 node inspect n2
rm "$LAB_DATA/host2/etc/cdi/bad.json"
write_cdi 2
test_case "why names what a stale CDI file lacks" soon_has 'n2.*nvidia.yaml: .*/control does not exist' w 1 why gpu.a

# --- one appears ----------------------------------------------------------------------------------

install_driver 2 1102
test_case "a node reports a GPU whose driver appears" soon 'nvidia.com/gpu=0 nvidia.com/gpu=all' cdi_names 2
test_case "the waiting services start there and share it" soon 'n2 n2' nodes_of gpu
test_case "plan says which nodes have it" has 'all GPUs: available on n2; missing on n1' w 1 plan -f "$file"
test_case "an unprivileged user can open the device and has its library" is 'driver of n2' inside gpu.a sh -c "$read_gpu"
test_case "the task has the device's group and the file's GIDs" is '0 777 1102' eval 'inside gpu.a id -G | xargs -n1 | sort -n | xargs'
test_case "exec as another user has those groups too" has 1102 inside -u 2000:2000 gpu.a id -G
test_case "the file's environment is set" has NVIDIA_VISIBLE_DEVICES=void inside gpu.a env
test_case "the library is read-only" says 'Read-only' inside -u 0 gpu.a touch /usr/lib/libgpu.so.1
test_case "hooks run without the container's environment" is 'created clean' sort -u "$LAB_DATA/host2/hooks.log"
test_case "the cgroup allows the file's devices" says 'No such device' inside gpu.a sh -c "$open_control"
test_case "the cgroup allows no other device" says 'not permitted' inside -u 0 gpu.a sh -c 'mknod /dev/x c 1 201 && cat /dev/x'

test_case "a deploy on a node without the GPU sends a writable directory" has './cfg is copied into a volume' w 1 deploy -d -f "$media"
test_case "the service then runs on the node with the GPU" soon n2 nodes_of media
test_case "it has the directory's files there" is setting inside media.app cat /cfg/file
w 1 rm media >/dev/null
plan_with() { # plan_with KEY: instead of gpus
    sed "s|gpus: all|$1|" "$media" >"$LAB_DATA/media/other.yaml" && w 1 plan -f "$LAB_DATA/media/other.yaml" other
}
test_case "a device that the called node has leaves the directory in place" has "which is $LAB_DATA/media/cfg on n1" plan_with 'devices: [/dev/zero]'
test_case "a device that no node has gets a warning" has './cfg keeps app on n1' plan_with 'devices: [/dev/nosuch]'
test_case "a constraint that only another node meets sends the directory too" has './cfg is copied' \
    plan_with 'deploy: {placement: {constraints: [node.id == 2]}}'

# --- the other ways to ask ------------------------------------------------------------------------

test_case "wherry run --gpus goes to the node with the GPU" is 'driver of n2' eval "w 1 run --rm --gpus 1 demo/busybox:1 sh -c '$read_gpu' 2>/dev/null </dev/null"
test_case "docker run --gpus goes there too" is 'driver of n2' d run --rm --gpus '"device=0"' demo/busybox:1 sh -c "$read_gpu"
test_case "poststop hooks run when a container is removed" soon_has stopped cat "$LAB_DATA/host2/hooks.log"
test_case "the Docker API accepts the driver cdi" is 201 post '/containers/create?name=cdi' \
    '{"Image": "demo/busybox:1", "Cmd": ["sleep", "1000"], "HostConfig": {"DeviceRequests": [{"Driver": "cdi", "DeviceIDs": ["nvidia.com/gpu=all"]}]}}'
test_case "that container gets the device" is 'driver of n2' eval "d start cdi >/dev/null && d exec cdi sh -c '$read_gpu'"
test_case "docker inspect shows a task's request" has '"Count":1,.*"Driver":"nvidia"' \
    eval "d inspect $(d ps -qf name=gpu_b) | jq -cS '.[0].HostConfig.DeviceRequests'"
test_case "the Docker API refuses an unknown driver" is 400 post /containers/create \
    '{"Image": "demo/busybox:1", "HostConfig": {"DeviceRequests": [{"Driver": "3dfx", "Count": 1}]}}'
create() { api "/containers/create?name=$1" -d "{\"Image\": \"demo/busybox:1\", \"HostConfig\": {\"DeviceRequests\": [$2]}}"; }
test_case "the Docker API warns of a request without a count" has 'gets no device' create none '{"Count": 0, "Capabilities": [["gpu"]]}'
test_case "the Docker API accepts several IDs in one entry" has '"Id"' create both '{"DeviceIDs": ["0, all"], "Capabilities": [["gpu"]]}'
test_case "a Swarm service that only counts a GPU gets a warning" has 'only a count' api /services/create \
    -d '{"Name": "counted", "Mode": {"Replicated": {"Replicas": 0}}, "TaskTemplate": {"ContainerSpec": {"Image": "demo/busybox:1"},
    "Resources": {"Reservations": {"GenericResources": [{"DiscreteResourceSpec": {"Kind": "NVIDIA-GPU", "Value": 1}}]}}}}'
test_case "the Docker API takes a CDI name as a device's path" is 201 post '/containers/create?name=named' \
    '{"Image": "demo/busybox:1", "Cmd": ["ls", "/dev/nvidiactl"], "HostConfig": {"Devices": [{"PathOnHost": "nvidia.com/gpu=0"}]}}'
test_case "that container gets the device too" d start -a named
d rm -f cdi named none both >/dev/null
standalone() { w 2 container run --rm "$@" </dev/null; }
test_case "runtime nvidia follows NVIDIA_VISIBLE_DEVICES" is 'driver of n2' standalone --runtime nvidia -e NVIDIA_VISIBLE_DEVICES=0 demo/busybox:1 sh -c "$read_gpu"
test_case "runtime nvidia gives no GPU without that variable" says 'No such file' standalone --runtime nvidia demo/busybox:1 ls /dev/nvidiactl
test_case "a device path brings its group" is '0 1102' standalone -u 1000 --device "$LAB_DATA/host2/render:/dev/render" demo/busybox:1 id -G
# Access that a hook grants is lost when the cgroup's rules are written again, as 'systemctl daemon-reload' does.
w 2 container run -d --name kept --runtime runc --device nvidia.com/gpu=0 demo/busybox:1 sleep 1000 >/dev/null
test_case "a GPU stays accessible when runc writes the cgroup again" says 'No such device' eval \
    "runc --root '$LAB_RUN/2/oci' update --pids-limit 99 $(w 2 container inspect kept | jq -r '.[0].id') && w 2 exec kept $open_control </dev/null"
w 2 container rm -f kept >/dev/null

# --- drain, and a driver that is late after a reboot ----------------------------------------------

install_driver 1 1101 && write_cdi 1
wait_for 30 "the GPU of n1" has all cdi_names 1
w 1 node drain n2 >/dev/null
test_case "a drain moves the tasks to the other GPU" soon 'n1 n1' nodes_of gpu
test_case "there they have that node's group" has '1101' inside gpu.a sh -c "$read_gpu && id -G"
rm -r "$LAB_DATA/host2/run"
test_case "a node reports that its GPU is gone" soon '' cdi_names 2

wait $nosuch
test_case "wherry run gives up on a device that no node has" has 'status 125' cat "$LAB_RUN/nosuch"
test_case "it says which device is missing" has '/dev/nosuch is missing' cat "$LAB_RUN/nosuch"
test_case "it leaves no job behind" exits 3 w 1 ps run.nodev

host_kill 1
rm -r "$LAB_DATA/host1/run"
host_boot 1
test_case "after a reboot, tasks wait for a GPU that is late" soon_has 'has no GPU|needs all GPUs' w 1 ps gpu.a
write_cdi 1
test_case "they start when it appears" wait_for 60 "the tasks" inside gpu.a sh -c "$read_gpu"
finish
