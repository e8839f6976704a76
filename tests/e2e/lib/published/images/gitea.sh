# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published go-gitea/gitea@06cd3e03a)
inside useradd -Uu 1000 -d /data/git -s /bin/bash git
inside useradd -r sshd
root_install s6 gettext-base openssh-client libwrap0
root_unpack git openssh-server
conda_program gitea=1.25.5 /app/gitea/gitea
ln -s ../sbin/gosu "$root/usr/bin/su-exec"
mkdir -p "$root/run/sshd"
cp -r "$files"/docker/root/* "$root/"
settings_of "$files/Dockerfile"
