# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# RabbitMQ, which resolves its host name and finds its data by that name. The engine picks its published ports.

# This client asks for no confirmation, so its last message may not be in a file yet.
backs_up_live=no

prepare() {
    cp "$(published Dokploy/templates@285e667c blueprints/rabbitmq/docker-compose.yml)" . &&
        printf 'RABBITMQ_%s\n' DEFAULT_USER=admin DEFAULT_PASS=secret DISK_FREE_LIMIT=50000000 >.env
}

docker_amqp_port() { docker_compose port rabbitmq 5672 | sed 's/.*://'; }
wherry_amqp_port() { client ls | grep -oP '\d+(?=(:|->)5672)'; }
amqp() { from_laptop rabbitmq timeout 60 "amqp-$1" -u "amqp://admin:secret@$address:$("${engine}_amqp_port")" "${@:2}"; }
write() { amqp declare-queue -d -q "queue$1" && amqp publish -p -r "queue$1" -b "text $1"; }

# The message stays in its queue, because the command that gets it fails.
has() { shows "text $1" amqp consume -q "queue$1" -c 1 -- sh -c 'cat; exit 1'; }
