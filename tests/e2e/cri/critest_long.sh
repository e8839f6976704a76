#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Kubernetes' validation suite for runtimes, on wherry-cri and containerd side by side. No distribution packages it, so
# build it in kubernetes-sigs/cri-tools with "go test -c ./cmd/critest", and name the program in CRITEST.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"
. "$(dirname "$0")/../lib/kubelet/critest.sh"

# shellcheck disable=SC2034 # for kube_finish
name=critest settings_before=$(machine_settings)
[ -x "${CRITEST:-}" ] || kube_skip "CRITEST does not name the suite's program"
runtimes=(wherry-cri containerd)
stand_ins=$(mktemp -d /var/tmp/wherry-critest.XXXXXX)
clean_up() {
    for runtime in "${runtimes[@]}"; do kube_use "critest-$runtime" && kube_down; done
    rm -rf "$stand_ins"
}
[ "${KEEP:-}" ] || trap clean_up EXIT

make_images() { critest_images "$top" "$stand_ins" >"$stand_ins/list"; }

start_lab() { # start_lab RUNTIME
    local archive name options=()
    kube_use "critest-$1" && kube_down && kube_fence_up && kube_network_up && kube_registries_up || return 1
    while read -r archive name; do kube_push "$archive" "$KUBE_REGISTRY/$name" || return 1; done <"$stand_ins/list"
    echo "$1" >"$KUBE_DIR/runtime"
    critest_containerd_config false >"$KUBE_DIR/containerd.toml"
    cp "$CRITEST" "$KUBE_DIR/critest"
    # This lab has no kubelet, from which these mounts protect the machine. Pods need a whole /proc for their sysctls
    # and user namespaces.
    kube_in sh -c 'while umount -l /proc/sys || umount /proc/sysrq-trigger; do :; done 2>/dev/null'
    # shellcheck disable=SC2207
    [ "$1" = containerd ] || options=($(critest_wherry_options))
    cri_start "${options[@]}"
}

test_case "the stand-in images are made" make_images
for runtime in "${runtimes[@]}"; do
    test_case "$runtime is up" start_lab "$runtime"
    kube_use "critest-$runtime"
    kube_in ./critest --runtime-endpoint "unix://$(cri_socket)" "${CRITEST_OPTIONS[@]}" --ginkgo.json-report report.json >"$KUBE_DIR/critest.log" 2>&1 &
    reports+=("$KUBE_DIR/report.json")
done
wait
for i in 0 1; do echo "# ${runtimes[i]}: $(critest_counts "${reports[i]}")"; done
test_case "wherry-cri fails no case, and passes all that containerd passes" critest_keeps_up "${reports[@]}"
# kube_finish replaces the trap, and knows only the lab in use. That is wherry-cri's, whose log it shows after a failure.
[ "${KEEP:-}" ] || { test_case "containerd's lab goes away" kube_down; rm -rf "$stand_ins"; }
kube_use critest-wherry-cri
kube_finish
