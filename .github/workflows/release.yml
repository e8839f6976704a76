# SPDX-License-Identifier: Apache-2.0
# A tag becomes a release. docs/project/releasing.md says how to set up the key, and how to run each step by hand.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  TAG: ${{ github.ref_name }}
  URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
  APT_URL: ${{ github.server_url }}/${{ github.repository }}/releases/latest/download

jobs:
  # This job runs downloaded tools, so it has neither the key nor the right to write.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      options: --privileged --init # the build mounts a Debian 12 and a Debian 13
    steps:
      - name: Install git and make
        run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates git make xz-utils
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Check the tag
        run: make release-tag
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install the build tools
        run: deploy/compile/toolchain.sh /usr/local
      - uses: mlugg/setup-zig@v2
        with:
          version: 0.15.2
          use-cache: false
      - name: Build
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          make release ZIG=zig
      - name: Fetch the sources of the libraries
        run: make release-sources
      - uses: actions/upload-artifact@v7
        with:
          name: download
          path: build/download
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: download
          path: build/download
      - name: Sign
        run: make release-sign
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
      - name: Attach
        run: make release-attach
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
