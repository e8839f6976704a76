# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The real ufw, opened for ssh, for sites, and as docs/start/install.md says.

ufw_install() { host_root "$1"; }
ufw_apply() { in_root "$1" ufw allow 22,80,443,7400/tcp && in_root "$1" ufw --force enable; }
ufw_observe() { misses 9 "$lan$1" 5432; }
