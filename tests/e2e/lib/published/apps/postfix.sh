# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Postfix as a relay to a mail server on the laptop. It opens /dev/stdout for its log, and mounts the machine's /etc/localtime.
keeps_data=no

prepare() {
    cp "$(published juanluisbaptiste/docker-postfix@b18e69b docker-compose.yml)" . && "$recipes/image.sh" postfix || return 1
    printf '%s\n' "SMTP_SERVER=$PREFIX.9" SERVER_HOSTNAME=mail.site.test >.env
    echo 'services: {postfix: {ports: ["25:25"]}}' >docker-compose.override.yml
    on_the_side postfix smtp-sink -u root -D received "$PREFIX.9:587" 10
}

write() {
    printf 'Subject: text %s\r\n\r\nHello\r\n' "$1" |
        in_host 9 curl -sS -m 60 --noproxy '*' "smtp://$address" --mail-from a@site.test --mail-rcpt "user$1@outside.test" -T -
}

has() { grep "text $1" "$project/received" && prints "to=<user$1@.*status=sent" "${engine}_logs"; }
