#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# fetch.sh FROM TO: install exactly what FROM/package-lock.json names in TO/node_modules. No package's script is run.
# To change a version: npm install --package-lock-only --omit-lockfile-registry-resolved --save-exact NAME@VERSION
set -e
mkdir -p "$2"
exec 8>"$2/.lock" # tests that run side by side fetch into one directory
flock 8
! cmp -s "$1/package-lock.json" "$2/node_modules/.fetched" || exit 0
cp "$1"/package{,-lock}.json "$2/"
cd "$2"
npm=(npm)
if ! command -v npm >/dev/null; then
    export COREPACK_HOME=$PWD/corepack COREPACK_DEFAULT_TO_LATEST=0 COREPACK_ENABLE_{PROJECT_SPEC,DOWNLOAD_PROMPT}=0
    npm=(corepack npm@10.9.3+sha512.e84875bb943e908557780f1eee5d9cfc7a67145730ae4b77ef10ccba30f96ded6096859af69ea3dc5b2fde60725d79aa247cbed9c12544c30bf28a4d4fbc4825)
fi
# Without a network, npm's own pauses would hold up every make for over a minute.
"${npm[@]}" ci --ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel=error \
    --fetch-retry-mintimeout=2000 --fetch-retry-maxtimeout=8000 >&2
cp package-lock.json node_modules/.fetched
