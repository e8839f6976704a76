# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published docker-library/rabbitmq@9193c1d 4.0/ubuntu)
inside useradd -mrUu 999 -d /var/lib/rabbitmq rabbitmq
root_install amqp-tools erlang-{base,eldap,inets,mnesia,os-mon,runtime-tools,ssl,syntax-tools,tools,xmerl}
root_unpack rabbitmq-server
ln -sr "$root"/usr/lib/rabbitmq/lib/rabbitmq_server-* "$root/opt/rabbitmq"
install -d -o 999 "$root"/{var/{lib,log}/rabbitmq,etc/rabbitmq{,/conf.d}}
cp "$files/10-defaults.conf" "$root/etc/rabbitmq/conf.d/"
install "$files/docker-entrypoint.sh" "$root/usr/local/bin/"
settings_of "$files/Dockerfile"
