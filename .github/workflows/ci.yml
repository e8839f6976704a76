# SPDX-License-Identifier: Apache-2.0
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests need Debian's packages, and root to create namespaces, cgroups and mounts.
    container:
      image: debian:12
      # overlayfs cannot stack on the container's own root, so the test directories are volumes.
      options: --privileged --init --cgroupns=host --volume /tmp --volume /var/tmp --volume /var/lib
    steps:
      - name: Install git and make
        run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests build earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install the build tools
        run: deploy/compile/toolchain.sh /usr/local
      - name: Run all tests
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run

  macos-build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: debian:12
    steps:
      - name: Install git and make
        run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates curl git make xz-utils
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install the build tools
        run: deploy/compile/toolchain.sh /usr/local
      - uses: mlugg/setup-zig@v2
        with:
          version: 0.15.2
      - name: Build the client for macOS
        run: make deps-macos && make -j"$(nproc)" macos
      - uses: actions/upload-artifact@v7
        with:
          name: macos
          path: build/wherry-*-darwin-*.tar.xz

  macos:
    needs: macos-build
    strategy:
      matrix:
        include:
          - {runner: macos-15, arch: arm64}
          - {runner: macos-15-intel, arch: amd64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: macos
      - name: Run the client
        env:
          ARCH: ${{ matrix.arch }}
        run: |
          tar -xf wherry-*-darwin-"$ARCH".tar.xz
          tests/macos_client.sh wherry-*-darwin-"$ARCH"/bin/wherry
