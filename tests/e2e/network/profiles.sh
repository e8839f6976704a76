#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# On hosts with each profile, every path of Wherry works, and the hosts reach, serve and block what they did without it.
# PROFILES="ROW..." picks rows, and ORDERS=before leaves out the runs in which Wherry comes first.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/host_root.sh
. "$top/tests/e2e/lib/host_root.sh"
# shellcheck source=tests/e2e/lib/network/surroundings.sh
. "$top/tests/e2e/lib/network/surroundings.sh"
LAB_PROFILES=

# The row, the profiles that its hosts always have, and those that they get once before Wherry starts and once after.
table='
typical          | vpn_admin                 | systemd docker tailscale
tailnet          | systemd tailscale tailnet | docker
exit_node        | systemd tailscale         | exit_node
subnet_routes    | systemd tailscale         | subnet_routes
wg_quick         | systemd                   | wg_quick
netbird          | systemd                   | netbird
dockerd          | systemd                   | dockerd
libvirt          | systemd                   | libvirt
ufw              | systemd                   | ufw
firewalld        | systemd                   | firewalld
fail2ban         | systemd                   | fail2ban
resolved         | systemd                   | resolved
hetzner          | systemd hetzner           | docker
oracle           | systemd                   | oracle
aws              | systemd                   | aws
google           | google                    | tailscale
ipv6_only        | ipv6_only                 | systemd
small_mtu        | systemd                   | small_mtu
strict_rp_filter | tailscale                 | strict_rp_filter
sd_card          | systemd                   | sd_card'
if [ -n "${LONG:-}" ]; then
    : "${PROFILES:=$(cut -d' ' -f1 <<<"$table")}"
elif [ -z "${PROFILES:-}" ]; then
    PROFILES="typical tailnet oracle" ORDERS=before
fi
published=8080

on_both() { profiles_call "$1" 1 "${@:2}" && profiles_call "$1" 2 "${@:2}"; } # on_both FUNCTION PROFILE...

add_profiles() {
    { profiles_apply 1 "$@" && profiles_apply 2 "$@" && on_both surround "$@"; } >>"$LAB_RUN/profiles.log" 2>&1
}

# --- what the machines do --------------------------------------------------------------------------

observe() {
    local n
    for n in 1 2; do
        reaches 9 "$lan$n" 22
        reaches "$n" "${lan}9" 22
        reaches "$n" "$outside" 22
        reaches "$n" "192.168.7$n.2" 22
        tries 9 "$lan$n" 5432
        tries outside "$lan$n" 22
        tries 9 "192.168.7$n.2" 22 # whether it forwards between its links
        profiles_call observe "$n" "${profiles[@]}"
    done | sort
}

record() { observe | tee "$LAB_RUN/observed"; }
is_unchanged() { observe | diff <(echo "$observed") -; }

configuration() {
    in_host 1 sh -c 'ip rule; ip -6 rule; ip -4 route show table all; iptables-save | grep ^-A' | sort
}

# --- what Wherry does ------------------------------------------------------------------------------

node_address() { profiles_call address "$1" "${profiles[@]}" | grep . || echo "$lan$1"; }
bracketed() { if [[ $1 == *:* ]]; then echo "[$1]"; else echo "$1"; fi; }

start_cluster() { # start_cluster ENCRYPTION
    local file six=false
    [[ $lan != *:* ]] || six=true
    file=$(compose app <<YAML
services:
  web:
    image: demo/busybox:1
    command: [sh, -c, "httpd -h /etc && exec /caller serve 7"]
    hostname: web
    stop_signal: SIGKILL
    volumes: ["$caller:/caller:ro"]
    ports: ["$published:7", "$published:7/udp"]
    deploy: {placement: {constraints: [node.hostname == n2]}}
    x-wherry: {ingress: "app.test:80"}
  client:
    image: demo/busybox:1
    command: [sleep, "100000"]
    stop_signal: SIGKILL
    volumes: ["$caller:/caller:ro"]
    deploy: {placement: {constraints: [node.hostname == n1]}}
networks: {default: {enable_ipv6: $six}}
YAML
    )
    touch "$LAB_RUN"/{1,2}.readdressed
    daemon_start 1 --address "$(node_address 1)" && daemon_start 2 --address "$(node_address 2)" &&
        w 1 init --encrypt "$1" && w 2 join "$(bracketed "$(node_address 1)")" --token "$(w 1 token -q)" &&
        soon members_up 1 2 && load busybox 1 2 && w 1 deploy -f "$file"
}

clients() { # clients N: as NAME_client prints them
    echo "9 $lan$1 ${lan}9"
    echo "$1 127.0.0.1"
    [[ $observed != *"host outside calls $lan$1 port 22, and is seen as $outside"* ]] || echo "outside $lan$1 $outside"
    profiles_call client "$1" "${profiles[@]}"
}

try_path() { # try_path WHAT PATTERN COMMAND...: prints a line if it fails
    local out
    { out=$(prints "^$2\$" "${@:3}") || echo "$1: $out"; } </dev/null &
}

broken_paths() {
    local n host target source protocol task=(w 1 exec app.client /caller)
    for n in 1 2; do
        clients "$n" | while read -r host target source; do
            for protocol in tcp udp; do
                try_path "$protocol from $host through n$n" "${source:-.+}" in_host "$host" "$caller" "$protocol" "$target" "$published"
            done
            try_path "the site from $host through n$n" web \
                in_host "$host" curl -fksS -m 3 --noproxy '*' --connect-to "::$(bracketed "$target"):" https://app.test/hostname
        done
    done
    try_path "5 MB between tasks" '.+' "${task[@]}" tcp web 7 320
    try_path "udp between tasks" '.+' "${task[@]}" udp tasks.web 7
    # It takes the same way as the machine's own programs, and so does not bypass a VPN.
    try_path "from a task to the outside" "$(in_host 1 "$caller" tcp "$outside" 22)" "${task[@]}" tcp "${outside_name:-$outside}" 22
}

encryption_is() { # nodes without IPv4 always encrypt
    w 1 network status --json | jq -e --arg mode "$1" --arg lan "$lan" \
        'length == 2 and all(.up and (.encrypted // false) == ($mode == "on" or ($lan | contains(":"))))'
}

is_well() { # but for a disk that is slow, or a VPN that has just taken the default route
    prints "All is well" w 1 status || w 1 status --json | jq -e --arg profiles "${profiles[*]}" '.[0].findings | all(.level == "note" or
        (.reason == "disk_slow" and ($profiles | test("sd_card"))) or
        ((tostring | test("clients on the internet.* routed to")) and ($profiles | test("exit_node|wg_quick|netbird"))))'
}

check_cluster() { # check_cluster ENCRYPTION
    w 1 network encrypt "$1" --detach >/dev/null
    test_case "encryption is $1" soon encryption_is "$1"
    test_case "with encryption $1, every path works" soon outputs "" broken_paths
    test_case "status says that all is well" soon is_well
    test_case "the machines do what they did without Wherry" soon is_unchanged
}

uninstall() {
    local n
    w 1 rm app || return 1
    for n in 1 2; do
        daemon_stop "$n" && run_on "$n" "$WHERRY" uninstall --data "$LAB_DATA/$n" --run "$LAB_RUN/$n" --yes || return 1
    done
}

# --- the runs --------------------------------------------------------------------------------------

run_before() {
    local configured
    add_profiles "${added[@]}" || return 1
    test_case "the machines do what their profiles say" soon lacks WRONG record
    observed=$(<"$LAB_RUN/observed") configured=$(configuration)
    test_case "a cluster runs a stack" start_cluster off
    check_cluster off
    check_cluster on
    test_case "Wherry is uninstalled" uninstall
    test_case "routes and rules are as before" diff <(echo "$configured") <(configuration)
}

run_after() {
    test_case "a cluster runs a stack" start_cluster on
    add_profiles "${added[@]}" || return 1
    check_cluster on
    check_cluster off
    test_case "Wherry is uninstalled" uninstall
}

run_row() { # run_row ROW ORDER
    local always added profiles outside_name='' WHERRY_DAEMON=${WHERRY_DAEMON:-}
    begin profiles 0
    name="profiles: $1 $2 Wherry"
    { read -r && read -ra always && read -ra added; } < <(grep "^$1 " <<<"$table" | tr '|' '\n') || return 1
    profiles=("${always[@]}" "${added[@]}")
    build_caller && surroundings_up 1 2 && on_both install "${profiles[@]}" && add_profiles "${always[@]}" && "run_$2" || return 1
    test_case "the machines still do what they did" soon is_unchanged
}

setup_failed() { tail -n 5 "$LAB_RUN"/{programs-1,profiles}.log; false; }

for row in $PROFILES; do
    for order in ${ORDERS:-before after}; do
        run_row "$row" "$order" || test_case "the hosts are set up" setup_failed
    done
done
finish
