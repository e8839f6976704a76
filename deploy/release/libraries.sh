#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# libraries.sh DIRECTORY [FILE...] records what is linked into a download. DIRECTORY/libraries gets a line "NAME VERSION"
# for each library, which sbom.sh reads, and DIRECTORY/licenses gets the texts. A FILE is one of:
#
#   /usr/share/doc/PACKAGE/copyright        of an installed package. NAME and VERSION are those of its source package
#   ROOT/usr/share/doc/PACKAGE/copyright    of a package that is only unpacked
#   package-lock.json                       of the web UI, which has the texts in it
#   gcc=VERSION                             for libgcc, whose license asks for no text beside a binary
set -euo pipefail
out=$1
shift

installed() { dpkg-query -W -f "$2\n" "$1" | sed -n 1p; } # installed PACKAGE FORMAT

# shellcheck disable=SC2016 # dpkg expands them
source_of() { # source_of PACKAGE COPYRIGHT-FILE
    if [[ $2 != /usr/share/doc/* ]]; then
        gzip -dc "${2%/*}/changelog.Debian.gz" | sed -n '1s/ (\([^)]*\)).*/ \1/p'
    elif [[ $1 == *-cross ]]; then # Debian builds these from the sources of other packages, and glibc or gcc comes last
        installed "$1" '${Built-Using}' | sed -E 's/.*, //; s/ \(= (.*)\)/ \1/'
    else
        installed "$1" '${source:Package} ${source:Version}'
    fi
}

mkdir -p "$out"
for file; do
    if [[ $file == *package-lock.json ]]; then
        jq -r '.packages | del(.[""]) | to_entries[] | "\(.key | sub(".*node_modules/"; "")) \(.value.version)"' "$file"
    elif [[ $file == gcc=* ]]; then
        echo "${file/=/ }"
    else
        package=$(basename "${file%/*}")
        install -Dm 644 "$file" "$out/licenses/$package"
        source_of "$package" "$file"
    fi
done | LC_ALL=C sort -u >"$out/libraries"
