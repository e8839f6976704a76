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
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests build earlier releases
          persist-credentials: false
      - name: Run all tests
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
