# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The real wg-quick with a default route, as in wg-quick(8). Its server is the host "outside", and host N is 10.8.0.N.

wg_quick_install() { host_root "$1"; }

wg_quick_key() { printf 'A%041dA=\n' "${1}0000"; }

wg_quick_up() { # wg_quick_up HOST NUMBER PEERS
    in_root "$1" tee /etc/wireguard/wg0.conf >/dev/null <<<"[Interface]
        Address = 10.8.0.$2/24
        ListenPort = 51820
        MTU = 1420
        PrivateKey = $(wg_quick_key "$2")
        $3" && in_root "$1" wg-quick up wg0 >>"$LAB_RUN/programs-$1.log" 2>&1
}

wg_quick_apply() {
    [ -e "$LAB_RUN/outside.root" ] || { host_root outside && wg_quick_up outside 200 ""; } || return 1
    in_root outside wg set wg0 peer "$(wg_quick_key "$1" | wg pubkey)" allowed-ips "10.8.0.$1/32" &&
        wg_quick_up "$1" "$1" "[Peer]
            PublicKey = $(wg_quick_key 200 | wg pubkey)
            Endpoint = $outside:51820
            AllowedIPs = 0.0.0.0/0
            PersistentKeepalive = 25"
}

wg_quick_client() { echo "outside 10.8.0.$1 10.8.0.200"; }

wg_quick_observe() {
    reaches outside "10.8.0.$1" 22
    misses outside "$lan$1" 22
}
