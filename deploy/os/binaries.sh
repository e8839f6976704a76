#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# binaries.sh WORK ROOT FILE: installs Wherry from a package or an archive, and writes the list of packages.
work=$1 root=$2 file=$3
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"
from=$work/binaries lib=/usr/lib/wherry

mkdir "$from"
if head -c 7 "$file" | grep -q '^!<arch>'; then
    dpkg-deb -x "$file" "$from"
    programs=$from$lib
else
    tar -C "$from" --strip-components=1 -xozf "$file"
    programs=$from
fi
install -Dm 755 -t "$root$lib" "$programs/wherry" "$programs/wherry-shim" "$programs/wherry-image"
ln -sf ../lib/wherry/wherry "$root/usr/bin/wherry"
install -Dm 644 "$(find "$from" -name wherry.service)" "$root/usr/lib/systemd/system/wherry.service"
install -Dm 644 "$(find "$from" -name '*wherry.network')" "$root/usr/lib/systemd/network/10-wherry.network"
inside "$root" groupadd --force --system wherry

# shellcheck disable=SC2016
inside "$root" dpkg-query -Wf '${db:Status-Status} ${Package} ${Version}\n' | sed -n 's/^installed //p' >"$work/packages"

# Binaries that are not static get the libraries that the root lacks from this machine.
missing() { inside "$root" ldd $lib/wherry $lib/wherry-image 2>/dev/null | awk '/=> not found/ {print $1; exit}'; }
while library=$(missing) && [ "$library" ]; do
    path=$(ldd "$programs/wherry" "$programs/wherry-image" 2>/dev/null | awk -v name="$library" '$1 == name {print $3; exit}')
    if [ ! -f "$path" ] || [ -e "$root/usr/lib/x86_64-linux-gnu/$library" ]; then
        fail "the binaries need $library, which this machine does not have: pass --binaries a static archive ('make tarball')"
    fi
    install -m 644 "$path" "$root/usr/lib/x86_64-linux-gnu/$library"
    package=$(dpkg -S "${path#/usr}" "/usr${path#/usr}" 2>/dev/null | grep -v ^diversion | sed 's/: .*//; q')
    # shellcheck disable=SC2016
    dpkg-query -Wf '${Package} ${Version}\n' "${package:-$library}" >>"$work/packages" 2>/dev/null || echo "$library unknown" >>"$work/packages"
done
inside "$root" ldconfig

for program in wherry wherry-image; do
    why=$(inside "$root" ldd -r $lib/$program 2>&1 | grep -E 'not found|undefined symbol' | head -n 1)
    [ ! "$why" ] || fail "the binaries do not run on Debian 13: pass --binaries a static archive ('make tarball'): $why"
done
inside "$root" wherry os release >"$work/release" 2>/dev/null || fail "the binaries are too old: the OS image requires Wherry 0.10.0"
sed -n 's/^WHERRY=/wherry /p' "$work/release" | sort -u - "$work/packages" >"$root/usr/lib/wherry-os/packages"
