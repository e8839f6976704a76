#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What "make release" writes, as people use it on bare Debian 12 and 13: by install.sh, by apt and by "wherry machine".
# Each machine serves the folder on its own loopback, and the key lives as long as the test.
# RELEASE=FOLDER takes the packages and archives of that folder instead of building them.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/machines/lib.sh"
. "$top/tests/e2e/lib/machines/mac.sh"
. "$top/deploy/release/root.sh"
name=download url=http://127.0.0.1:8000/wherry latest=http://127.0.0.1:8000/latest arch=$(dpkg --print-architecture)
version=$("$WHERRY" version | cut -d' ' -f2)
built=${RELEASE:-$top/build/download-test}
[ "${RELEASE:-}" ] || KEY='' URL='' "$top/deploy/release/build.sh" "$version" "$built" || exit 1
for number in 12 13; do "$top/tests/e2e/lib/machines/bare.sh" "$top/build/bare$number" "${SUITES[$number]}" || exit 1; done
machines_begin $name
www=$LAB_DATA/www site=$LAB_DATA/www/wherry
mkdir "$www" && cp -r "$built" "$site"
[ -e "$site/wherry-$version-darwin-arm64.tar.xz" ] || mac_archives "$site" "$version"

# --- signing --------------------------------------------------------------------------------------
export GNUPGHOME=$LAB_RUN/gnupg
mkdir -m 700 "$GNUPGHOME"
gpg -q --batch --passphrase '' --quick-generate-key test@example.com ed25519 sign never 2>/dev/null
publish() { env URL=$url APT_URL=$latest KEY=test@example.com "$@" "$top/deploy/release/publish.sh" "$version" "$site"; }
test_case "an unknown key is refused" says 'gpg cannot sign' publish KEY=other@example.com
test_case "so is an address that is none" says 'invalid URL' publish "URL=$url/it's"
test_case "the folder is signed" publish
cp "$site/SHA256SUMS" "$site/dists/trixie/Release" "$LAB_RUN"
same_again() { publish TZ=Asia/Tokyo && cmp {"$site","$LAB_RUN"}/SHA256SUMS && cmp {"$site/dists/trixie","$LAB_RUN"}/Release; }
test_case "signing again changes only signatures" same_again
gpg --dearmor <"$site/wherry.asc" >"$LAB_RUN/key.gpg"
gpgconf --kill gpg-agent
test_case "the signature holds" gpgv --keyring "$LAB_RUN/key.gpg" "$site"/SHA256SUMS{.asc,}
test_case "the checksums hold" env -C "$site" sha256sum -c SHA256SUMS
# As on GitHub: the latest release has an address of its own, and no directories.
mkdir "$www/latest" && find "$site" -maxdepth 1 -type f ! -name Release -exec ln -t "$www/latest" {} +

# --- machines -------------------------------------------------------------------------------------
mirror() { # mirror NUMBER: the part of that Debian which the machines need
    local root needs
    root=$(realpath "$top/build/debian$1") needs=$(dpkg-deb -f "$site/wherry_$version-deb$1_$arch.deb" Depends)
    rm -rf "$root/mirror"
    inside sh -c '. cli/machine/common.sh; . cli/machine/local.sh; step_repository /mirror "$0"' "$needs, curl, xz-utils" &&
        mv "$root/mirror" "$www/debian$1"
}
bare_up() { # bare_up N NUMBER
    machine_up "$1" "n$1" "$top/build/bare$2"
    on "$1" "$www/busybox" httpd -p 127.0.0.1:8000 -h "$www"
    on "$1" ln -s "$www/busybox" /usr/bin/wget
    on "$1" sh -c "echo 'deb [trusted=yes] ${url%/*}/debian$2 ./' >/etc/apt/sources.list"
}
piped() { on "$1" sh -c "wget -qO- $url/install.sh | sh -s -- ${*:2}"; }
as_user() { on "$1" su ops -c "cd && $2"; }
has_package() { diff <(on "$1" dpkg-query -W -f '${Status} ${Version}\n' wherry) - <<<"install ok installed $version-deb$2"; }
untouched() { lacks . on "$1" find /layers/usr /tmp -xdev -type f; }
cp "$(command -v busybox)" "$www/"
mirror 12 && mirror 13 || { failed=$((failed + 1)); finish; }
bare_up 1 12
bare_up 2 13
bare_up 3 12
bare_up 4 13
bare_up 5 13

# --- install.sh -----------------------------------------------------------------------------------
cp -r "$site" "$www/damaged"
truncate -s -1 "$www"/damaged/*.deb
sed -i 's/^Label: .*/Label: Other/' "$www/damaged/InRelease"
test_case "a damaged download" says 'checksum mismatch' piped 1 --from "${url%/*}/damaged"
test_case "a wrong address" says 'failed to fetch' piped 1 --from "$url/none"
test_case "an unknown option" says 'unknown option' piped 1 --clint
test_case "a script that broke off" says 'Syntax error' on 1 sh -c "head -c -3 $site/install.sh | sh"
test_case "a dry run, from the folder" prints "Fetching $site/wherry_" on 1 sh "$site/install.sh" --dry-run
[ "$arch" != amd64 ] || test_case "--vm adds its package" prints "wherry-vm_$version-deb12" piped 1 --vm --dry-run
test_case "none of it changed the machine" untouched 1
for n in 1 2; do
    number=$((11 + n))
    test_case "Debian $number: a user with sudo installs" as_user $n "wget -qO- $url/install.sh | sh -s -- --minimal --repository"
    test_case "it got its own package" has_package $n $number
    test_case "apt trusts the repository" on $n sh -c 'dpkg -r wherry && apt-get -q update --error-on=any'
    test_case "the repository has the client package" on $n apt-get -qq download wherry-client
    [ "$arch" != amd64 ] || test_case "and the debug symbols" on $n apt-get -qq download wherry-dbgsym
    test_case "and installs from it" on $n apt-get -qy --no-install-recommends install wherry curl
    test_case "the same package" has_package $n $number
    test_case "the script again, by curl" prints 'already the newest' piped $n
    [ "$arch" != amd64 ] || test_case "wherry-vm is there, and starts" prints setup on $n sh -c \
        'apt-get -qq download wherry-vm && dpkg-deb -x wherry-vm_*.deb vm && vm/usr/bin/wherry-vm --help'
done
test_case "no archive over a package" says 'installed as a package' piped 1 --archive
test_case "no older release over a newer" says 'newer than 0.1.0' on 1 sh -c "sed 's/^version=.*/version=0.1.0/' $site/install.sh | sh"
on 1 sed -i '/^URIs/s/latest/damaged/' /etc/apt/sources.list.d/wherry.sources
test_case "apt refuses a changed index" says BADSIG on 1 apt-get -q update
on 1 sed -i 's/damaged/wherry/; s,^Suites: .*,Suites: bookworm\nComponents: main,' /etc/apt/sources.list.d/wherry.sources
test_case "the source that 0.10.0's installer wrote still works" prints 'bookworm/main' on 1 sh -c \
    'apt-get -qq update --error-on=any && apt-cache policy wherry'
on 1 rm /etc/apt/sources.list.d/wherry.sources

on 5 sh -c 'echo ID=other >/etc/os-release'
test_case "another distribution gets the archive" prints 'linux-.*tar.xz' piped 5
test_case "with an OCI runtime" on 5 sh -c '/usr/local/bin/wherry version && crun --version'
on 5 rm /etc/sudoers
test_case "the command alone needs no root" as_user 5 "wget -qO- $url/install.sh | sh -s -- --client && .local/bin/wherry version"

# --- wherry machine -------------------------------------------------------------------------------
test_case "bare machines are added from the folder" laptop machine add --minimal --from "$site" "$PREFIX".{3,4}
test_case "Debian 12 got its package" has_package 3 12
test_case "Debian 13 got its package" has_package 4 13
test_case "the machine with the archive joins them" laptop machine add --minimal --from "$site" "$PREFIX".{3,5}
test_case "one cluster" members_are n3 n4 n5
up_to_date() { [ "$(laptop upgrade --from "$site" 2>&1 | tee /dev/stderr | grep -c 'up to date, ')" = 3 ]; }
test_case "an upgrade finds each member's build" up_to_date
test_case "the cluster is removed" laptop machine rm --yes n3 n4 n5

# --- arm64 ----------------------------------------------------------------------------------------
if [ "$arch" = amd64 ]; then
    for number in 12 13; do
        dpkg-deb -x "$site/wherry_$version-deb${number}_arm64.deb" "$LAB_DATA/arm$number"
        test_case "Debian $number has a package for arm64" prints AArch64 readelf -h "$LAB_DATA/arm$number/usr/lib/wherry/wherry"
        test_case "which starts" env PATH="$PATH:$top/build/debian13/usr/bin" \
            ARM64_PROGRAMS="$LAB_DATA/arm$number/usr/lib/wherry" "$top/tests/arm64/check.sh"
    done
fi
finish
