#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The package wherry-cri on an ordinary node: Debian 13 with systemd, cgroup v2 and AppArmor, set up by kubeadm.
# With CRITEST (see tests/e2e/cri/critest_long.sh), a second boot runs that suite on wherry-cri and on containerd.
# The cases are in kubernetes_guest.sh, and STAGES chooses among the boots. The guest has no network device.
cd "$(dirname "$0")/../.." || exit 2
top=$PWD
# shellcheck source=tests/vm/lib.sh
. tests/vm/lib.sh
# shellcheck source=tests/e2e/lib/kubelet/lab.sh
WHERRY=$top/build/release/bin/wherry . tests/e2e/lib/kubelet/lab.sh
# shellcheck source=tests/e2e/lib/kubelet/critest.sh
. tests/e2e/lib/kubelet/critest.sh
{ kube_programs && type -P kubeadm; } >/dev/null || { echo "skip cri_systemd: it needs Kubernetes' programs on PATH, or micromamba"; exit 0; }
files=$top/$vm/cri_systemd.files package=$vm/cri_systemd.deb disk=$vm/cri_systemd.img
vm=$vm/trixie-kernel memory=2560
read -ra stages <<<"${STAGES:-installedkubeadm ${CRITEST:+installedcritest}}"
[ -n "${CRITEST:-}" ] || echo "skip critest: CRITEST does not name the suite's program"
step() { "${@:2}" || { echo "FAIL cri_systemd: $1"; exit 1; }; }

# Its binaries are linked with this machine's libraries, which the guest uses where it has none of that name.
make_package() {
    deploy/cri/build.sh build/release/bin 1 amd64 "$package" >/dev/null && dpkg-deb -R "$package" "$files/unpacked" &&
        sed -i 's/^Depends:.*, crun/Depends: crun/' "$files/unpacked/DEBIAN/control" && dpkg-deb -Znone -b "$files/unpacked" "$package" >/dev/null &&
        rm -r "$files/unpacked" && echo /opt/libraries >"$files/etc/ld.so.conf.d/zz-built.conf" &&
        ldd build/release/bin/wherry-{cri,image} | awk '$2 == "=>" {print $3}' | sort -u | xargs cp -Lt "$files/opt/libraries"
}
add_kubernetes() {
    local program
    for program in kubeadm kubelet kubectl etcd; do
        install -D "$(type -P "$program")" "$files/usr/bin/$program" || return 1
    done
    pack_control_plane "$files/opt" >/dev/null
}
add_critest() {
    [ -z "${CRITEST:-}" ] || {
        install -D "$CRITEST" "$files/usr/bin/critest" && cp tests/e2e/lib/kubelet/critest.sh "$files/opt/" && mkdir "$files/opt/stand-ins" &&
            critest_images "$top" "$files/opt/stand-ins" | sed "s|^$files||" >"$files/opt/stand-ins/list" && rm -r "$files/opt/stand-ins/work"
    }
}
make_disk() {
    cp tests/vm/kubernetes_guest.sh "$files/stages.sh" && deploy/demo/images.sh build/images busybox >/dev/null &&
        KERNEL_OF=trixie tests/vm/image.sh "$vm" && MODULES=$vm/kernel/lib/modules FILES=$files INSTALL=no \
        PACKAGES=apparmor,kmod,dbus,iptables,containernetworking-plugins,containerd,runc,docker-registry,skopeo,jq,sudo \
        tests/vm/debian.sh "$disk" "$package" build/images/busybox.tar trixie
}
rm -rf "$files"
mkdir -p "$files"/{opt/libraries,etc/ld.so.conf.d}
step "the package is built" make_package
step "Kubernetes is added" add_kubernetes
step "critest is added" add_critest
step "a disk is made" make_disk
rm -r "$files"

for stage in "${stages[@]}"; do
    boot "$stage" "file=$disk,cache=unsafe,snapshot=on"
    await 7200 "$stage" DONE
    end
done
rm "$disk"
report "${stages[@]}"
