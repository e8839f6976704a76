#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An owner breaks a node's network. Either Wherry repairs it, or "status" names the hop and the cause.
# CI runs the first rows, and LONG=10 all. ROWS=PATTERN picks some.
# shellcheck disable=SC2317
LAB_PROFILES="systemd docker tailscale" LAB_ENCRYPT=${LAB_ENCRYPT:-on}
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/sleep/lib.sh
. "$top/tests/e2e/lib/sleep/lib.sh"
begin probes 2
load busybox 1 2 || exit 1
LAB_PROFILES='' host_net 9 # the clients: a neighbor, one from afar, and one in the tailnet
in_host 1 ip link set to-tailscale0 netns "$LAB-9"
in_host 1 ip route replace default via "$PREFIX.9"
in_host 1 ip address add fd00:9::1/64 dev eth0 nodad
in_host 1 ip route add default via fd00:9::9
in_host 9 ip -batch - <<END
address add 198.51.100.9/32 dev lo
address add 100.80.0.9/24 dev to-tailscale0
address add fd00:9::9/64 dev eth0 nodad
link set to-tailscale0 up
END

file=$(compose shop <<END
x-web: &web
  image: demo/busybox:1
  init: true
  command: sh -c 'head -c 50000 /dev/zero >/tmp/index.html; exec httpd -f -vv -p 80 -h /tmp'
services:
  web: {<<: *web, $(on 2), ports: ["8080:80"], x-wherry: {ingress: {host: shop.test, port: 80, allow-http: true}}}
  client: {image: demo/busybox:1, init: true, command: sleep 10000, $(on 1)}
  frozen: {<<: *web, $(on 2), ports: ["8081:80"], x-wherry: {ingress: "frozen.test:80", sleep: {after: 2s}}}
  stopped: {<<: *web, $(on 2), ports: ["8082:80"], x-wherry: {ingress: "stopped.test:80", sleep: {after: 2s, mode: stop}}}
networks:
  default: {enable_ipv6: true}
END
)

# The requests of clients, all through n1.
get() { in_host 9 curl -fsS -m 2 -o /dev/null --noproxy '*' "$@"; }
port() { get "http://$PREFIX.1:8080/"; }
afar() { get --interface 198.51.100.9 "http://$PREFIX.1:8080/"; }
ipv6() { get "http://[fd00:9::1]:8080/"; }
tailnet() { get "http://100.80.0.1:8080/"; }
site() { get --cacert "$LAB_RUN/ca.crt" --connect-to "::$PREFIX.1:" https://shop.test/; }
by_name() { w 1 exec shop.client timeout 2 wget -qO /dev/null http://web/; }

is_well() { has_but_lacks 'All is well' 'probe' w 2 status; }
counter() { nsenter -t "$(pids_in 2 "t$(task_of shop.web .id)" | head -1)" -n nstat -asz "$1" | awk 'NR == 2 {print $2}'; }
has_been_probed() { is_well && [ "$(counter TcpExtEmbryonicRsts)" -ge "$1" ]; } # has_been_probed TIMES
naps() { stat -c %y "$LAB_RUN"/2/containers/*/asleep "$LAB_DATA"/2/containers/*/asleep 2>/dev/null; }

soon is_well
test_case "a cluster without tasks has no rule for probes" lacks wherry_probe in_host 1 nft list tables
test_case "the stack is deployed" w 1 deploy -f "$file"
wait_for 30 "the CA of private sites" w 1 ingress ca && w 1 ingress ca >"$LAB_RUN/ca.crt"
in_host 9 nft 'add table ip seen; add chain ip seen in { type filter hook prerouting priority -400; }; add rule ip seen in ip daddr 192.0.2.87 counter'
sleeps shop.frozen && sleeps shop.stopped && asleep_since=$(naps)
test_case "probes reach the task" soon has_been_probed $(($(counter TcpExtEmbryonicRsts) + 20))
test_case "its program has had no connection" equal "$(counter TcpPassiveOpens)" 0
test_case "sleeping tasks sleep on" equal "$(naps | wc -l) $(naps)" "2 $asleep_since"
test_case "no reply has left the node" prints 'packets 0 ' in_host 9 nft list table ip seen
test_case "the ingress has logged nothing" lacks '[0-9]:[0-9]' w 1 ingress log

change() { in_host "$1" sh -ec "$2"; } # change HOST COMMANDS
rows=0
is_chosen() { if [ -n "${ROWS:-}" ]; then [[ $1 =~ $ROWS ]]; else [ $((++rows)) -le 3 ] || [ "${LONG:-1}" -gt 1 ]; fi; }

is_reported() { # is_reported REQUEST PATTERN
    soon not "$1" && not "$1" && soon unwell "$2" 2 && not "$1"
}

breaks() { # breaks WHAT REQUEST HOST DO UNDO PATTERN
    is_chosen "$1" || return 0
    soon "$2" && change "$3" "$4" || exit 1
    test_case "status reports $1" is_reported "$2" "$6"
    w 2 status | sed -n '2,/^Notes\|^$/s/^  /     /p'
    change "$3" "$5" || exit 1
    test_case "all is well after $1" soon is_well
}

by_rule() { breaks "$1" "$2" "$3" "iptables -w $4" "iptables -w ${4/-I /-D }" "$5"; } # by_rule WHAT REQUEST HOST RULE PATTERN

is_harmless() { # is_harmless WHAT REQUEST HOST DO UNDO [NOTE]
    is_chosen "$1" || return 0
    change "$3" "$4" || exit 1
    test_case "requests work despite $1" soon "$2"
    test_case "status is calm despite $1" soon prints "${6:-All is well}" w 2 status
    change "$3" "$5" || exit 1
    soon is_well
}

by_rule "a rule that closes a site" site 1 "-I INPUT -p tcp --dport 443 -j DROP" \
    "n1.*no clients can connect to port 443 on eth0: .*rule '-A INPUT -p tcp -m tcp --dport 443 -j DROP'"
breaks "a VPN's routing rule that we cannot precede" port 2 \
    "ip route add default dev tailscale0 table 7; ip rule add priority 2 from 10.192.0.0/10 to $PREFIX.0/24 lookup 7" \
    "ip rule del priority 2; ip route flush table 7" "n2.*other nodes cannot connect to shop.*routing rule 2 "
is_harmless "a list of allowed clients" afar 1 "iptables -I DOCKER-USER -i eth0 ! -s 198.51.100.9 -j DROP" "iptables -D DOCKER-USER 1" \
    "only some clients can connect to ports .*8080"

by_rule "a rule that closes a published port on one link" port 1 "-I DOCKER-USER -i eth0 -p tcp -m conntrack --ctorigdstport 8080 -j REJECT" \
    "no clients can connect to port 8080 on eth0, only on other links: .*-A DOCKER-USER"
by_rule "a rule on the task's node" site 2 "-I FORWARD -i wherry0 -p tcp --dport 80 -j REJECT --reject-with tcp-reset" \
    "n2.*other nodes cannot connect to shop.*-A FORWARD -i wherry0"
by_rule "a rule for outgoing connections" site 1 "-I OUTPUT -d 10.192.0.0/10 -p tcp -j REJECT" \
    "n1.*the ingress cannot connect to shop.* on n2.*-A OUTPUT"
by_rule "a rule against UDP" by_name 1 "-I INPUT -s 10.192.0.0/10 -p udp -j DROP" "shop.client.1 cannot look up names.*-A INPUT"
by_rule "a forgotten port forwarding" site 1 "-t nat -I PREROUTING -p tcp --dport 443 -j DNAT --to 172.17.0.2" \
    "port 443.*-t nat -A PREROUTING .* diverts"
by_rule "a port without connection tracking" port 1 "-t raw -I PREROUTING -p tcp --dport 8080 -j NOTRACK" "port 8080 on eth0.*-t raw"
by_rule "a rule against large packets" port 2 "-I FORWARD -p tcp -m length --length 1000:65535 -j DROP" \
    "small ones arrive.*-m length"
by_rule "a late mark for masquerading" tailnet 1 "-t mangle -I POSTROUTING -o wherry0 -m conntrack --ctorigdst 100.80.0.1 -j MARK --set-mark 0x40000" \
    "on tailscale0.*the mark 0x40000"
breaks "an nftables rule between containers" by_name 1 \
    "nft 'add table inet own; add chain inet own pass { type filter hook forward priority -5; }; add rule inet own pass ip saddr 10.192.0.0/10 tcp dport 80 drop'
    nft add rule inet own pass meta nfproto ipv6 tcp dport 80 drop" \
    "nft delete table inet own" "shop.client.1 cannot connect to shop.*'ip saddr 10.192.0.0/10 tcp dport 80 drop' of chain pass in table inet own"
breaks "a routing rule that prohibits the pool" site 1 "ip rule add priority 100 to 10.192.0.0/10 prohibit" "ip rule del priority 100" \
    "n1.*routing rule 100 "
breaks "a lost default route" afar 1 "ip route del default" "ip route add default via $PREFIX.9" "n1.*lost its default route"
breaks "a dead gateway" afar 1 "ip route replace default via $PREFIX.77" "ip route replace default via $PREFIX.9" "n1.*the gateway $PREFIX.77 does not answer"
breaks "an exit node" afar 1 "ip tuntap add tun0 mode tun; ip link set tun0 up; ip route add 0.0.0.0/1 dev tun0; ip route add 128.0.0.0/1 dev tun0" \
    "ip link del tun0" "n1.*clients on the internet cannot connect.*routed to tun0"
by_rule "a rule that admits only the first packet" port 1 "-I DOCKER-USER -i eth0 -m conntrack ! --ctstate NEW -j DROP" "n1.*-A DOCKER-USER -i eth0"
breaks "a link that does not forward" port 1 "sysctl -qw net.ipv4.conf.eth0.forwarding=0" "sysctl -qw net.ipv4.conf.eth0.forwarding=1" \
    "net.ipv4.conf.eth0.forwarding is 0"
breaks "a routing rule that sends containers into a VPN" port 1 \
    "ip tuntap add tun0 mode tun; ip link set tun0 up; ip route add default dev tun0 table 7; ip rule add priority 100 from 10.192.0.0/10 lookup 7" \
    "ip rule del priority 100; ip link del tun0" "n1.*routing rule 100 and table 7 send the probe to tun0"
# A veth passes segments of any size while the kernel keeps them joined.
breaks "a switch with a small MTU" site 1 "ip link set eth0 gso_max_segs 1; ip -n $LAB-lan link set p1 mtu 1200" \
    "ip -n $LAB-lan link set p1 mtu 1500" "on the same link with packets of"
by_rule "a closed tunnel" port 2 "-I INPUT -p udp -m multiport --dports 4789,7400 -j DROP" "n1, n2"
breaks "a rule for IPv6" ipv6 1 "ip6tables -I FORWARD -i eth0 -p tcp -j REJECT" "ip6tables -D FORWARD 1" \
    "8080.* on eth0 over IPv6: the ip6tables rule '-A FORWARD -i eth0"
breaks "a legacy rule" site 1 "iptables-legacy -I INPUT -p tcp --dport 443 -j DROP" "iptables-legacy -D INPUT 1" "port 443.*iptables-legacy"

is_harmless "forwarding being turned off" port 1 "sysctl -qw net.ipv4.ip_forward=0" "sysctl -qw net.ipv4.ip_forward=1"
is_harmless "a strict rp_filter" port 2 "sysctl -qw net.ipv4.conf.all.rp_filter=1" "sysctl -qw net.ipv4.conf.all.rp_filter=2"
is_harmless "a smaller MTU" port 1 "ip link set eth0 mtu 1400" "ip link set eth0 mtu 1500"
is_harmless "a route against bogus addresses" afar 1 "ip route add blackhole 192.0.2.0/24" "ip route del blackhole 192.0.2.0/24"
long_syn="PREROUTING -t raw -p tcp --syn -m length --length 129:65535 -j DROP"
is_harmless "a rule against SYN floods" port 1 "iptables -I $long_syn" "iptables -D $long_syn"
is_harmless "a banned client" port 1 "iptables -I DOCKER-USER -s 198.51.100.9 -j DROP" "iptables -D DOCKER-USER 1"

# HAProxy serves another certificate than the cluster has stored.
serve_expired_certificate() {
    local pem=$LAB_RUN/old.pem name
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop.test -keyout "$pem" -out "$pem.csr" &&
        openssl x509 -req -in "$pem.csr" -key "$pem" -days -1 -out "$pem.crt" || return 1
    name=$(echo "show ssl crt-list certs.list" | tell_haproxy | awk '/ shop.test/ {print $1}')
    printf 'set ssl cert %s <<\n%s\n\n' "$name" "$(cat "$pem.crt" "$pem")" | tell_haproxy && echo "commit ssl cert $name" | tell_haproxy
}
tell_haproxy() { socat -t 5 - "UNIX:$(find "$LAB_RUN/1" -type s -name control)"; }
if is_chosen "an expired certificate"; then
    test_case "HAProxy gets an expired certificate" prints Success serve_expired_certificate
    test_case "status reports it" is_reported site "n1.*browsers reject https://shop.test: its certificate has expired"
    test_case "its advice works" eval 'w 1 ingress renew shop.test && soon site && soon is_well'
fi

w 1 rm shop >/dev/null
test_case "the rules for probes go with the last task" soon lacks wherry_probe in_host 1 nft list tables
finish
