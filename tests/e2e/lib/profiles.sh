# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# Profiles give the lab's hosts what real machines have before Wherry comes: VPNs, firewalls, a provider's routes.
# Every host gets those in LAB_PROFILES, also when it boots again. With LAB_PROFILES= it is an empty namespace.
# A new profile needs a row in network/profiles.sh, which tries every path to and from a task on such hosts.
#
# profiles/NAME.sh names its source, and defines some of these functions. Each gets the number of a host.
#
#   NAME_apply      adds the routes, rules and settings, or starts the real program
#   NAME_install    does what must precede the daemon, even if the profile is applied later
#   NAME_surround   builds what is around the host, such as the other end of its VPN
#   NAME_observe    prints what the host reaches, serves and blocks because of this profile
#   NAME_address    prints the address that its node must use
#   NAME_client     prints "HOST TARGET [SOURCE]": a client, the address that it calls, and the one that a task must see
#
# Only network/profiles.sh calls the last five, so a profile with NAME_install is not for LAB_PROFILES.

[[ $(realpath -- "$0") != */tests/bench/* ]] || LAB_PROFILES=${LAB_PROFILES-} # benchmarks measure Wherry and its peers alone
LAB_PROFILES=${LAB_PROFILES-systemd docker tailscale}
profiles_dir=$top/tests/e2e/lib/profiles

# shellcheck disable=SC2086
host_prepare() { profiles_apply "$1" $LAB_PROFILES; }

profiles_call() { # profiles_call FUNCTION N PROFILE...: for those that have it
    local profile
    for profile in "${@:3}"; do
        # shellcheck disable=SC1090
        . "$profiles_dir/$profile.sh" || return 1
        ! declare -F "${profile}_$1" >/dev/null || "${profile}_$1" "$2" || return 1
    done
}

profiles_apply() { # profiles_apply N PROFILE...
    local queued_ip='' queued_iptables='' queued_sysctl=()
    profiles_call apply "$@" &&
        { [ -z "$queued_ip" ] || in_host "$1" ip -batch - <<<"$queued_ip"; } &&
        { [ ${#queued_sysctl[@]} = 0 ] || in_host "$1" sysctl -qw "${queued_sysctl[@]}"; } &&
        { [ -z "$queued_iptables" ] || in_host "$1" iptables-restore -w --noflush <<<"$queued_iptables"; } && return
    echo "host $1 did not get the profiles ${*:2}" | tee -a "$timeouts" >&2 # fails the script, also from a subshell
    return 1
}

# NAME_apply queues its changes, so that all profiles of a host together start each program once.
queue_ip() { queued_ip+=$1$'\n'; } # queue_ip LINES
queue_sysctl() { queued_sysctl+=("$@"); } # queue_sysctl KEY=VALUE...

queue_iptables() { # queue_iptables TABLE LINES
    local line
    queued_iptables+="*$1"$'\n'
    while read -r line; do queued_iptables+=$line$'\n'; done <<<"$2"
    queued_iptables+=$'COMMIT\n'
}

# queue_link DEVICE ADDRESS MTU: a link without ARP, as a VPN has. It leads nowhere until hub_attach takes its other end.
queue_link() {
    local mac=02:00:00:00:00:01
    queue_ip "link add $1 address $mac mtu $3 arp off type veth peer name to-$1 address $mac mtu $3 arp off
        address add $2 dev $1
        link set $1 up"
}
