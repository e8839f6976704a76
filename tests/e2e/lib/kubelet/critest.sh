# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# What a run of critest, the validation suite of kubernetes-sigs/cri-tools, needs without the internet. A registry at
# 127.0.0.1:5000 mirrors the suite's registries, and has stand-ins for its images.

CRITEST_MIRROR=http://127.0.0.1:5000
CRITEST_REGISTRIES=(registry.k8s.io k8s.gcr.io gcr.io)
# NRI is a plugin interface of containerd and CRI-O. The digest of an image cannot be imitated.
# shellcheck disable=SC2034
CRITEST_OPTIONS=(--ginkgo.no-color --ginkgo.skip 'NRI|image with digest')

critest_wherry_options() {
    local registry
    for registry in "${CRITEST_REGISTRIES[@]}"; do echo --registry-mirror "$registry=$CRITEST_MIRROR"; done
}

critest_containerd_config() { # critest_containerd_config USES-SYSTEMD
    local registry
    cat <<TOML
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "127.0.0.1:5000/pause:1"
  restrict_oom_score_adj = true
  cni = {bin_dir = "/usr/lib/cni", conf_dir = "/etc/cni/net.d"}
  containerd.runtimes.runc = {runtime_type = "io.containerd.runc.v2", options = {SystemdCgroup = $1}}
TOML
    for registry in "${CRITEST_REGISTRIES[@]}"; do
        echo "  registry.mirrors.\"$registry\".endpoint = [\"$CRITEST_MIRROR\"]"
    done
}

# critest_images TOP DIR: write the stand-ins to DIR, and print the lines "ARCHIVE REPOSITORY:TAG".
critest_images() (
    set -e
    # shellcheck disable=SC2034 # for pack.sh
    out=$2 work=$2/work tools=k8s-staging-cri-tools/test-image number=0
    # shellcheck source=/dev/null
    . "$1/deploy/demo/pack.sh"
    "$1/deploy/demo/images.sh" "$1/build/images" busybox nginx >/dev/null
    mkdir -p "$work"/{busybox,nginx,setuid,groups/etc}
    cd "$work"
    for name in busybox nginx; do
        for layer in $(skopeo inspect "oci-archive:$1/build/images/$name.tar" | jq -r '.Layers[][7:]'); do
            tar -xOf "$1/build/images/$name.tar" "blobs/sha256/$layer" | tar -xzC $name
        done
    done
    # The suite masks /bin/ls. So that must not be a symbolic link, nor built into the shell as in busybox-static.
    apt-get -qq -o APT::Sandbox::User=root download busybox
    dpkg-deb -x busybox_*.deb package
    cp "$(find package -type f -name busybox -path '*/bin/*')" /usr/bin/{pgrep,ipcs} busybox/bin/
    find busybox/bin -type l -exec ln -f busybox/bin/busybox {} ';'
    "$top/deploy/demo/ldd.sh" busybox/bin/{busybox,pgrep,ipcs} | grep -o '[[:space:]]/[^ ]*' | sort -u | xargs cp -L --parents -t busybox
    ln -s /run nginx/var/run
    sed 's/listen 80;/listen 12003;/' nginx/etc/nginx/nginx.conf >nginx/etc/nginx/host.conf
    REALGCC=gcc musl-gcc -static -include stdio.h -include unistd.h -xc -o setuid/print-uid - <<<'int main(void) { printf("Effective uid: %u\n", geteuid()); }'
    chmod 4755 setuid/print-uid
    echo 'default-user:x:1000:1000::/:/bin/sh' | cat busybox/etc/passwd - >groups/etc/passwd
    printf 'default-user:x:1000:\ngroup-defined-in-image:x:50000:default-user\n' | cat busybox/etc/group - >groups/etc/group
    for name in busybox nginx setuid groups; do tar_layer $name $name.layer; done

    image() { # image 'NAME...' SETTINGS LAYER...
        local name
        number=$((number + 1))
        pack $number "$(jq -c "{Env: [\"PATH=/usr/sbin:/bin\"], Cmd: [\"sh\"], Labels: {number: \"$number\"}} + {$2}" <<<null)" "${@:3}" >/dev/null
        for name in $1; do echo "$out/$number.tar $name"; done
    }
    image e2e-test-images/busybox:1.29-2 '' busybox.layer
    image e2e-test-images/nginx:1.14-2 'Cmd: ["nginx"]' nginx.layer
    image e2e-test-images/httpd:2.4.39-4 'Cmd: ["sh", "-c", "echo httpd; exec nginx"]' nginx.layer
    image e2e-test-images/nonewprivs:1.3 'Cmd: ["/print-uid"]' busybox.layer setuid.layer
    image "k8s-staging-cri-tools/hostnet-nginx-$(dpkg --print-architecture):latest" 'Cmd: ["nginx", "-c", "/etc/nginx/host.conf"]' nginx.layer
    image "$tools-predefined-group:latest" 'User: "1000"' busybox.layer groups.layer
    image "$tools-tags:1 $tools-tags:2 $tools-tags:3" '' busybox.layer
    for name in uid=1002 username=www-data uid-group=1003:1004 username-group=www-data:1004; do
        image "$tools-user-${name%=*}:latest" "User: \"${name#*=}\"" busybox.layer
    done
    for name in pause:1 pause:3.9; do image $name 'Cmd: ["sleep", "1000000"]' busybox.layer; done
    for name in {1,2,3,latest}:latest tag:test tag:all; do image "$tools-$name" '' busybox.layer; done
)

# critest_results REPORT: a line "STATE NAME" for each case in a report of --ginkgo.json-report.
critest_results() {
    jq -r '.[].SpecReports[] | select(.LeafNodeType == "It") | "\(.State) \(.ContainerHierarchyTexts + [.LeafNodeText] | join(" "))"' "$1" | sort
}

critest_counts() { critest_results "$1" | cut -d' ' -f1 | uniq -c | xargs; }

# critest_keeps_up OURS THEIRS: no case of ours has failed, and each that has passed in the second report has passed in ours.
critest_keeps_up() {
    local lacking
    lacking=$(comm -13 <(critest_results "$1") <(critest_results "$2") | grep ^passed; critest_results "$1" | grep -v '^passed\|^skipped')
    [ -z "$lacking" ] || { echo "$lacking"; return 1; }
    [ "$(critest_results "$2" | grep -c ^passed)" -ge 80 ] || { echo "containerd is not set up properly"; return 1; }
}
