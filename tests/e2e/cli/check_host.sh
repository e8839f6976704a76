#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry check-host: what a member needs, before there is one, each with what to do.
. "$(dirname "$0")/../lib.sh"

begin check-host 0
host_net 1
look() { in_host 1 "$WHERRY" check-host --data "$LAB_DATA/1" "$@"; }
result() { look --json 2>/dev/null | jq -r --arg w "$1" '.[] | select(.what == $w) | .result' | sort -u; }
is() { [ "$1" = "$2" ] || { echo "got '$1', wanted '$2'"; return 1; }; }
test_case "this machine can be one" look
for what in kernel overlayfs "control groups" network "OCI runtime" disk address ports firewall; do
    test_case "$what" is "$(result "$what")" ok
done
nothing() { [ "$(in_host 1 ip -o link | wc -l)" = 2 ] && lacks . in_host 1 nft list tables && [ ! -e "$LAB_DATA/1/containers" ]; }
test_case "nothing was changed" nothing

like_a_pi() { # like_a_pi FILE...: without the memory controller, and with these in /boot
    in_host 1 unshare -m bash -ec 'mount -t tmpfs none /sys/fs/cgroup
        echo cpu pids >/sys/fs/cgroup/cgroup.controllers
        mount -t tmpfs none /boot
        cd /boot
        mkdir firmware
        touch "${@:2}"
        exec "$0" check-host --data "$1"' "$WHERRY" "$LAB_DATA/1" "$@"
}
test_case "the advice names a Raspberry Pi's file" says "to /boot/cmdline.txt and" like_a_pi cmdline.txt
test_case "the newer one where both are" says "to /boot/firmware/cmdline.txt and" like_a_pi cmdline.txt firmware/cmdline.txt

with_haproxy() { # with_haproxy FIRST-LINE: the warnings about software, with an HAProxy that prints this
    in_host 1 unshare -m bash -ec 'mount -t tmpfs none /usr/local/sbin
        printf "#!/bin/sh\necho %s\n" "$2" | install /dev/stdin /usr/local/sbin/haproxy
        "$0" check-host --data "$1" --json' "$WHERRY" "$LAB_DATA/1" "$1" | jq -r '.[] | select(.what == "software") | .text'
}
test_case "an old HAProxy is named with both versions" is "$(with_haproxy 'HAProxy version 2.4.24-0ubuntu0.22.04.1')" \
    "sites require HAProxy 2.6 or newer, but 2.4.24 is installed"
test_case "versions are compared as numbers" is "$(with_haproxy 'HAProxy version 2.10.0')" ""

in_host 1 python3 -c "
import os, socket, time
s = socket.socket(); s.bind(('0.0.0.0', 7400)); s.listen(1)
u = socket.socket(type=socket.SOCK_DGRAM); u.bind(('0.0.0.0', 4789))
open('$LAB_RUN/server', 'w').write(str(os.getpid()))
time.sleep(120)" >/dev/null 2>&1 &
wait_for 10 "the server" test -s "$LAB_RUN/server"
test_case "a port that is taken" says "failed  *ports  *7400/tcp .traffic between nodes. is in use by python3" look
test_case "that of the tunnel, too" says "ports  *4789/udp.* is in use by python3" look
test_case "is a reason" says "this machine cannot be a node: 2 required checks failed" look
kill "$(cat "$LAB_RUN/server")"
in_host 1 ip addr add 10.200.1.1/24 dev lo
test_case "an address where containers are to be" is "$(result "addresses of containers")" warning
in_host 1 ip addr del 10.200.1.1/24 dev lo
offers() { WHERRY_WIREGUARD=$1 look | grep -E "ok +encryption .*$2"; }
test_case "wireguard-go is found" offers userspace "use wireguard-go"
test_case "a machine without WireGuard is told what to install" offers none "not available: install"
in_host 1 ip route add 240.88.7.0/24 dev eth0
test_case "a route into the tunnels' range is a warning" says "warning +encryption .*240.88.0.0/16" eval 'look; false'
in_host 1 ip route del 240.88.7.0/24
in_host 1 nft 'add table inet strict; add chain inet strict pass { type filter hook forward priority 10; policy drop; }'
test_case "a firewall that drops" is "$(result firewall)" warning
in_host 1 nft delete table inet strict
in_host 1 ip addr flush dev eth0
test_case "no address" is "$(result address)" failed

host_up 2
cluster_form 2
test_case "a member can be one" in_host 2 "$WHERRY" check-host --data "$LAB_DATA/2"

# The tunnel's link is there, and cannot come up.
wait_for 20 "the tunnel" in_host 2 ip link show wherry0
daemon_stop 2
in_host 2 ip link set wherry0 down
in_host 2 python3 -c "
import os, socket, time
u = socket.socket(type=socket.SOCK_DGRAM); u.bind(('0.0.0.0', 4789))
open('$LAB_RUN/holder', 'w').write(str(os.getpid()))
time.sleep(300)" >/dev/null 2>&1 &
wait_for 10 "the holder" test -s "$LAB_RUN/holder"
daemon_start 2
test_case "status names who holds the tunnel's port" wait_for 20 "the warning" unwell "4789/udp is in use by python3" 2
kill "$(cat "$LAB_RUN/holder")"
finish
