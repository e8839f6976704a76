#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Installs one release of Wherry; see --help. Every file that it downloads must match its checksum below.
# Nothing happens before the last line, so a download of this script that broke off does no harm.
set -eu

version='@VERSION@'
from='@URL@'
apt_url='@APT_URL@'
sums='
@SUMS@
'

usage() {
    cat <<TEXT
Usage: sh install.sh [OPTION...]    or    curl -fsSL URL/install.sh | sh -s -- [OPTION...]

Install Wherry $version and start its daemon. Uses the package on Debian 12 and 13, and
static binaries in /usr/local elsewhere. Containers keep running during an upgrade.
On macOS, it installs only the CLI, as with --client.

  --client        install only the CLI, in ~/.local; needs no root and starts no daemon
  --archive       install the static binaries, even on Debian
  --repository    also add the apt repository, so that 'apt upgrade' installs new releases
  --vm            also install the wherry-vm package, for "runtime: vm"
  --minimal       on Debian, skip the packages that sites and builds need
  --from SOURCE   URL or directory that contains the release
  --dry-run       download and verify, but do not install
TEXT
}

fail() {
    printf 'install.sh: %s\n' "$*" >&2
    exit 1
}
has() { command -v "$1" >/dev/null 2>&1; }
sha256() { if has sha256sum; then sha256sum; else shasum -a 256; fi | cut -c1-64; }
has_package() { dpkg-query -W -f '${Status}' "$1" 2>/dev/null | grep -qvE 'not-installed|config-files'; }
apt_get() { $sudo env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300 "$@"; }

read_options() {
    client='' archive='' repository='' vm='' minimal='' dry_run=''
    # From a pipe, $0 is the shell.
    case $0 in *install.sh) [ ! -e "$(dirname "$0")/wherry-$version-linux-amd64.tar.xz" ] || beside=$(dirname "$0") ;; esac
    while [ $# -gt 0 ]; do
        case $1 in
        --client) client=1 archive=1 ;;
        --archive) archive=1 ;;
        --repository) repository=1 ;;
        --vm) vm=1 ;;
        --minimal) minimal=1 ;;
        --dry-run) dry_run=1 ;;
        --from=*) from=${1#*=} beside='' apt_url='' ;;
        --from)
            [ $# -gt 1 ] || fail "--from requires a URL or a directory"
            from=$2 beside='' apt_url=''
            shift
            ;;
        -h | --help) usage && exit ;;
        *) fail "unknown option '$1': see --help" ;;
        esac
        shift
    done
    [ "$from" ] || from=$beside
    [ "$from" ] || fail "no release location given: use --from URL"
    from=${from%/}
    apt_url=${apt_url:-$from}
    case $apt_url in http://* | https://*) ;; *) [ ! "$repository" ] || fail "--repository requires --from with a URL" ;; esac
}

# Sets $files. A machine keeps the kind of installation that it has: a second one would hide the first.
choose_files() {
    case $(uname -s) in
    Linux) mac='' arch=$(dpkg --print-architecture 2>/dev/null || uname -m) ;;
    Darwin) mac=1 arch=$(uname -m) ;;
    *) fail "unsupported operating system $(uname -s): Wherry requires Linux, or macOS for the client" ;;
    esac
    case $arch in
    amd64 | x86_64) arch=amd64 ;;
    arm64 | aarch64) arch=arm64 ;;
    *) fail "unsupported architecture $arch: Wherry requires amd64 or arm64" ;;
    esac
    if [ "$mac" ]; then
        [ ! "$repository$vm" ] || fail "--repository and --vm require Debian: only the client runs on macOS"
        client=1 archive=1 files=wherry-$version-darwin-$arch.tar.xz
        return
    fi
    # shellcheck disable=SC1091
    case $([ ! -r /etc/os-release ] || { . /etc/os-release && echo "${DEBIAN_CODENAME:-${VERSION_CODENAME:-}}"; }) in
    bookworm) revision=deb12 ;;
    trixie) revision=deb13 ;;
    *) archive=1 ;;
    esac
    [ ! -e /usr/local/lib/wherry/wherry ] || archive=1
    if [ "$archive" ]; then
        [ ! "$repository$vm" ] || fail "--repository and --vm require the package for Debian 12 or 13, but this install uses the archive"
        [ "$client" ] || ! has_package wherry || fail "Wherry is installed as a package: run 'apt remove wherry' first (your data is kept)"
        files=wherry-$version-linux-$arch.tar.xz
        return
    fi
    files=wherry_$version-${revision}_$arch.deb
    if [ "$vm" ] || has_package wherry-vm; then files="$files wherry-vm_$version-${revision}_$arch.deb"; fi
    [ ! "$repository" ] || files="$files wherry.asc"
}

# An older daemon may be unable to open what the installed one has stored.
refuse_downgrade() {
    installed=$("/usr${archive:+/local}/lib/wherry/wherry" version 2>/dev/null | sed -n 's/^wherry //p')
    [ "$(printf '%s\n' "$installed" "$version" | sort -t. -k1,1n -k2,2n -k3,3n | tail -n 1)" = "$version" ] ||
        fail "cannot downgrade: the installed Wherry $installed is newer than $version"
}

fetch() { # fetch FILE: into $work
    wanted=$(echo "$sums" | while read -r sum name; do [ "$name" != "$1" ] || echo "$sum"; done)
    [ "$wanted" ] || fail "$1 not found in this release"
    source=${beside:-$from}/$1
    echo "Fetching $source"
    case $source in
    http://* | https://*)
        if has curl; then
            curl -gfsSL --retry 2 --connect-timeout 20 --speed-time 60 -o "$work/$1" "$source"
        elif has wget; then
            wget -q -O "$work/$1" "$source"
        else
            fail "cannot download: install curl or wget"
        fi
        ;;
    *) cp -- "$source" "$work/$1" ;;
    esac || fail "failed to fetch $source; nothing was installed"
    [ "$(sha256 <"$work/$1")" = "$wanted" ] ||
        fail "checksum mismatch: $1 is corrupt or from another build; nothing was installed"
    chmod 644 "$work/$1"
}

install_packages() {
    chmod 755 "$work" # apt reads as a user of its own
    apt_get update || true # a source that is down may not be needed
    apt_get install -y --no-remove -o Dpkg::Options::=--force-confold ${minimal:+--no-install-recommends} "$work"/*.deb
    [ "$repository" ] || return 0
    printf '%s\n' 'Types: deb' "URIs: $apt_url/" 'Suites: ./' 'Signed-By: /etc/apt/keyrings/wherry.asc' >"$work/wherry.sources"
    # One index has the packages for every Debian, and apt would take those for the newest.
    printf '%s\n' 'Package: wherry wherry-*' "Pin: version *-$revision" 'Pin-Priority: 600' >"$work/wherry.pref"
    $sudo install -Dm 644 "$work/wherry.pref" /etc/apt/preferences.d/wherry.pref
    $sudo install -Dm 644 "$work/wherry.asc" /etc/apt/keyrings/wherry.asc
    $sudo install -Dm 644 "$work/wherry.sources" /etc/apt/sources.list.d/wherry.sources
}

provide() { # provide PACKAGE...: from the distribution
    if has apt-get; then apt_get update || true; apt_get install -y --no-remove --no-install-recommends "$@"
    elif has dnf; then $sudo dnf -y install "$@"
    elif has zypper; then $sudo zypper -n install "$@"
    elif has pacman; then $sudo pacman -S --noconfirm --needed "$@"
    elif has apk; then $sudo apk add "$@"
    else false
    fi
}

unpack() {
    if [ "$mac" ]; then
        tar -C "$work" -xf "$work/$files" # macOS has no xz, but its tar reads that format
    else
        if has apt-get; then xz='xz-utils'; else xz=xz; fi
        has xzcat || { [ ! "$client" ] && provide $xz; } || fail "xz is required to unpack the archive: install $xz"
        xzcat "$work/$files" | tar -C "$work" -xf -
    fi
    unpacked=$work/${files%.tar.xz}
    "$unpacked/${mac:+bin/}wherry" version >/dev/null || fail "cannot run the binaries in $work: if it is mounted noexec, set TMPDIR"
}

# macOS remembers the signature of a binary that has run, and kills one that was overwritten in place.
install_on_mac() {
    mkdir -p "$HOME/.local/bin" "$HOME/.local/share"
    rm -rf "$HOME/.local/share/doc/wherry"
    cp -R "$unpacked"/share/* "$HOME/.local/share/"
    cp "$unpacked/bin/wherry" "$HOME/.local/bin/.wherry.new"
    mv -f "$HOME/.local/bin/.wherry.new" "$HOME/.local/bin/wherry"
}

install_client() {
    if [ "$mac" ]; then install_on_mac; else PREFIX=$HOME/.local sh "$unpacked/install.sh" client; fi
    echo "Wherry $version is installed. Next: wherry machine add USER@HOST..."
    case :$PATH: in *":$HOME/.local/bin:"*) ;; *) echo "Add $HOME/.local/bin to your PATH first." ;; esac
}

install_archive() {
    has crun || has runc || provide crun ca-certificates || echo "Containers need crun or runc: install one." >&2
    $sudo env PREFIX=/usr/local DESTDIR= sh "$unpacked/install.sh" >/dev/null
    if [ ! -d /run/systemd/system ]; then
        return
    elif [ "$installed" ]; then
        $sudo systemctl try-restart wherry
    else
        $sudo systemctl enable --now wherry
    fi
}

main() {
    beside='' sudo='' PATH=$PATH:/usr/local/bin:/usr/sbin:/sbin
    umask 022
    read_options "$@"
    choose_files
    has tar || fail "tar not found: install it first"
    has sha256sum || has shasum || fail "sha256sum not found: install it first"
    [ "$client" ] || refuse_downgrade
    [ "$client$dry_run" ] || [ "$(id -u)" = 0 ] || sudo=$(command -v sudo || command -v doas) ||
        fail "run this as root, or use --client to install only the CLI"
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    trap 'exit 1' HUP INT TERM
    for file in $files; do fetch "$file"; done
    [ ! "$dry_run" ] || { echo "The checksums match. Nothing was installed."; return; }
    [ ! "$archive" ] || unpack
    [ ! "$client" ] || { install_client; return; }
    if [ "$archive" ]; then install_archive; else install_packages; fi
    echo "Wherry $version is installed."
    [ -d /run/systemd/system ] || echo "systemd is not running: use your service manager to start or restart 'wherry node'."
    [ "$installed" ] || echo "Next: 'sudo wherry machine check', then 'sudo wherry cluster init' or 'sudo wherry node join'."
}

{ main "$@" </dev/null; }
