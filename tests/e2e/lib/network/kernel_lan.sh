# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
#
# A new cluster on kernels that have WireGuard. tests/vm/wireguard.sh runs this in a guest.
#
#   n1, n2   one link        n3   the same link, behind a firewall that opens only the ports of 0.9.0
. "$(dirname "$0")/../../lib.sh"
. "$top/tests/e2e/lib/network/homes.sh"
WAIT_FACTOR=10

begin kernel-lan 2
uses() { way_is "$1" "$2" ".up and .encrypted and (.switching | not) and .wireguard == \"$3\""; }
pair_uses() { uses "$1" "$2" "$3" && uses "$2" "$1" "${4:-$3}"; }
page_of() { nsenter -t "$(cat "$LAB_RUN/page$1.pid")" -n curl -sS -m "${3:-20}" "http://$(cat "$LAB_RUN/page$2.address")/"; }
reads() { has_text "$marker" page_of "$@"; }

# capture N COMMAND...: what crosses the link of host N meanwhile, in $LAB_RUN/capture
capture() {
    local pid status file=$LAB_RUN/capture
    : >"$file.err"
    nsenter --net="/run/netns/$LAB-lan" tcpdump -Z root --immediate-mode -U -i "p$1" -w "$file" 2>"$file.err" &
    pid=$!
    wait_for 10 tcpdump grep -q listening "$file.err" && "${@:2}" && sleep 2
    status=$?
    kill "$pid"
    wait "$pid"
    return "$status"
}
captured() { tcpdump -Z root -nr "$LAB_RUN/capture" "$1" | grep .; }
no_plain_text() {
    exits 1 grep -qa "$marker" "$LAB_RUN/capture" &&
        lacks '^[0-9]' tcpdump -Z root -nr "$LAB_RUN/capture" 'udp port 4789 or net 10.192.0.0/10 or net 240.87.0.0/16 or net 240.88.0.0/16'
}
only_wireguard() { capture "$2" reads "$1" "$2" && captured 'udp port 7400' >/dev/null && no_plain_text; }

# WireGuard's packets from and to n3 are lost, as behind a cloud's firewall. The guest's kernel cannot
# filter on a bridge, so the other hosts drop them.
close_port() {
    local n
    for n in 1 2; do
        in_host $n nft "add table ip cloud; add chain ip cloud in { type filter hook prerouting priority -400; };
            add chain ip cloud out { type filter hook postrouting priority 400; };
            add rule ip cloud in ip saddr $PREFIX.3 udp dport 7400 drop; add rule ip cloud out ip daddr $PREFIX.3 udp dport 7400 drop"
    done
}
open_port() { in_host 1 nft delete table ip cloud && in_host 2 nft delete table ip cloud; }
reboot_host() { host_kill "$1" && host_boot "$1"; }
pages_run() { note_pages "$@" && [ "$(cat "$LAB_RUN"/page?.pid | wc -l)" -ge $# ]; }

test_case "a new cluster encrypts without any command" await 30 pair_uses 1 2 kernel
test_case "no wireguard-go runs" not test -e "$LAB_RUN/1/wireguard"
test_case "check-host finds the kernel's WireGuard, and no clash with its own routes" \
    eval 'in_host 1 "$WHERRY" check-host --data "$LAB_DATA/1" --json |
        jq -e "map(select(.what == \"encryption\" or .what == \"ports\")) | all(.result == \"ok\") and any(.text | test(\"kernel has WireGuard\"))"'

close_port
host_up 3
test_case "a node joins with 7400/udp closed" eval 'join_server 3 && await 30 survives_a_loss'
test_case "tasks run on all nodes" eval 'deploy_pages 1 2 3 && await 30 pages_run 1 2 3'
test_case "a capture of the encrypted pair shows no plain text" eval \
    'capture 2 reads 1 2 && captured "udp port 7400" >/dev/null && exits 1 grep -qa "$marker" "$LAB_RUN/capture"'
test_case "the closed node works in plain text, which a capture shows" \
    eval 'await 30 reads 1 3 && capture 3 reads 1 3 && grep -qa "$marker" "$LAB_RUN/capture"'
test_case "status names its pairs and the port" await 30 eval 'has_text "n1, n3 +not encrypted" w 1 status && has_text "open 7400/udp" w 1 status'
test_case "and exits with 0" await 30 all_is_well 1

# This table lets the handshake through, but would drop what comes out of the device.
in_host 3 nft "add table inet own; add chain inet own in { type filter hook input priority 0; policy drop; };
    add rule inet own in ct state established accept; add rule inet own in iifname { lo, wherry0, \"wv*\" } accept;
    add rule inet own in ip saddr { $PREFIX.0/24, 240.86.0.0/16, 10.192.0.0/10 } th dport { 4789, 7400 } accept"
test_case "status names the rule that a hand-written table lacks" await 30 has_text "insert rule inet own in iifname wherry1 accept" w 1 status
open_port
test_case "with a handshake, that pair still stays plain and works" \
    eval 'await 60 way_is 1 3 ".handshake_ms > 0" && sleep 3 && way_is 1 3 ".encrypted | not" && reads 1 3'
in_host 3 nft insert rule inet own in iifname wherry1 accept
test_case "with the rule, it is encrypted" await 60 eval 'pair_uses 1 3 kernel && pair_uses 2 3 kernel'
test_case "now the link carries no plain text" await 20 only_wireguard 1 3

close_port
test_case "a blocked port stops the traffic, and nothing falls back" eval 'capture 3 not page_of 1 3 8 && no_plain_text'
test_case "nor after a reboot of that node" eval \
    'capture 1 eval "reboot_host 3 && await 60 pages_run 3 && await 30 members_up 1 3 && not page_of 3 1 8" && no_plain_text'
open_port
test_case "the traffic returns with the port" await 60 eval 'note_pages 1 3 && only_wireguard 1 3'

WHERRY_WIREGUARD=userspace reboot_host 2
test_case "a node that boots without the module uses wireguard-go" await 60 pair_uses 1 2 kernel userspace
test_case "and its traffic stays encrypted" await 60 eval 'pages_run 1 2 && only_wireguard 1 2'
reboot_host 2
test_case "it returns to the kernel's with the module" await 60 eval 'pair_uses 1 2 kernel && pages_run 1 2 && reads 1 2'

has_device() { ip -n "$LAB-$1" link show wherry1 || ip -n "$LAB-$1" route | grep '240\.8[78]'; }
test_case "a node that leaves removes its device" eval 'has_device 3 && w 3 leave --yes && await 30 not has_device 3'
daemon_stop 2
test_case "so does uninstall" eval \
    'has_device 2 && in_host 2 "$WHERRY" uninstall --data "$LAB_DATA/2" --run "$LAB_RUN/2" --yes && not has_device 2'
finish
