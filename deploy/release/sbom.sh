#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# sbom.sh VERSION FILE... writes FILE.cdx.json for each package or archive: the libraries inside it, in CycloneDX 1.5
# (https://cyclonedx.org/docs/1.5/json/). They come from the file "libraries" in it, and their licenses from the table
# "licenses" beside this script. The result has no time or serial number, so it is reproducible.
set -euo pipefail
version=$1
shift

fail() { echo "release: $*" >&2; exit 1; }
as_tar() { if [[ $1 == *.deb ]]; then dpkg-deb --fsys-tarfile "$1"; else xz -dc "$1"; fi; }

for file; do
    [[ ${file##*/} != *-dbgsym_* && $file != *-symbols.tar.gz ]] || continue # debug symbols contain no code
    libraries=$(as_tar "$file" | tar -xO --wildcards '*/libraries') || fail "$file has no list of its libraries"
    json=$(jq -Rn --rawfile table "$(dirname "$0")/licenses" --arg file "${file##*/}" --arg version "$version" \
        --arg sha256 "$(sha256sum <"$file" | cut -c1-64)" '
        ($table | split("\n") | map(select(test("^[^#]")) | [splits(" *[|] *")] | {(.[0]): .[1:]}) | add) as $rows |
        def library($name; $release):
            ($rows[$name] // ("release: the license of \($name) is unknown: add it to deploy/release/licenses\n" | halt_error(1)))
                as [$origin, $license, $description] |
            "\($name | split("/") | map(@uri) | join("/"))@\($release | @uri)" as $path |
            {type: "library", $name, version: $release, licenses: [{expression: $license}],
             purl: (if $origin == "deb" then "pkg:deb/debian/\($path)?arch=source" else "pkg:\($origin)/\($path)" end)} +
            if $description then {$description} else {} end;
        {bomFormat: "CycloneDX", specVersion: "1.5", version: 1,
         metadata: {component: {type: "application", name: $file, $version, licenses: [{expression: "Apache-2.0"}],
                                hashes: [{alg: "SHA-256", content: $sha256}]}},
         components: [inputs | select(. != "") | split(" ") | library(.[0]; .[1])]}' <<<"$libraries")
    echo "$json" >"$file.cdx.json"
done
