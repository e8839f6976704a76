# SPDX-License-Identifier: Apache-2.0
# The parts of 'make check-long' in rotation: each run takes the next one, so all have had their turn in about four days.
name: Long tests

on:
  schedule:
    - cron: "17 */3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    runs-on: ubuntu-24.04
    timeout-minutes: 170
    container: # as in ci.yml
      image: debian:12
      options: --privileged --init --cgroupns=host --volume /tmp --volume /var/tmp --volume /var/lib
    steps:
      - name: Install git, make and Python
        run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates git make python3
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests build earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install the build tools
        run: deploy/compile/toolchain.sh /usr/local
      - name: Run the next part
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          make deps-test
          make check-long TURN="$GITHUB_RUN_NUMBER"
