# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published stilliard/docker-pure-ftpd@2300e6f)
inside useradd -U ftpuser
root_unpack pure-ftpd pure-ftpd-common libsodium23
install "$files/run.sh" "$root/"
settings_of "$files/Dockerfile"
