#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The kubelet's image garbage collection removes unused images from wherry-cri, and frees their disk space.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/kubelet/lab.sh"
. "$(dirname "$0")/../lib/kubelet/pods.sh"

"$top/deploy/demo/images.sh" "$images" redis >/dev/null || exit 1
kube_begin image-gc

images_kib() { du -sck "$KUBE_DIR"/lib/wherry-cri/images/{blobs,layers} | tail -1 | cut -f1; }
images_at_most() { [ "$(images_kib)" -le "$1" ]; }
node_has_images() { same "$1" "$(api /api/v1/nodes/node1 | jq -r '[.status.images[]?.names[] | select(contains("@") | not)] | sort | join(" ")')"; }

pod user <<<"containers: [{name: main, image: '$busybox', command: [sleep, '9999']}]"
test_case "a pod uses one image" pod_ready user
before=$(images_kib)
test_case "another image is imported" kube_in "$KUBE_CRI" import "$images/redis.tar"
test_case "it takes space" not images_at_most $((before + 1000))

# A kubelet collects every five minutes.
kube_kill kubelet
KUBELET_OPTIONS='--image-gc-high-threshold=1 --image-gc-low-threshold=0 --minimum-image-ttl-duration=0s' kubelet_start
test_case "a kubelet that is short of disk frees that space" kube_wait 200 "the collection" images_at_most $((before + 100))
test_case "the image in use stays" kube_wait 30 "the node's images" node_has_images "$busybox"
test_case "the kubelet did not try to remove it" exits 1 grep RemoveImage: "$KUBE_DIR/cri.log"
kube_finish
