#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A tenant that dials forbidden addresses reaches nothing and harms no neighbour: names, restarts,
# admins' rules and side doors, in a sealed lab of two nodes.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/egress.sh
. "$top/tests/e2e/lib/egress.sh"
sealed_lab egress-long 2
in_host 1 ip addr add 198.51.100.1/24 dev eth0
on1="deploy: {placement: {constraints: [node.hostname == n1]}}"
on2="deploy: {placement: {constraints: [node.hostname == n2]}}"

prints() { # prints PATTERN COMMAND...
    local out
    out=$("${@:2}" 2>&1)
    echo "$out"
    grep -qE -- "$1" <<<"$out"
}

deploy free >/dev/null <<END
networks: {default: {enable_ipv6: true}}
services:
  web: {$serving, $on1, ports: ['8080:80']}
END
test_case "a neighbour without rules reaches the LAN" reaches free.web $lan 5432
test_case "and the lab's link-local address" reaches free.web $link_local 80
test_case "and private IPv6 addresses" soon reaches free.web $lan6 80
test_case "and published ports" soon reaches free.web "$PREFIX.1" 8080

shop() { # shop RULE-OF-WEB
    deploy shop <<END
networks: {default: {enable_ipv6: true}}
services:
  web: {$idle, $on1, cap_add: [NET_ADMIN], extra_hosts: ['pinned.example.test:$public3'], x-wherry: {egress: $1}}
  side: {$idle, network_mode: 'service:web'}
  net: {$idle, $on1, x-wherry: {egress: internet}}
  db: {$serving, $on2, ports: ['8081:80'], x-wherry: {egress: []}}
END
}
names="api.example.test:443, www.example.test, '*.wild.test', pinned.example.test, own.corp.test:80"
shop "[$names, '$lan2:8000-8010', '$resolver:53/udp', '[fd12::/16]:443']" >/dev/null
first_tasks=$(tasks 1 shop | jq -c 'map([.id, .run]) | sort')

# --- entries ------------------------------------------------------------------------------------------
test_case "an address is closed until its name is looked up" blocked shop.web $public2 443
test_case "a name is followed through its alias" reaches shop.web www.example.test 80
test_case "a wildcard matches at any depth" reaches shop.web a.b.wild.test 80
test_case "but not the domain itself" unresolved shop.web wild.test
test_case "no name opens a link-local address" blocked shop.web trap.wild.test 80
test_case "extra_hosts opens nothing" blocked shop.web pinned.example.test 80
test_case "a port in a range is reached" reaches shop.web $lan2 8005
test_case "one outside it is not" blocked shop.web $lan2 5432
test_case "a UDP port is reached" w 1 exec shop.web nslookup -type=a other.test $resolver
test_case "but not TCP there" blocked shop.web $resolver 53
test_case "ping is refused" says "1 packets transmitted, 0 (packets )?received" w 1 exec shop.web ping -c 1 -W 20 $lan2
test_case "an IPv6 subnet is reached" reaches shop.web $lan6 443
test_case "at its port only" blocked shop.web $lan6 80
test_case "a name is reached" reaches shop.web api.example.test 443
test_case "at its IPv6 address too" reaches shop.web $public6 443
w 1 dns add own.corp.test A $lan >/dev/null
test_case "an admin's DNS record opens its address" reaches shop.web own.corp.test 80
test_case "a service in another's network is under that one's rule" blocked shop.side $public3 443
test_case "nft can list the table" prints resolved in_host 1 nft list table inet wherry_egress

test_case "internet is reached" reaches shop.net other.test 443
test_case "also over IPv6" reaches shop.net $public6 443
for address in $lan $link_local $on_link 198.51.100.1 "$PREFIX.254" $lan6 2001:db8:1::fe; do
    test_case "internet is not $address" blocked shop.net "$address" 80
done
test_case "nor a LAN address by name" blocked shop.net db.corp.test 5432
test_case "nor a neighbour's published port" blocked shop.net "$PREFIX.1" 8080
test_case "nor another node" blocked shop.net "$PREFIX.2" 7401
test_case "an empty list allows nothing" blocked shop.db $public 443
test_case "but the service answers its stack on another node" soon reaches shop.web db 80
for n in 1 2; do
    test_case "and its published port on n$n" soon prints hello in_host 254 busybox nc -w 20 "$PREFIX.$n" 8081 </dev/null
done
test_case "why gathers from other nodes" why_says shop.db "shop.db +n2 +blocked +1 packet to $public:443"
test_case "and knows names" why_says shop.net "$lan:5432 \(db.corp.test\)"
blocked shop.db $public 443 >/dev/null
test_case "and counts" why_says shop.db "2 packets to $public:443"

deploy site >/dev/null <<END
services:
  web:
    image: demo/busybox:1
    pull_policy: never
    command: [sh, -c, 'echo hello >/tmp/index.html && exec httpd -f -h /tmp']
    stop_grace_period: 0s
    x-wherry: {egress: none, sleep: 1s, ingress: 'http://site.test:80'}
END
visit() { in_host 254 curl -fsS -m 60 --noproxy '*' -H 'Host: site.test' "http://$PREFIX.1/"; }
test_case "the ingress reaches a service that may reach nothing" soon prints hello visit
test_case "which falls asleep" soon prints sleeping w 1 ps site
test_case "and is woken" prints hello visit
test_case "under its rule" blocked site.web $public 443

deploy intranet >/dev/null <<END
services:
  web:
    image: demo/busybox:1
    pull_policy: never
    command: [sh, -c, 'echo hello >/tmp/index.html && exec httpd -f -h /tmp']
    stop_grace_period: 0s
    x-wherry: {ingress: {host: intranet.test, port: 80, allow-http: true, allow: [10.0.0.0/8, 198.51.100.0/24, $PREFIX.0/24, 'fc00::/7']}}
END
request() { w 1 exec "$1" wget -O- --header "Host: $2" "http://$3/" 2>&1; } # request SERVICE HOST ADDRESS
test_case "internet includes a site at a public address" soon prints hello request shop.net site.test 198.51.100.1
test_case "also over IPv6" soon prints hello request shop.net site.test '[2001:db8:1::1]'
test_case "but not at a private one" blocked shop.net "$PREFIX.1" 80
test_case "nor a published port there" blocked shop.net 198.51.100.1 8080
test_case "a site for the LAN admits a container without rules" soon prints hello request free.web intranet.test 198.51.100.1
test_case "but not one under internet" prints 403 allowing 1 request shop.net intranet.test 198.51.100.1
test_case "a list of names does not include the sites" blocked shop.web 198.51.100.1 80
w 1 rm intranet >/dev/null
w 1 rm site >/dev/null
test_case "the ports close with the last site" soon eval "in_host 1 nft list set inet wherry_egress sites | lacks elements cat"

# --- time and restarts ----------------------------------------------------------------------------------
write_hosts 10.0.6.7
kill -HUP "$dns_pid"
test_case "a new answer opens the new address" soon eval "w 1 exec shop.web nslookup -type=a api.example.test. | grep $lan2"
test_case "which is reached" reaches shop.web $lan2 443
test_case "the old one stays open for programs that keep it" reaches shop.web $public 443
write_hosts $public
kill -HUP "$dns_pid"

netns=$(find "$LAB_RUN/1" -path '*netns*' -name "t$(tasks 1 shop.web | jq '.[0].id')")
in_web() { nsenter -t "$server_pid" -m nsenter --net="$netns" "$@"; }
direct() { in_web busybox nc -w 20 "$@" </dev/null 2>&1; }
daemon_kill 1
test_case "without a daemon the rule holds" prints refused direct $public3 443
test_case "and known addresses stay open" prints hello direct $public 443
in_host 1 nft flush ruleset
start_node 1
test_case "a new daemon restores a flushed table" soon has_table 1
test_case "with the addresses of names" soon prints hello direct $public 443
test_case "and nothing else" prints refused direct $public3 443
in_host 1 nft delete table inet wherry_egress
test_case "a running one does so too" soon has_table 1
caught_up 1 2

# A table with an owner can be changed by no other process.
mkfifo "$LAB_RUN/nft"
in_host 1 nft -i <"$LAB_RUN/nft" >/dev/null &
exec 8>"$LAB_RUN/nft"
echo 'delete table inet wherry_egress; add table inet wherry_egress { flags owner; }' >&8
test_case "a node that cannot install the filter says so" soon unwell 'under egress rules are disconnected' 1
test_case "and those containers reach nothing" prints unreachable direct $public3 443
test_case "while a neighbour without rules runs on" reaches free.web $lan 5432
exec 8>&-
test_case "they are connected again when it can" soon prints hello direct $public 443

# A connection that writes a line several times a second, until it breaks.
talk() { w 1 exec shop.web sh -c "while sleep 0.1; do echo $1; done | nc $1 443; echo ended" >"$LAB_RUN/talk.$1" 2>&1 & }
talk api.example.test
talk www.example.test
soon grep -qx api.example.test "$LAB_RUN/talk.api.example.test"
soon grep -qx www.example.test "$LAB_RUN/talk.www.example.test"
shop "[www.example.test, db.corp.test]" >/dev/null
test_case "a tighter rule ends a connection that it forbids" soon grep -q ended "$LAB_RUN/talk.api.example.test"
test_case "and no other" exits 1 grep -q ended "$LAB_RUN/talk.www.example.test"
test_case "and replaces no task" test "$(tasks 1 shop | jq -c 'map([.id, .run]) | sort')" = "$first_tasks"

# --- less usual names -----------------------------------------------------------------------------------
in_host 254 ip route add local 203.0.113.128/25 dev lo
{
    seq -f '203.0.113.%g many.test' 130 229
    printf '%s\n' "203.0.113.250 late.test" "$lan nas.corp.test"
} >>"$LAB_RUN/hosts"
kill -HUP "$dns_pid"
shop "[nas.corp.test, late.test:80, many.test, n2.node:8080]" >/dev/null
echo "search wild.test corp.test" >>"$LAB_RUN/resolv.conf"
test_case "a short name is found in the node's search domain" soon reaches shop.web nas 5432
test_case "without a lookup in another domain" exits 1 grep -F ' nas.wild.test ' "$LAB_RUN/queries"
test_case "another short name does not leave the node" eval "unresolved shop.web secret && exits 1 grep -F ' secret.' $LAB_RUN/queries"
echo "nameserver $resolver" >"$LAB_RUN/resolv.conf"
test_case "a node's name opens its address" soon reaches shop.web n2 8080
test_case "but no other node's" blocked shop.web n1.node 8080
test_case "all of a name's 100 addresses are open" in_web python3 -c "
import socket
with socket.create_connection(('169.254.1.1', 53)) as dns:
    query = bytes.fromhex('0007 0100 0001 0000 0000 0000') + b'\4many\4test\0\0\1\0\1'
    dns.sendall(len(query).to_bytes(2, 'big') + query)
    dns.recv(1)
for host in range(130, 230):
    with socket.create_connection((f'203.0.113.{host}', 80)) as s:
        assert s.recv(5) == b'hello'"
blocked shop.web 203.0.113.250 80 >/dev/null
reaches shop.web late.test 80 >/dev/null
test_case "why does not ask for an entry that is there" why_says shop.web 'late.test:80 is allowed now'

# --- a noisy tenant -------------------------------------------------------------------------------------
before=$(wc -l <"$LAB_RUN/reached")
in_web python3 -c "
import socket
for port in range(1, 20001):
    with socket.socket() as s:
        assert s.connect_ex(('$lan2', port)) != 0"
test_case "20,000 forbidden connections reach nothing" test $? = 0 -a "$(wc -l <"$LAB_RUN/reached")" = "$before"
test_case "and few are recorded" test "$(in_host 1 nft list set inet wherry_egress blocked | grep -o "$lan2" | wc -l)" -le 200
test_case "a neighbour's block is still recorded" eval "blocked shop.net $lan2 80 && why_says shop.net $lan2:80"
test_case "and a neighbour without rules is not affected" reaches free.web $lan2 5432

# --- admins and deployers ---------------------------------------------------------------------------------
token=$(w 1 token create -q --role deployer --stack blog --stack free ann)
ann() { in_host 1 env WHERRY_TOKEN="$token" "$WHERRY" -H "$PREFIX.1" "$@" </dev/null; }
blog() { ann "$1" -f "$(compose blog <<<"$2")" blog; } # blog COMMAND YAML
wide="services: {web: {$idle, $on1, dns: [$lan], x-wherry: {egress: [internet, 10.0.5.0/24, db.corp.test]}}}"
blog deploy "services: {web: {$idle, $on1}}" >/dev/null
test_case "a deployer's stack starts without a rule" reaches blog.web $lan 5432
test_case "a deployer cannot set one" says 'requires the admin role' ann egress set blog any
test_case "the role's rule names the stacks that it reaches" prints 'applies to: blog$' w 1 egress set --role deployer internet
test_case "and holds for what runs already" soon blocked blog.web $lan 5432
test_case "but not for an admin's stack" reaches free.web $lan 5432
test_case "which the deployer cannot enter instead" says 'would bypass the deployer role' ann exec free.web true
test_case "plan says that an entry goes beyond it" prints "'10.0.5.0/24' goes beyond" blog plan "$wide"
test_case "and so does deploy" prints "role deployer limits connections to: internet" blog deploy "$wide"
test_case "the entry opens nothing" blocked blog.web $lan 5432
test_case "nor does a name on the LAN" blocked blog.web db.corp.test 5432
test_case "the deployer's name server is not used" reaches blog.web other.test 443
test_case "the deployer sees its own rules only" \
    test "$(ann egress ls --json | jq -c 'map(.role + .stack + .service)')" = '["deployer","blog.web"]'
test_case "and what was blocked" prints 'by the egress rule for role deployer' ann why
test_case "but not of other stacks" lacks 'shop\.' allowing 1 ann why

blog deploy "services: {first: {image: 'demo/busybox:1', pull_policy: never, command: [nc, -w, '20', $lan, '5432'],
    restart: 'no', deploy: {mode: replicated-job}}}" >/dev/null 2>&1
test_case "a job's first packet is refused" soon prints 'Connection refused' w 1 logs blog.first

mkdir -p "$LAB_RUN/projects/blog"
build() { # build COMMAND...
    printf 'FROM demo/busybox:1\n' >"$LAB_RUN/projects/blog/Dockerfile"
    printf 'RUN %s\n' "$@" >>"$LAB_RUN/projects/blog/Dockerfile"
    ann build -f "$(compose blog <<<"services: {built: {build: ., $on1}}")"
}
is_open() { echo "echo | nc -w 20 $1 $2 | grep hello"; }
is_closed() { echo "echo | nc -w 20 $1 $2 2>&1 | grep -E 'refused|route|bad address'"; }
if command -v buildah >/dev/null && command -v slirp4netns >/dev/null; then
    test_case "a build reaches the internet, but not the LAN" build "$(is_open other.test 80)" "$(is_closed $lan 80)" "$(is_closed db.corp.test 80)"
    w 1 egress set blog www.example.test:443 '*.wild.test' many.test "$lan2:8000-8010" >/dev/null
    test_case "under a list it reaches what is listed" build "$(is_closed $public2 443)" "$(is_open www.example.test 443)" \
        "$(is_closed www.example.test 80)" "$(is_open a.b.wild.test 80)" "$(is_open $lan2 8005)" "$(is_open many.test 80)"
    test_case "and nothing else" build "$(is_closed $public3 443)" "$(is_closed $lan2 80)" "$(is_closed trap.wild.test 80)" \
        "$(is_closed unlisted.test 80)"
    test_case "other lookups do not leave the node" exits 1 grep -F unlisted.test "$LAB_RUN/queries"
    w 1 egress set blog none >/dev/null
    test_case "under none it has no network" says 'has no network' build "$(is_open $public2 80)"
else
    echo "skip $name: builds need buildah and slirp4netns"
fi

w 1 egress set blog internet 10.0.5.0/24 >/dev/null
test_case "a stack's rule takes the place of the role's" soon reaches blog.web $lan 5432
w 1 network create --macvlan --subnet "$PREFIX.0/24" --ip-range "$PREFIX.128/28" wire >/dev/null
test_case "a macvlan network is refused" says 'macvlan network, which bypasses' \
    blog deploy "{networks: {wire: {external: true}}, services: {web: {$idle, networks: [wire]}}}"
test_case "the host's network is refused, even for an admin" says "host's network, which bypasses" \
    w 1 deploy -f "$(compose blog <<<"services: {web: {$idle, network_mode: host}}")" blog

w 1 egress set run none >/dev/null
test_case "wherry run is under the rule for its stack" says 'Connection refused' w 1 run --rm demo/busybox:1 nc -w 20 $public 443
test_case "and with a service, under that one's rule" says 'Connection refused' \
    eval "cd $LAB_RUN/projects/shop && w 1 run net nc -w 20 $lan 5432"
w 1 egress set docker-run none >/dev/null
test_case "a single container is under the rule for docker-run" says 'Connection refused' \
    w 1 container run --rm --network bridge demo/busybox:1 nc -w 20 $public 443
test_case "and cannot take the host's network" says 'bypasses' w 1 container run --rm --network host demo/busybox:1 true
test_case "events record the rules" prints 'egress rule for stack docker-run set to none' w 1 events

w 1 rm shop >/dev/null
w 1 rm blog >/dev/null
test_case "a rule outlives its stack" prints 'stack blog +admin' w 1 egress ls
test_case "the table goes with the last container under a rule" soon not has_table 1
test_case "all is well" soon w 1 status
finish_sealed
