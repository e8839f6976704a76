# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published seaweedfs/seaweedfs@cc8364a03 docker)
inside useradd -Uu 1000 seaweed
conda_program seaweedfs=4.18 /usr/bin/weed
ln -s ../sbin/gosu "$root/usr/bin/su-exec"
install -d -o 1000 -g 1000 "$root"/data{,/filerldb2}
install -Dm 644 -t "$root/etc/seaweedfs" "$files/filer.toml"
install "$files/entrypoint.sh" "$root/"
settings_of "$files/Dockerfile.go_build"
