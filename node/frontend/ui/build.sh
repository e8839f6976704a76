#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# build.sh FOLDER [no]: write the web page to FOLDER/assets.c (assets.h), its libraries' licences to FOLDER/licenses.txt.
set -euo pipefail
export LC_ALL=C
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
cd "$1"
exec 9<.
flock 9

embed() { # embed FILE...
    local file path type gzipped n=0 rows=
    {
        echo '#include "node/frontend/ui/assets.h"'
        for file; do
            path=/page/${file##*/} gzipped=true n=$((n + 1))
            case $file in
            *.html) type=text/html gzipped=false path=/$(basename "$file" .html) ;;
            *.js) type=text/javascript ;;
            *.css) type=text/css ;;
            *.svg) type=image/svg+xml ;;
            *) type=text/plain ;;
            esac
            echo "static const unsigned char file${n}[] = {"
            if $gzipped; then gzip -9n; else cat; fi <"$file" | od -An -v -tu1 | sed -E 's/ *([0-9]+)/\1,/g'
            echo '};'
            rows+=$(printf '{"%s", "%s; charset=utf-8", "\\"%.16s\\"", %s, file%d, sizeof(file%d)},' \
                "${path%index}" $type "$(sha256sum <"$file")" $gzipped $n $n)$'\n'
        done
        echo "const struct asset assets[] = {$rows{0}};"
    } >assets.new
    if cmp -s assets.new assets.c; then rm assets.new; else mv assets.new assets.c; fi
}

without() {
    echo "  Building without the web UI: $1." >&2
    rm -f sources licenses.txt
    embed
    exit
}

[ "${2:-}" != no ] || without "PAGE=no"
sources=$(cd "$here" && find app build.sh package-lock.json -type f | sort | xargs sha256sum)
[ ! -e assets.c ] || [ "$sources" != "$(cat sources 2>/dev/null)" ] || exit 0
command -v npm >/dev/null || without "npm is missing (install Node.js 26)"
command -v esbuild >/dev/null || without "esbuild is missing (run 'sudo make deps' to install it)"
"$here/fetch.sh" "$here" . || without "npm failed to install the dependencies"

rm -rf out
bundle() {
    NODE_PATH=$PWD/node_modules esbuild "$@" --bundle --format=esm --minify --target=es2021 --jsx=automatic \
        --jsx-import-source=preact --legal-comments=none --log-level=warning --outdir=out
}
bundle "$here/app/shell.jsx"
bundle "$here"/app/libraries/*.js
# main.js shares one chunk with the lazy screens. index.html names it, or it would cost the first view a round trip.
bundle "$here/app/main.jsx" --splitting
chunks=(out/chunk-*.js)
sed "s/SHARED_CHUNK/${chunks[0]#out/}/" "$here/app/index.html" >out/index.html
for license in node_modules/{,@*/}*/LICENSE; do
    printf '=== %s ===\n\n%s\n\n' "$(dirname "${license#*/}")" "$(cat "$license")"
done >licenses.txt
embed "$here"/app/{shell.html,*.svg} out/* licenses.txt
echo "$sources" >sources
