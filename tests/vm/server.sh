#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The package on a server as people have it: Debian 13 with its own kernel, systemd, AppArmor, ufw and a running Docker.
# The cases are in server_guest.sh. The guest has no network device.
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/vm/lib.sh
. tests/vm/lib.sh
top=$PWD name=server failed=0
files=$top/$vm/server.files package=$vm/server.deb disk=$vm/server.img
vm=$vm/trixie-kernel cpu=(-accel tcg -cpu max -smp 1)
test_case() { "${@:2}" || { echo "FAIL $name: $1"; exit 1; }; }
# shellcheck source=tests/release/previous.sh
. tests/release/previous.sh

# Its binaries are linked with this machine's libraries, which the guest uses where it has none of that name.
package_previous() {
    local source=$files/source root=$files/root
    mkdir -p "$source" "$files"/{opt/libraries,etc/ld.so.conf.d} && history archive "$commit" deploy docs '*.md' LICENSE | tar -xC "$source" &&
        PREFIX=/usr DESTDIR=$root PROGRAMS=$previous "$source/deploy/install.sh" || return 1
    # shellcheck disable=SC2016 # it is a script
    printf '#!/bin/sh\nsed -i "s/^Depends:.*, crun/Depends: crun/" "$1/DEBIAN/control" && dpkg-deb -Znone -b "$@" >/dev/null\n' >"$source/deploy/debian/pack.sh"
    "$source/deploy/debian/build.sh" "$root" "$RELEASE" amd64 "$files/previous.deb" || return 1
    ldd "$previous"/wherry{,-image} | awk '$2 == "=>" {print $3}' | sort -u | xargs cp -Lt "$files/opt/libraries"
    echo /opt/libraries >"$files/etc/ld.so.conf.d/zz-previous.conf"
    rm -r "$source" "$root"
}
# The static binaries run on Debian 13, whatever this machine has.
package_current() { make -s static && MAKEFLAGS=DEB_STATIC=yes tests/deb.sh "$package" >/dev/null; }
make_disk() {
    cp tests/vm/server_guest.sh "$files/stages.sh" && install -D "$(command -v busybox)" "$files/opt/busybox" &&
        deploy/demo/images.sh build/images busybox >/dev/null && KERNEL_OF=trixie tests/vm/image.sh "$vm" &&
        PACKAGES=apparmor,ufw,docker.io,docker-cli,kmod,dbus MODULES=$vm/kernel/lib/modules FILES=$files INSTALL=no \
            tests/vm/debian.sh "$disk" "$package" build/images/busybox.tar trixie
}
rm -rf "$files"
test_case "release $RELEASE is packaged" package_previous
test_case "the package is built" package_current
test_case "a disk is made" make_disk
rm -r "$files"

stages=(installedserver rebootedserver)
for stage in "${stages[@]}"; do
    boot "$stage" "file=$disk,cache=unsafe"
    await 2400 "$stage" DONE && timeout 600 tail --pid="$pid" -f /dev/null
    end
done
rm "$disk"
report "${stages[@]}"
