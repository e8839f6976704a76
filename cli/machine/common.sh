# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Comes before local.sh and remote.sh; script.h says how their steps are called and answer.
set -ef
umask 022
export LC_ALL=C DEBIAN_FRONTEND=noninteractive
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}
note() { printf 'note: %s\n' "$*" >&2; }
has() { command -v "$1" >/dev/null 2>&1; }

# How the version of a package for this release of Debian ends: "-deb12".
debian_suffix() { sed -n 's/^\([0-9][0-9]*\).*/-deb\1/p' /etc/debian_version 2>/dev/null || true; }

release_name() { # "Debian 12", "Ubuntu 24.04"
    # shellcheck disable=SC1091
    (NAME=Linux && { [ ! -r /etc/os-release ] || . /etc/os-release; } && echo "${NAME% GNU/Linux}${VERSION_ID:+ $VERSION_ID}")
}

# Run a command; if it fails, say the line of its output that tells most.
quietly() {
    said=$("$@" 2>&1 </dev/null) && return
    printf '%s\n' "$said" | grep -m1 -E 'Depends: |^E: |No space left|[Ee]rror' >&2 || printf '%s\n' "$said" >&2
    return 1
}

has_vm_package() { [ -e /usr/lib/wherry/wherry-vm ] && dpkg -L wherry-vm >/dev/null 2>&1; }

# repack FILE.deb NAME [SETTINGS]: make a package of the installed one, with that file as /etc/default/wherry.
# Never the user's own settings: dpkg would take them for unchanged, and replace them at the next upgrade.
repack() {
    rm -rf "$1.root"
    mkdir -p "$1.root/DEBIAN"
    dpkg -L "$2" | grep ^/usr | tar --no-recursion --ignore-failed-read -T - -cf - 2>/dev/null | tar -C "$1.root" -xf -
    dpkg -s "$2" | grep -vE '^(Status:|Conffiles:|Config-Version:| /etc/)' >"$1.root/DEBIAN/control"
    for part in $(dpkg-query --control-path "$2"); do cp -p "$part" "$1.root/DEBIAN/${part##*.}"; done
    if [ "$3" ]; then
        install -Dm 644 "$3" "$1.root/etc/default/wherry"
        echo /etc/default/wherry >"$1.root/DEBIAN/conffiles"
    fi
    quietly dpkg-deb --root-owner-group -Zgzip -z1 --build "$1.root" "$1"
    rm -rf "$1.root"
}
