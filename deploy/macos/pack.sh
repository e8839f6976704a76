#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# pack.sh ARCHIVE CLIENT PORTABLE SOURCES: the archive for macOS, laid out like a prefix. PORTABLE is the client for this
# machine, which writes the manual page and the completions. SOURCES is what sources.sh has unpacked.
# The debug symbols of CLIENT.unstripped get an archive of their own beside it.
set -euo pipefail
archive=$1 client=$2 portable=$3 sources=$4
top=${archive%.tar.xz}
doc=$top/share/doc/wherry
write() { install -Dm 644 /dev/stdin "$top/share/$1"; }

rm -rf "$top" "$top-symbols"
install -D "$client" "$top/bin/wherry"
dsymutil -o "$top-symbols/wherry.dSYM" "$client.unstripped"
"$portable" manual | write man/man1/wherry.1
"$portable" completion bash | write bash-completion/completions/wherry
"$portable" completion zsh | write zsh/site-functions/_wherry
"$portable" completion fish | write fish/vendor_completions.d/wherry.fish
install -Dm 644 -t "$doc" LICENSE "$sources/libraries"
while read -r name _; do install -Dm 644 "$sources/$name/debian/copyright" "$doc/licenses/$name"; done <"$sources/libraries"
"$(dirname "$0")/../release/archive.sh" "$top" "$archive"
"$(dirname "$0")/../release/archive.sh" "$top-symbols" "$top-symbols.tar.gz"
