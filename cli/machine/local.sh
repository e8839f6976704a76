# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# The steps that run on the user's own machine. Those that offer programs put them into a folder, ready to be sent,
# and add a line to its file "index": KIND ARCHITECTURE VERSION FILE. A package may have that of wherry-vm as FILE.vm.

# macOS has neither xz nor ar, but its tar reads both formats.
has_bsdtar() { tar --version 2>/dev/null | grep -q bsdtar; }
sha256=sha256sum
has sha256sum || sha256='shasum -a 256'

offer() { # offer FOLDER KIND ARCHITECTURE VERSION: the file FOLDER/new
    offered=$(($(wc -l <"$1/index"))).$2
    mv "$1/new" "$1/$offered"
    echo "$2 $3 $4 $offered" >>"$1/index"
}

# The Debian packages with the libraries of some programs.
packages_of() {
    has dpkg || return 0
    # dpkg knows a library with or without /usr. A pattern for both would take it seconds.
    ldd "$@" 2>/dev/null | awk '$3 ~ /^\// {sub("^/usr", "", $3); print $3, "/usr" $3}' | xargs -r dpkg -S 2>/dev/null |
        grep -v ^diversion | cut -d: -f1 | sort -u | paste -sd,
}

# FOLDER PROGRAMS ARCHITECTURE VERSION KIT: KIT has the rest of an archive, install.sh and the unit.
step_offer_programs() {
    for program in wherry wherry-shim wherry-image; do
        [ -f "$2/$program" ] || fail "$program not found in $2: use --from to specify a package or an archive"
        strip --strip-unneeded -o "$5/$program" "$2/$program" 2>/dev/null || cp "$2/$program" "$5/"
    done
    [ ! -f "$2/wherry-vm" ] || strip -o "$5/wherry-vm" "$2/wherry-vm" 2>/dev/null || cp "$2/wherry-vm" "$5/"
    if [ "$2" = /usr/lib/wherry ] && dpkg -L wherry >/dev/null 2>&1; then
        repack "$1/new" wherry "$5/deploy/systemd/default"
        offer "$1" package "$3" "$4"
        ! has_vm_package || repack "$1/$offered.vm" wherry-vm
    fi
    packages_of "$2/wherry" "$2/wherry-image" >"$5/needs"
    ! grep -q . "$5/needs" || release_name >"$5/release"
    tar -C "${5%/*}" -cf "$1/new.tar" "${5##*/}"
    gzip -1n <"$1/new.tar" >"$1/new"
    rm "$1/new.tar"
    offer "$1" archive "$3" "$4"
}

package_field() {
    if has dpkg-deb; then
        dpkg-deb -f "$1" "$2"
    else
        if has_bsdtar; then tar -xOf "$1" control.tar.xz; else ar p "$1" control.tar.xz; fi | tar -xJOf - ./control | sed -n "s/^$2: //p"
    fi
} 2>/dev/null

step_offer_file() { # FOLDER FILE [WHERRY-VM.deb, which may be missing]
    if head -c 7 "$2" | grep -q '^!<arch>'; then
        [ "$(package_field "$2" Package)" = wherry ] || fail "the file is corrupt or not a Wherry package"
        cp "$2" "$1/new"
        offer "$1" package "$(package_field "$2" Architecture)" "$(package_field "$2" Version)"
        [ ! -f "$3" ] || cp "$3" "$1/$offered.vm"
        return
    fi
    # Small installations have no xz, but all have gzip.
    has xz || has_bsdtar || fail "xz is required to read the archive: install xz-utils"
    if has xz; then xz -dc; else tar -cf - @-; fi <"$2" >"$1/new.tar" 2>/dev/null ||
        fail "the file is corrupt, or not a Debian package or a 'make tarball' archive"
    found=$(tar -tf "$1/new.tar" | sed -n 's,^wherry-\([^/ ]*\)-linux-\([a-z0-9]*\)/install.sh$,\2 \1,p')
    [ "$found" ] || fail "not a Wherry archive: run 'make tarball' to create one"
    gzip -1n <"$1/new.tar" >"$1/new"
    rm "$1/new.tar"
    # shellcheck disable=SC2086
    offer "$1" archive $found
}

step_download() { # URL FILE
    if has curl; then
        curl -gfsSL --proto =http,https --connect-timeout 20 --speed-time 60 --max-filesize 1G -o "$2" "$1"
    elif has wget; then
        wget -nv -t 2 -T 60 -O "$2" "$1"
    else
        fail "cannot download: install curl or wget"
    fi
}

# FOLDER NEEDS: an apt repository with these packages and all that they depend on.
step_repository() {
    mkdir -p "$1/partial"
    quietly apt-get -qy -d --no-install-recommends -o Dir::State::status=/dev/null -o Debug::NoLocking=1 -o Dir::Cache::pkgcache= \
        -o Dir::Cache::srcpkgcache= -o "Dir::Cache::Archives=$1" -o "APT::Sandbox::User=$(id -un)" satisfy "$2"
    cd "$1"
    rm -rf partial lock
    set +f
    for file in *.deb; do
        mv "$file" "${file%%_*}.deb" # without the %3a of an epoch, which a URL would decode
        file=${file%%_*}.deb
        dpkg-deb -f "$file"
        printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$file" "$(wc -c <"$file")" "$(sha256sum <"$file" | cut -c1-64)"
    done >Packages
}

# FOLDER PROGRAMS NEEDS: FOLDER/packages.tar, such a repository for NEEDS and for the offered programs.
step_packages() {
    has apt-get || fail "cannot download crun: apt is not installed on this machine"
    needs=$3
    while read -r kind architecture version file; do
        case $version in *-deb*) [ "-deb${version##*-deb}" = "$(debian_suffix)" ] || continue ;; esac
        [ "$architecture" = "$(dpkg --print-architecture)" ] || { note "$architecture machines must already have crun or runc installed"; continue; }
        case $kind in
        package) more=$(dpkg-deb -f "$2/$file" Depends) ;;
        archive) more=$(tar -xzOf "$2/$file" --wildcards '*/needs' 2>/dev/null) || true ;;
        esac
        needs=$needs${more:+, $more}
    done <"$2/index"
    (step_repository "$1/packages" "$needs")
    tar -C "$1" -cf "$1/packages.tar" packages
    rm -r "$1/packages"
}

step_copy() { # FROM TO
    mkdir -p "${2%/*}"
    if [ -d "$1" ]; then mkdir -p "$2" && cp -PRpf "$1/." "$2"; else cp -pf "$1" "$2"; fi
}

step_image_names() { # ARCHIVE: its indexes, which have the names
    tar -xOf "$1" index.json manifest.json ./index.json ./manifest.json 2>/dev/null | grep . ||
        fail "not an image archive: create one with 'docker save' or 'wherry image save'"
}

step_format() { tar -xOf - bundle/format <"$1"; } # BUNDLE

step_seal() { # FOLDER
    cd "$1"
    # shellcheck disable=SC2086
    find . -type f ! -path ./SHA256SUMS -exec $sha256 {} + >SHA256SUMS
}

step_verify() { # FOLDER
    cd "$1"
    $sha256 -c SHA256SUMS >/dev/null 2>&1 || fail "checksum mismatch: the bundle is corrupt; copy it again"
}
