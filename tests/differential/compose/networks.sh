# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
# Who finds and reaches whom, by which name, and what is published.

cat >compose.yaml <<'YAML'
x-server: &server
  image: demo/busybox:1
  stop_signal: SIGKILL
  command: [sh, -c, 'echo $$NAME >/tmp/name; nslookup -type=a $$NAME >/tmp/own; exec httpd -f -p $${LISTEN:-80} -h /tmp']
services:
  web:
    <<: *server
    environment: {NAME: web}
    hostname: frontend
    sysctls: {net.ipv4.icmp_echo_ignore_broadcasts: 0}
    links: ["db:database"]
    external_links: ["my-db:outside"]
    networks: {default: {aliases: [www, www.example.test], priority: 10}, back: {}}
    ports: ["8080:80", "127.0.0.1:8081:80", "8090-8091:80-81", "8053:53/udp", {target: 80, published: 8082, mode: host},
      {target: 54, published: 8054, protocol: udp}, "82"]
  db:
    <<: *server
    environment: {NAME: db}
    container_name: my-db
    mac_address: "02:00:00:00:00:01"
    networks: {back: {ipv4_address: 172.29.5.10, ipv6_address: "fd00:29::10"}}
  worker:
    <<: *server
    environment: {NAME: worker}
    scale: 2
  sidecar:
    <<: *server
    environment: {NAME: sidecar, LISTEN: 81}
    network_mode: service:web
  mail:
    <<: *server
    environment: {NAME: mail}
    hostname: Post.example.test
  alone:
    <<: *server
    network_mode: none
networks:
  default:
    ipam: {config: [{subnet: 172.30.0.0/24, gateway: 172.30.0.254}]}
  back:
    name: backend
    driver: bridge
    internal: true
    attachable: true
    enable_ipv6: true
    labels: {example.tier: back}
    ipam:
      driver: default
      config: [{subnet: 172.29.0.0/16, ip_range: 172.29.5.0/24}, {subnet: "fd00:29::/64"}]
YAML
up
eventually inside web 'for host in db worker localhost:81; do timeout 5 wget -qO- $host/name || exit; done'
eventually inside worker 'timeout 5 wget -qO- web/name'

probe web <<'SH'
a service: fetch db
a container_name: fetch my-db
a link: fetch database
an external link: fetch outside
a name with its network: fetch db.backend
a name in capitals: fetch DB
a fixed address: fetch 172.29.5.10; fetch '[fd00:29::10]' >/dev/null; can ping6 -c 1 -W 5 fd00:29::10
the address behind a name: addresses db | sed '/^172.29.5.10$/!s/.*/another/'
the name behind an address: nslookup 172.29.5.10 | sed -n 's/.*name = //p'
addresses of two replicas: addresses worker | wc -l
its address is in ip_range: own_addresses | grep -c '^172\.29\.5\.'
interfaces: ls /sys/class/net | grep ^eth
different MAC addresses: sort -u /sys/class/net/eth*/address | wc -l
a host name with dots: fetch post.example.test
its IPv4 lines in /etc/hosts: grep -c '^172.*frontend' /etc/hosts
a sidecar on loopback: fetch localhost:81
an unknown name: can nslookup nobody
SH
probe worker <<'SH'
an alias: fetch www; fetch www.example.test
a host name: fetch frontend
a sidecar by its host: fetch web:81
a sidecar by its own name: addresses sidecar | wc -l
another network by name: addresses db | wc -l
another network by address: can ping -c 1 -W 1 172.29.5.10
a link of another service: addresses database | wc -l
ping by name: can ping -c 1 -W 5 web
the gateway: can ping -c 1 -W 5 172.30.0.254
routes: ip route | sed 's/ src .*//'
the kernel's routing table: tail -n +2 /proc/net/route | xargs
routing rules: ip rule | wc -l
its prefix: ip -o -4 address show eth0 | sed 's/.*[0-9]\(.[0-9][0-9] brd.* global\).*/\1/'
interface flags: ip -o link show eth0 | sed 's/.*<//; s/>.*//'
a broadcast: can ping -c 1 -W 2 172.30.0.255
SH
# A closed connection is listed only at the end that closed it first.
inside web '(sleep 1000 | nc 172.29.5.10 80) </dev/null >/dev/null 2>&1 &'
eventually inside db 'netstat -tn | grep -q ESTABLISHED'
probe mail <<'SH'
its names in /etc/hosts: grep ^172 /etc/hosts | cut -f 2
SH
probe db <<'SH'
an alias of another network: addresses www | wc -l
addresses: own_addresses
its IPv6 prefix: ip -o -6 address show eth0 | grep -o 'fd00[^ ]*'
default routes: ip route | grep ^default | wc -l
a client comes from the address of its name: netstat -tn | grep -q ":80 .*$(addresses web):" && echo yes
MAC address: cat /sys/class/net/eth0/address
its own name at its start: sed -n '/^Name:/,$s/^Address: //p' /tmp/own
its own container_name: addresses my-db
SH
probe sidecar <<'SH'
host name: hostname
names of its host: fetch db; fetch database
SH
probe alone <<'SH'
interfaces: ls /sys/class/net | grep -E '^(eth|lo)'; can ping -c 1 127.0.0.1
SH
observe_status "db reaches no host outside" not inside db "ping -c 1 -W 1 ${HOST_IP%.*}.254"
observe_status "web reaches a host outside" inside web "ping -c 1 -W 5 ${HOST_IP%.*}.254"
other=$(docker exec "$(containers worker | tail -1)" hostname)
observe_output "a replica by its host name" inside worker "timeout 5 wget -qO- $other/name"

eventually curl -sf -m 2 "$HOST_IP:8080/name"
eventually curl -sf -m 2 "$HOST_IP:8091/name"
for port in 8080 8081 8082 8090 8091; do observe_output "port $port" curl -s -m 5 "$HOST_IP:$port/name"; done
for port in 8080 8081; do observe_output "port $port on loopback" on_host curl -s -m 5 "127.0.0.1:$port/name"; done
observe_output "its own published port" inside web "timeout 5 wget -qO- $HOST_IP:8080/name"

observe_inspect web <<'JQ'
published ports: [.NetworkSettings.Ports | to_entries[] | .key as $key | .value[]? | select(.HostIp != "::") | "\(.HostIp):\(.HostPort | sub("^[3-6]....$"; "FREE")):\($key)"] | sort
exposed ports: .Config.ExposedPorts | keys
networks: .NetworkSettings.Networks | keys
gateway: .NetworkSettings.Networks.app_default.Gateway
aliases: .NetworkSettings.Networks.app_default.Aliases | map(select(startswith("w"))) | unique
JQ
observe_inspect db <<'JQ'
Name: .Name | sub("[.][0-9a-z]{25}$"; ".ID")
addresses: .NetworkSettings.Networks.backend | [.IPAddress, .IPPrefixLen, .GlobalIPv6Address, .IPAMConfig.IPv4Address]
JQ
observe_inspect sidecar <<<'network mode: .HostConfig.NetworkMode'
observe_inspect alone <<<'network mode: .HostConfig.NetworkMode'
observe_output "inspect by container_name" docker inspect -f '{{index .Config.Labels "com.docker.compose.service"}}' my-db
observe "the network" "$(api /networks/backend | jq -c '[.Internal, .Attachable, .EnableIPv6, .Labels["example.tier"],
    (.IPAM.Config | map([.Subnet, .IPRange // empty]) | sort), (.Containers | length)]')"
observe "the network's project" "$(api /networks/backend | jq -c '.Labels["com.docker.compose.project"]')"
observe "container numbers" "$(for id in $(containers worker); do api "/containers/$id/json"; done |
    jq -sc 'map(.Config.Labels["com.docker.compose.container-number"]) | sort')"

# Another project joins the network by its name.
mkdir ../other && cd ../other || exit
cat >compose.yaml <<'YAML'
services:
  guest: {image: "demo/notes:1", networks: [shared, old]}
networks:
  shared: {external: true, name: app_default}
  old: {external: {name: backend}}
YAML
up
probe guest <<<'a service of another project: fetch web; fetch www; fetch db'
down
cd "$WORK" && down
observe "networks after down" "$(api /networks | jq -c 'map(.Name | select(test("app|back")))')"

differs service-address "web addresses of two replicas" 1 deploy
differs task-names "db inspect Name" /app_db.1.ID deploy
differs task-names "web the name behind an address" db.1.app deploy
differs project-labels "the network's project" null deploy
differs task-names "sidecar host name" sidecar-1 deploy
differs routed "worker interface flags" BROADCAST,MULTICAST,NOARP,UP,LOWER_UP,M-DOWN
differs routed "worker a broadcast" no
differs internal-route "db default routes" 1
differs hosts-file "web its IPv4 lines in /etc/hosts" 1
differs mac-address "web different MAC addresses" 1
