#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The steps of .github/workflows/release.yml around the build: github.sh STEP VERSION DIRECTORY
#
#   tag       checks that $TAG is "vVERSION" and names the commit that is checked out
#   sign      runs publish.sh with $KEY, or with $SIGNING_KEY: an armored secret key without a passphrase
#   attach    creates the GitHub release $TAG with the files of DIRECTORY. gh reads $GH_REPO and $GH_TOKEN
set -euo pipefail
step=$1 version=$2 directory=$3 TAG=${TAG:-}
work=$(mktemp -d)
trap '[ ! -d "$work/gnupg" ] || gpgconf --homedir "$work/gnupg" --kill all; rm -rf "$work"' EXIT

fail() { echo "release: $*" >&2; exit 1; }
commit_of() { git -c safe.directory="$PWD" rev-parse -q --verify "$1^{commit}"; }

tag() {
    local tagged
    [ "$TAG" = "v$version" ] || fail "invalid tag '$TAG': expected TAG=v$version, the version in node/node.h"
    tagged=$(commit_of "refs/tags/$TAG") || fail "no such tag: $TAG"
    [ "$tagged" = "$(commit_of HEAD)" ] || fail "the tag $TAG is not the commit that is checked out"
}

sign() {
    if [ "${SIGNING_KEY:-}" ]; then
        export GNUPGHOME=$work/gnupg
        mkdir -m 700 "$GNUPGHOME"
        printf '%s\n' batch 'pinentry-mode error' >"$GNUPGHOME/gpg.conf"
        printf '%s\n' "$SIGNING_KEY" | gpg --quiet --import || true
        KEY=$(gpg --quiet --with-colons --list-secret-keys | awk -F: '$1 == "fpr" && !n++ {print $10}')
        [ "$KEY" ] || fail "invalid SIGNING_KEY: expected the output of 'gpg --armor --export-secret-keys ID'"
        unset SIGNING_KEY
    fi
    [ "${KEY:-}" ] || fail "no key to sign with: set SIGNING_KEY or KEY"
    KEY=$KEY "$(dirname "$0")/publish.sh" "$version" "$directory"
}

# Others may download a release as soon as it exists, so everything is checked first.
attach() {
    local file files url
    tag
    grep -qx "commit $(commit_of HEAD)" "$directory/BUILDINFO" || fail "$directory was not built from the unchanged sources of $TAG"
    [ -e "$directory/SHA256SUMS.asc" ] || fail "$directory is not signed: run 'make release-sign'"
    gpg --homedir "$work" --dearmor <"$directory/wherry.asc" >"$work/key.gpg"
    gpgv --quiet --keyring "$work/key.gpg" "$directory"/SHA256SUMS{.asc,} || fail "$directory/SHA256SUMS has an invalid signature"
    env -C "$directory" sha256sum --quiet -c SHA256SUMS || fail "$directory has changed since it was signed"
    url=$(sed -n "s/^from='\(.*\)'$/\1/p" "$directory/install.sh")
    [[ $url == */releases/download/"$TAG" ]] || fail "install.sh would download from '$url': set URL to that of the release's files"
    [ -e "$directory/wherry.rb" ] || fail "$directory has no client for macOS: run 'make release' with zig on PATH"
    grep -q " wherry-$version-library-sources.tar$" "$directory/SHA256SUMS" ||
        fail "$directory has no signed sources of its libraries: run 'make release-sources', then 'make release-sign'"
    files=(SHA256SUMS{,.asc} InRelease Packages)
    while read -r _ file; do files+=("$file"); done <"$directory/SHA256SUMS"
    cat >"$work/notes" <<TEXT
See the [release notes](${url%/releases/*}/blob/$TAG/docs/reference/release-notes.md). To install the client on Linux or macOS:

    curl -fsSL $url/install.sh | sh -s -- --client
TEXT
    # gh keeps the release a draft until all files are there.
    gh release create "$TAG" --verify-tag --title "Wherry $version" --notes-file "$work/notes" "${files[@]/#/$directory/}"
}

case $step in
tag | sign | attach) "$step" ;;
*) fail "usage: github.sh tag|sign|attach VERSION DIRECTORY" ;;
esac
