#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry check-host: what a member needs, before there is one, each with what to do.
. "$(dirname "$0")/../lib.sh"
LAB_PROFILES= # each case adds what it is about

begin check-host 0
host_net 1
in_host 1 ip -batch - <<END
route add 10.0.0.0/8 via $PREFIX.254
route add 169.254.0.0/16 dev eth0
route add default dev eth0 table 51820
END
look() { in_host 1 "$WHERRY" check-host --data "$LAB_DATA/1" "$@"; }
result() { look --json 2>/dev/null | jq -r --arg w "$1" '.[] | select(.what == $w) | .result' | sort -u; }
is() { [ "$1" = "$2" ] || { echo "got '$1', wanted '$2'"; return 1; }; }
test_case "this machine can be one" look
look --json >"$LAB_RUN/checks"
for what in kernel overlayfs "control groups" network "OCI runtime" container build backups HAProxy encryption disk address claims ports firewall; do
    test_case "$what" is "$(jq -r --arg w "$what" '.[] | select(.what == $w) | .result' "$LAB_RUN/checks" | sort -u)" ok
done
test_case "restic and WireGuard have one line each" \
    jq -e '[.[] | select(.what + .text | test("restic|WireGuard")) | .what] == ["encryption", "backups"]' "$LAB_RUN/checks"
nothing() { [ "$(in_host 1 ip -o link | wc -l)" = 2 ] && lacks . in_host 1 nft list tables && lacks . ls -A "$LAB_DATA"; }
test_case "nothing was changed" nothing
test_case "no cgroup is left" lacks . find /sys/fs/cgroup -maxdepth 2 -name "$(host_cgroup .wherry-check)"

# broken COMMANDS: check-host after these, in a mount namespace. They may change $data and $wherry, and set $before.
broken() {
    in_host 1 unshare -m bash -ec 'wherry=$0 data=$1 before=
        replace() { for name in "${@:2}"; do ! path=$(command -v "$name") || mount --bind "$1" "$path"; done; }
        script() { printf "#!/bin/sh\n%s\n" "$1" | install /dev/stdin /mnt/script; }
        without() { cp "$wherry"* /mnt; rm "/mnt/$1"; wherry=/mnt/wherry; }
        mount -t tmpfs none /mnt
        eval "$2"
        exec $before "$wherry" check-host --data "$data"' "$WHERRY" "$LAB_DATA/1" "$1"
}
# It waits for a while, so it runs beside the next cases, with a directory of its own.
mkdir "$LAB_DATA/hang"
broken 'data=${data%/*}/hang; script "[ \$1 = --version ] || exec sleep 1000"; replace /mnt/script buildah' >"$LAB_RUN/hang" 2>&1 </dev/null &
hanging=$!
while IFS='|' read -r what commands cause; do
    test_case "it fails with $what" says "^failed .*$cause" broken "$commands" </dev/null
done <<'MACHINES'
no OCI runtime|replace /dev/null crun runc|neither crun nor runc is installed
an OCI runtime that cannot work|script 'echo needs a newer kernel; exit 1'; replace /mnt/script crun runc|needs a newer kernel
a read-only disk|mount -o remount,ro /mnt; data=/mnt/data|Read-only file system
a full disk|mount -o remount,size=300k /mnt; data=/mnt/data|space
its data on overlayfs|cd /mnt; mkdir l u w m; mount -t overlay -o lowerdir=l,upperdir=u,workdir=w none m; data=/mnt/m|put the data directory on ext4
read-only cgroups|for m in $(findmnt -nlo TARGET -t cgroup,cgroup2); do mount -o remount,bind,ro "$m"; done|create cgroup .*Read-only
an unmounted memory cgroup|mount -t tmpfs none /sys/fs/cgroup; cd /sys/fs/cgroup; mkdir cpu memory pids; touch {cpu,pids}/cgroup.procs|the memory controller is missing
read-only sysctls|mount --bind -o ro /proc/sys /proc/sys|/proc/sys/net.*Read-only.*must be writable
a link to nowhere for its data|ln -s gone /mnt/data; data=/mnt/data|is not a directory, nor a link to one
a user's images in its data directory|mkdir -p /mnt/images/holiday; data=/mnt|files that are already there \(images\)
no right to set up networks|before='setpriv --bounding-set -net_admin'|set up the loopback device
no right to change users|before='setpriv --bounding-set -setuid,-setgid'|container
no shim|without wherry-shim|wherry-shim
no image helper|without wherry-image|wherry-image
MACHINES
while IFS='|' read -r what commands cause; do
    test_case "it warns of $what" grep -E "^warning +$cause" <(broken "$commands" </dev/null)
done <<'MACHINES'
a restic that is a script|script 'echo restic 0.16.0'; replace /mnt/script restic|backups .*not a script
an HAProxy that refuses its configuration|script 'echo "[ALERT] : no Lua"; exit 1'; replace /mnt/script haproxy|HAProxy .*no Lua
MACHINES
WHERRY_WIREGUARD=userspace broken 'mount -t tmpfs none /dev/net' >"$LAB_RUN/no-tun" </dev/null
test_case "a missing TUN device is named with its fix" grep -E '^warning +TUN device .*builds and wireguard-go need it: .*pass the device in' "$LAB_RUN/no-tun"
test_case "no other line blames a program for it" is "$(grep -cE '/dev/net/tun|slirp4netns|wireguard-go' "$LAB_RUN/no-tun")" 1

configured() {
    in_host 1 unshare -m sh -ec 'mount -t tmpfs none /etc/default
        echo "WHERRY_NODE_OPTIONS=--data /etc/default/wherry" >/etc/default/wherry
        exec "$0" check-host' "$WHERRY"
}
test_case "it checks the directory in the daemon's options" says "disk +/etc/default/wherry is not a directory" configured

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

wait $hanging
test_case "an optional program that hangs does not fail the machine" [ $? = 0 ]
test_case "it is a warning" grep -E '^warning +build .*did not finish' "$LAB_RUN/hang"
test_case "the programs after it are tried" grep -E '^ok +HAProxy' "$LAB_RUN/hang"
test_case "it leaves no files" rmdir "$LAB_DATA/hang"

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
host_net 3
in_host 3 ip -batch - <<END
address add 10.200.1.1/24 dev lo
route add 10.201.0.0/16 dev eth0 table 9
route add 240.86.3.0/24 dev eth0 table 9
route add 169.254.1.1 dev eth0
route add 192.0.2.0/24 dev eth0 proto 87
rule add priority 3 lookup 9
rule add priority 100 fwmark 0x400000/0x400000 lookup 9
rule add priority 101 lookup $((0x57480002))
link add wherry1 type bridge
link add wvpn type bridge
link add overlay type vxlan id 5 dstport 4789
END
in_host 3 unshare -m sh -c 'mount -t tmpfs none /run && mkdir -p /run/systemd/resolve &&
    echo nameserver 10.202.0.53 >/run/systemd/resolve/resolv.conf && exec "$@"' - "$WHERRY" check-host --data "$LAB_DATA/3" >"$LAB_RUN/crowded" 2>&1
while IFS='|' read -r what pattern; do test_case "it names $what" prints "$pattern" cat "$LAB_RUN/crowded"; done <<'END'
an address in the pool|warning +addresses of containers .*address 10.200.1.1
a route in the pool|warning +addresses of containers .*route 10.201.0.0/16
a name server behind systemd-resolved|addresses of containers .*name server 10.202.0.53
a route among the nodes' addresses|warning +claims +route 240.86.3.0/24
a route to the gateway's address|warning +claims +route 169.254.1.1
a route with our protocol|warning +claims .*protocol 87
a rule that ours cannot precede|warning +claims +routing rule 3 comes before
a rule for our marks|warning +claims +routing rule 100 also matches
a rule for our tables|warning +claims .*routing table 1464336386
a device with our name|failed +claims +device wherry1
a device with our prefix|warning +claims .*device wvpn
a VXLAN device on our port|warning +claims +VXLAN device overlay
END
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
test_case "a member can be one" prints "ok +claims" in_host 2 "$WHERRY" check-host --data "$LAB_DATA/2"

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
