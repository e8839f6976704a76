# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# After "tailscale": the nodes use their tailnet addresses, as 'wherry machine add' chooses when ssh went that way.

tailnet_address() { echo "100.80.0.$1"; }
