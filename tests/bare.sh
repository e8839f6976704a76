#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# bare.sh DEBIAN...: the two commands of the README on a Debian 12 or 13 that has only the build tools, with their times
# and packages. Then the tests run again as in a container. Debian 12 gets an archive of the last commit, and Debian 13
# a shallow clone.
set -e
cd "$(dirname "$0")/.."
unset CC CFLAGS LDFLAGS
. deploy/release/root.sh
DOCKERS_CAPABILITIES=-all$(printf ',+%s' chown dac_override fowner fsetid kill setgid setuid setpcap net_bind_service net_raw sys_chroot \
    mknod audit_write setfcap)
status=0

packages() { inside dpkg-query -W | wc -l; }

# The kernel refuses user namespaces below a chroot, as Docker's seccomp filter does.
# shellcheck disable=SC2016,SC2317
confined() {
    inside sh -c 'mount --rbind / /mnt && exec chroot /mnt env -C /src "$@"' sh setpriv --bounding-set "$DOCKERS_CAPABILITIES" "$@"
}

step() { # step NAME COMMAND...
    local before began=$SECONDS log=$root-${1// /-}.log
    before=$(packages)
    if "${@:2}" >"$log" 2>&1 </dev/null; then
        echo "ok     Debian $debian: $1 ($((SECONDS - began)) s, $(($(packages) - before)) new packages, $(wc -l <"$log") lines)"
    else
        echo "FAILED Debian $debian: $1 (see $log)" && tail -40 "$log"
        status=1
    fi
}

for debian; do
    root=$PWD/build/readme$debian
    rm -rf "$root" && mkdir -p "$root/src"
    root_create "${SUITES[$debian]}"
    logged inside apt-get update -q
    if [ "$debian" = 12 ]; then
        root_install make busybox # Debian's installer adds this busybox, which is not static
        git -c safe.directory='*' archive HEAD | tar -xC "$root/src"
    else
        root_install make git
        git -c safe.directory='*' clone -q --depth 1 "file://$PWD" "$root/src"
    fi
    root_toolchain gcc node
    # npm reaches its registry as it does on this machine.
    npm=(NODE_EXTRA_CA_CERTS=/authorities.crt)
    cp "${NODE_EXTRA_CA_CERTS:-/etc/ssl/certs/ca-certificates.crt}" "$root/authorities.crt"
    for name in npm_config_registry https_proxy; do [ -z "${!name:-}" ] || npm+=("$name=${!name}"); done

    step "make check" inside "LAB_SUFFIX=${LAB_SUFFIX:-}$debian" make check STRICT=1
    step "make check in a container" confined make check
    step "it says what it left out there" grep 'main_paths.sh: namespaces cannot be created' "$root-make-check-in-a-container.log"
    # shellcheck disable=SC2016
    step "make demo" inside "${npm[@]}" sh -c 'make demo; status=$?; make demo-down && exit $status'
    [ $status != 0 ] || [ -n "${KEEP:-}" ] || rm -rf "$root"
done
exit $status
