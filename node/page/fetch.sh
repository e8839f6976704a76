#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# fetch.sh FROM TO: install exactly what FROM/package-lock.json names in TO/node_modules. No package's script is run.
# To change a version: npm install --package-lock-only --omit-lockfile-registry-resolved --save-exact NAME@VERSION
set -e
! cmp -s "$1/package-lock.json" "$2/node_modules/.fetched" || exit 0
mkdir -p "$2"
cp "$1"/package{,-lock}.json "$2/"
cd "$2"
npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel=error >/dev/null
cp package-lock.json node_modules/.fetched
