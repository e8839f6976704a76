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
# Without a network, npm's own pauses would hold up every make for over a minute.
npm ci --engine-strict --ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel=error \
    --fetch-retry-mintimeout=2000 --fetch-retry-maxtimeout=8000 >&2
cp package-lock.json node_modules/.fetched
