#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The steps of a release after the build, on packages and archives that are nearly empty. download.sh has the real ones.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/machines/lib.sh"
. "$top/tests/e2e/lib/machines/mac.sh"
begin publish 0
version=$("$WHERRY" version | cut -d' ' -f2) steps=$top/deploy/release site=$LAB_DATA/site
export URL=https://example.com/team/wherry/releases/download/v$version

mkdir -p "$site" "$LAB_DATA/package/DEBIAN"
for number in 12 13; do
    for arch in amd64 arm64; do
        printf 'Package: wherry\nVersion: %s\nArchitecture: %s\nMaintainer: -\nDescription: -\n' "$version-deb$number" $arch \
            >"$LAB_DATA/package/DEBIAN/control"
        dpkg-deb -Znone -b "$LAB_DATA/package" "$site/wherry_$version-deb${number}_$arch.deb" >/dev/null
    done
done
touch "$site/wherry-$version-linux-amd64.tar.xz"
echo SOURCE_DATE_EPOCH=1700000000 >"$site/BUILDINFO"

# --- the lists of libraries -----------------------------------------------------------------------
mac_archives "$LAB_DATA" "$version" libnew
test_case "a library without a license stops the release" \
    says 'license of libnew is unknown' "$steps/sbom.sh" "$version" "$LAB_DATA"/*.tar.xz
test_case "so does a package without a list" says 'no list of its libraries' "$steps/sbom.sh" "$version" "$site"/*.deb
mac_archives "$site" "$version"
test_case "the Mac archives get their lists" "$steps/sbom.sh" "$version" "$site"/*darwin*
test_case "the directory is completed" "$steps/publish.sh" "$version" "$site"
test_case "the checksums cover the lists" grep 'darwin-arm64.tar.xz.cdx.json$' "$site/SHA256SUMS"

# --- Homebrew -------------------------------------------------------------------------------------
test_case "the formula is Ruby" ruby -c "$site/wherry.rb"
test_case "the checksums cover it" grep ' wherry.rb$' "$site/SHA256SUMS"
formula_has() { # formula_has BLOCK ARCHITECTURE
    local file=wherry-$version-darwin-$2.tar.xz
    diff <(grep -A2 "$1 do" "$site/wherry.rb" | grep -o '".*"') <(printf '"%s"\n' "$URL/$file" "$(sha256sum <"$site/$file" | cut -c1-64)")
}
test_case "it has the archive for Apple silicon" formula_has on_arm arm64
test_case "and the one for Intel" formula_has on_intel amd64
installs_what_is_there() {
    grep -oP '\.install (Dir\[)?"\K[^"]+' "$site/wherry.rb" | sed "s,^,wherry-$version-darwin-arm64/," | grep . |
        xargs tar --wildcards -tf "$site/wherry-$version-darwin-arm64.tar.xz"
}
test_case "it installs files that the archive has" installs_what_is_there

# --- install.sh on a Mac, which has BSD's tar, and neither xz nor sha256sum -------------------------
mac=$LAB_DATA/mac
mkdir -p "$mac/bin"
for tool in chmod cp cut dirname mkdir mktemp mv rm shasum; do ln -s "$(command -v $tool)" "$mac/bin/"; done
ln -s "$(command -v bsdtar)" "$mac/bin/tar"
# shellcheck disable=SC2016
printf '#!/bin/sh\nif [ "$1" = -s ]; then echo Darwin; else echo "$MACHINE"; fi\n' | install /dev/stdin "$mac/bin/uname"
on_mac() { env -i PATH="$mac/bin" HOME="$mac/my home" MACHINE="$1" /bin/bash --posix "$site/install.sh" "${@:2}"; }
test_case "a Mac cannot add the apt repository" says 'only the client' on_mac arm64 --repository
cp -r "$site" "$LAB_DATA/damaged"
truncate -s -1 "$LAB_DATA"/damaged/*darwin*.xz
test_case "it refuses a damaged archive" says 'checksum mismatch' on_mac arm64 --from "$LAB_DATA/damaged"
test_case "it gets the client, and a hint for PATH" prints 'Add .*/my home/.local/bin to your PATH' on_mac x86_64
test_case "which is the one for Intel" prints 'for amd64' "$mac/my home/.local/bin/wherry"
test_case "with the manual page and completions" ls "$mac/my home"/.local/share/{man/man1/wherry.1,zsh/site-functions/_wherry}
ln "$mac/my home/.local/bin/wherry" "$mac/running"
test_case "Apple silicon installs over it" on_mac arm64
test_case "and gets its own client" prints 'for arm64' "$mac/my home/.local/bin/wherry"
test_case "as a new file" prints 'for amd64' "$mac/running"

# --- the steps of the workflow, in a repository of their own ----------------------------------------
export GIT_DIR=$LAB_DATA/git GNUPGHOME=$LAB_RUN/gnupg TAG=v$version
commit() { git -c user.name=test -c user.email=test@example.com commit-tree -m "$1" "$(git mktree </dev/null)"; }
step() { env "${@:2}" "$steps/github.sh" "$1" "$version" "$site"; }
target() { make -sC "$top" "$1" DOWNLOAD="$site" LONG_PARTS=; } # tools.sh tests the verdict
git init -q --bare && git update-ref HEAD "$(commit first)"
test_case "a tag must be the version" says "expected TAG=v$version" step tag TAG=v0.1.0
test_case "and exist" says 'no such tag' step tag
git tag "$TAG" "$(commit other)"
test_case "and be checked out" says 'not the commit that is checked out' step tag
git update-ref HEAD "$TAG"
test_case "make release-tag" target release-tag

# The real gh, with no network but the socket of a server that keeps what it gets.
github=$LAB_DATA/github
"$top/tests/e2e/lib/machines/github.py" "$LAB_RUN/github.sock" "$github" &
server=$!
trap 'count_exit; kill $server; finish' EXIT
export GH_CONFIG_DIR=$LAB_DATA/gh GH_HOST=github.invalid GH_REPO=team/wherry GH_ENTERPRISE_TOKEN=test GH_NO_UPDATE_NOTIFIER=1
unset GH_TOKEN GITHUB_TOKEN
echo "http_unix_socket: $LAB_RUN/github.sock" | install -Dm 644 /dev/stdin "$GH_CONFIG_DIR/config.yml"
attach() { step attach unshare --net; }
echo "commit $(git rev-parse HEAD) with changes" >>"$site/BUILDINFO"
test_case "a build with uncommitted changes is not attached" says 'not built from the unchanged sources' attach
sed -i 's/ with changes//' "$site/BUILDINFO"
test_case "nor is one without a signature" says 'is not signed' attach

mkdir -m 700 "$GNUPGHOME"
gpg -q --batch --passphrase '' --quick-generate-key test@example.com ed25519 sign never 2>/dev/null
public=$(gpg --armor --export) secret=$(gpg --armor --export-secret-keys)
gpgconf --kill gpg-agent
rm -rf "$GNUPGHOME"
test_case "a secret that is not set stops the signing" says 'no key to sign with' step sign SIGNING_KEY=
test_case "so does a public key in its place" says 'invalid SIGNING_KEY' step sign SIGNING_KEY="$public"
export SIGNING_KEY=$secret APT_URL=${URL%/download/*}/latest/download
step sign URL=https://example.com/wherry
test_case "an installer for another address is not attached" says 'install.sh would download from' attach
mv "$site"/*darwin* "$LAB_DATA" && step sign
test_case "nor is a release without the Mac client" says 'no client for macOS' attach
mv "$LAB_DATA"/*darwin* "$site"
step sign
test_case "or without the sources of its libraries" says 'no signed sources of its libraries' attach
tar -cf "$site/wherry-$version-library-sources.tar" -T /dev/null
test_case "or with sources that came after the signature" says 'no signed sources of its libraries' attach
test_case "make release-sign" target release-sign
test_case "apt is to follow the latest release" grep -x "apt_url='$APT_URL'" "$site/install.sh"
echo >>"$site/wherry.rb"
test_case "a file that changed since is not attached" says 'has changed since it was signed' attach
truncate -s -1 "$site/wherry.rb"
wait_for 10 "the server" test -S "$LAB_RUN/github.sock"
test_case "none of those reached GitHub" test ! -e "$github/requests"

test_case "make release-attach" unshare --net make -sC "$top" release-attach DOWNLOAD="$site" LONG_PARTS=
test_case "the release has the tag" grep "^POST .*/repos/team/wherry/releases .*\"tag_name\":\"$TAG\"" "$github/requests"
test_case "and is published in the end" prints '^PATCH .*"draft": ?false' tail -n 1 "$github/requests"
test_case "with every file that apt and install.sh need" diff -r -x dists -x Release "$site" "$github/assets"
exit
