#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# kubectl exec, cp, attach and port-forward through an API server and a kubelet, and exec probes.
# shellcheck disable=SC2016 # containers expand these
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"

kube_begin streams
client=$top/tests/e2e/lib/kubelet/stream_clients.py

pod box <<YAML
volumes: [{name: work, emptyDir: {}}]
containers:
  - name: main
    image: $busybox
    command: [sleep, "10000"]
    volumeMounts: &work [{name: work, mountPath: /work}]
  - name: web
    image: $busybox
    command: [sh, -c, "echo hello >/work/index.html; httpd -p '[::1]:8086' -h /work; exec httpd -f -p 127.0.0.1:8080 -h /work"]
    volumeMounts: *work
YAML
pod probed <<YAML
containers:
  - name: main
    image: $busybox
    command: [sleep, "10000"]
    readinessProbe: {exec: {command: [sh, -c, "sleep 777; true"]}, periodSeconds: 2, timeoutSeconds: 1}
YAML
job filter 'wc -c; exit 0' 'stdin: true, stdinOnce: true'
job shell 'exec sh' 'stdin: true, tty: true'
pod host <<YAML
hostNetwork: true
containers: [{name: main, image: "$busybox", command: [sh, -c, "echo host >/tmp/index.html; exec httpd -f -p 127.0.0.1:8090 -h /tmp"]}]
YAML
test_case "the pod is ready" pod_ready box

in_box() { k exec box -c main -- "$@"; }
into_box() { k exec -i box -c main -- "$@"; }
runs() { in_box ps | grep -w "$1"; }
sum() { sha256sum | cut -c1-64; }
peak_kib() { kube_enter awk '/^VmHWM/ {print $2}' "/proc/$(cat "$KUBE_DIR/cri.pid")/status"; }

# --- probes ---------------------------------------------------------------------------------------

probe_timed_out() { pod_events probed | grep 'Readiness probe failed: command timed out'; }
test_case "the kubelet reports a probe that hangs as timed out" kube_wait 30 "the event" probe_timed_out
pod_delete probed

# --- exec -----------------------------------------------------------------------------------------

exec_works() {
    local out
    out=$(echo in | kube_enter env "$@" kubectl exec -i box -c main -- sh -c 'cat; echo err >&2; exit 3' 2>"$KUBE_DIR/stderr")
    same "3 in err" "$? $out $(head -1 "$KUBE_DIR/stderr")"
}
test_case "exec carries stdin, stdout, stderr and the exit code" exec_works
test_case "so it does when kubectl itself speaks SPDY" exec_works KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false
test_case "a missing program is named" eval '! in_box nosuch 2>"$KUBE_DIR/stderr" && grep nosuch "$KUBE_DIR/stderr"'
test_case "a terminal has its size, follows resizes, and passes Ctrl-C" kube_enter /usr/bin/python3 "$client" terminal box
test_case "a WebSocket client comes through unchanged" kube_enter /usr/bin/python3 "$client" websocket box

head -c 200M /dev/urandom >"$KUBE_DIR/large"
large=$(sum <"$KUBE_DIR/large")
before_kib=$(peak_kib)
test_case "200 MiB go through cat exactly" same "$large" "$(into_box cat <"$KUBE_DIR/large" | sum)"
test_case "kubectl cp copies them into the pod" k cp -c main large box:/work/large
test_case "and out again" eval 'k cp -c main box:/work/large copy && cmp "$KUBE_DIR"/{large,copy}'
rm -f "$KUBE_DIR/copy"

# The command is long over, and kubectl has sent pings, when the reader starts.
slow_reader() { kube_enter env KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false kubectl exec box -c main -- head -c 5000000 /work/large | { sleep 12; sum; }; }
test_case "a slow reader gets the end of the output" same "$(head -c 5000000 "$KUBE_DIR/large" | sum)" "$(slow_reader)"

ends_with_kubectl() { # ends_with_kubectl NUMBER INPUT WEBSOCKETS
    kube_start exec sh -c "KUBECTL_REMOTE_COMMAND_WEBSOCKETS=$3 exec kubectl exec -i box -c main -- sleep $1 <$2"
    kube_wait 20 "the command" runs "$1" && kube_kill exec && kube_wait 60 "the command to end" not runs "$1"
}
test_case "a command ends when kubectl is killed" ends_with_kubectl 701 /dev/null true
# An API server that translates from WebSocket does not notice this itself, and keeps its connection to us alive.
test_case "also when it has never read its input" ends_with_kubectl 702 /dev/zero false

# --- attach ---------------------------------------------------------------------------------------

attach_once() {
    pod_ready filter && same 209715200 "$(k attach -qi filter <"$KUBE_DIR/large")" && pod_wait filter '.phase == "Succeeded"'
}
test_case "attach with stdinOnce feeds a container, ends its input and gets its answer" attach_once
test_case "attach to a terminal can leave and come back" \
    eval 'pod_ready shell && kube_enter /usr/bin/python3 "$client" attach shell'

# --- port-forward ---------------------------------------------------------------------------------

forward() { # forward POD LOCAL:REMOTE...
    rm -f "$KUBE_DIR/forward.log"
    kube_start forward kubectl port-forward "$@"
    kube_wait 20 "port-forward" grep "Forwarding from 127.0.0.1:${2%:*}" "$KUBE_DIR/forward.log" >/dev/null
}
many_at_once() { same "100 hello" "$(fetch -Z --parallel-immediate --no-progress-meter 'http://127.0.0.1:18080/?[1-100]' | uniq -c | xargs)"; }
refused_port() { not fetch http://127.0.0.1:18081/ && same hello "$(fetch http://127.0.0.1:18080/)"; }

forward box 18080:8080 18086:8086 18081:81
test_case "port-forward reaches 127.0.0.1 in the pod" same hello "$(fetch http://127.0.0.1:18080/)"
test_case "and ::1" same hello "$(fetch http://127.0.0.1:18086/)"
test_case "with 100 requests at once" many_at_once
test_case "and 200 MiB" same "$large" "$(fetch -m 600 http://127.0.0.1:18080/large | sum)"
test_case "a download that is cut off leaves it working" \
    eval 'fetch http://127.0.0.1:18080/large | head -c 1000000 >/dev/null; many_at_once'
test_case "so does a refused port" refused_port
kube_kill forward
forward box 18081:81
test_case "kubectl says why a wrong port fails" \
    eval 'not fetch http://127.0.0.1:18081/ && kube_wait 20 "the reason" grep "connection refused" "$KUBE_DIR/forward.log"'
pod_ready host && forward host 18090:8090
test_case "port-forward reaches a pod in the host's network" kube_wait 10 "the page" eval 'fetch http://127.0.0.1:18090/ | grep -x host'

echo "     the runtime's peak memory: $before_kib KiB before the large transfers, $(peak_kib) KiB after"
test_case "the large transfers took less than 8 MiB of memory" test $(($(peak_kib) - before_kib)) -lt 8192

# --- the runtime's end ----------------------------------------------------------------------------

has_exited() { not kube_enter test -e "/proc/$(cat "$KUBE_DIR/$1.pid")"; }

session_ends() { # session_ends SIGNAL
    kube_start exec kubectl exec box -c main -- sleep 703
    kube_wait 20 "the command" runs 703 && cri_kill "$1" && kube_wait 20 "kubectl to exit" has_exited exec &&
        kube_wait 20 "the command to end" not kube_enter pgrep -fx 'sleep 703' &&
        cri_start && kube_wait 30 "exec to work again" in_box true
}
test_case "killing the runtime ends a session and its command, and exec works after a restart" session_ends KILL
test_case "and port-forward has ended too" kube_wait 20 "kubectl to exit" has_exited forward
test_case "a clean stop tells the user" eval 'session_ends TERM && grep "shutting down" "$KUBE_DIR/exec.log"'
test_case "the containers have run on" pod_is box 'all(.containerStatuses[]; .restartCount == 0 and .ready)'

kube_finish
