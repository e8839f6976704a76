# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash

# mac_archives DIRECTORY VERSION [LIBRARY]: archives with the layout of "make macos". No Mac binary runs here, so their
# client is a script that prints its version and its architecture.
mac_archives() {
    local arch name file
    for arch in arm64 amd64; do
        name=wherry-$2-darwin-$arch
        for file in man/man1/wherry.1 bash-completion/completions/wherry zsh/site-functions/_wherry \
            fish/vendor_completions.d/wherry.fish doc/wherry/{LICENSE,licenses/openssl,libraries}; do
            echo "${3:-openssl} 3.0.19-1~deb12u2" | install -Dm 644 /dev/stdin "$1/$name/share/$file"
        done
        printf '#!/bin/sh\necho wherry %s for %s\n' "$2" $arch | install -D /dev/stdin "$1/$name/bin/wherry"
        tar -C "$1" --remove-files -cJf "$1/$name.tar.xz" "$name" || return 1
    done
}
