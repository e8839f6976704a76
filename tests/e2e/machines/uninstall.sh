#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a daemon made on a machine goes with it: links, routes, rules, mounts, control groups, files.
. "$(dirname "$0")/../lib.sh"
begin uninstall 0
host_net 1
host_net 2

# All that a daemon changes of a machine's network, and must bring back.
network_of() {
    in_host "$1" sh -c 'ip -d link; ip addr; ip route show table all; ip rule; ip neigh show nud permanent; nft list ruleset' |
        grep -vE 'fe80::|^ff00::/8|valid_lft' | sed -E 's/(promiscuity|allmulti|minmtu|maxmtu|packets|bytes|_timer) +[0-9.]+//g'
}
link_up() { ip -n "$LAB-$1" link show eth0 | grep -q 'state UP'; } # the kernel notes that a little later
for n in 1 2; do wait_for 10 "the link" link_up $n; done
for n in 1 2; do network_of $n >"$LAB_RUN/before.$n"; done
same_network() { network_of "$1" | diff "$LAB_RUN/before.$1" -; }
no_folders() { [ ! -e "$LAB_DATA/$1" ] && [ ! -e "$LAB_RUN/$1" ]; }
no_mounts() { ! grep -q " $LAB_DATA/$1/\| $LAB_RUN/$1/" /proc/self/mountinfo; }
no_groups() { [ -z "$(host_cgroup_dirs "$1")" ]; }
group=
uninstall() { # uninstall N [OPTION...]
    local n=$1
    shift
    in_host "$n" "$WHERRY" uninstall --data "$LAB_DATA/$n" --run "$LAB_RUN/$n" --yes "$@"
}

for n in 1 2; do daemon_start $n; done
cluster_form 1 2 || { echo "FAIL uninstall: no cluster"; exit 1; }
load busybox 1 2
load web 1 2
file=$(compose app <<'YAML'
name: app
services:
  web:
    image: demo/web:1
    ports: ["8080:80"]
    secrets: [token]
    volumes: ["data:/data", {type: tmpfs, target: /t}]
    deploy: {placement: {constraints: [node.hostname == n1]}}
  other:
    image: demo/busybox:1
    command: [sleep, "100000"]
    deploy: {mode: global}
volumes: {data: {driver_opts: {type: tmpfs, device: tmpfs}}}
secrets: {token: {environment: TOKEN}}
YAML
)
TOKEN=x test_case "a stack with all that leaves traces" w 1 deploy -f "$file"
test_case "and a container of no stack" w 2 container run -d --name alone demo/busybox:1 sleep 100000
w 2 volume create kept >/dev/null
test_case "a running daemon is not taken away" says "a daemon is running on" uninstall 1
mkdir "$LAB_DATA/other"
test_case "a folder of somebody else's" says "not a Wherry data directory" in_host 1 "$WHERRY" uninstall --data "$LAB_DATA/other" --run "$LAB_RUN/other" --yes
test_case "nobody is there to be asked" says "yes" in_host 1 "$WHERRY" uninstall --data "$LAB_DATA/1" --run "$LAB_RUN/1"

# A daemon that was killed, with its containers running.
test_case "more than nothing is there" not same_network 1
daemon_kill 1
groups=$(host_cgroup_dirs 1 | wc -l)
test_case "its containers have groups" [ "$groups" -gt 3 ]
dirs=$(host_cgroup_dirs 1 | sort -r)
configured() { # configured OPTIONS ARGUMENT...: wherry, on a machine whose daemon has these options
    in_host 1 unshare -m --propagation slave sh -ec 'for dir in /etc/default /var/lib/wherry; do [ ! -e $dir ] || mount -t tmpfs none $dir; done
        printf "%s\n" "NO_PROXY = a b" "WHERRY_NODE_OPTIONS=\"$1\"" >/etc/default/wherry
        shift
        exec "$0" "$@"' "$WHERRY" "$@"
}
test_case "recover finds the daemon's directory in its options" grep n1 <(configured "--data $LAB_DATA/1" recover --show)
test_case "a path in quotes is not guessed at" says 'specify its directory with --data' configured "--data '$LAB_DATA/1 b'" uninstall --yes
test_case "--data goes before the options" says "other is not a Wherry" configured "--data $LAB_DATA/1" uninstall --yes --data "$LAB_DATA/other"
test_case "uninstall finds the directories in the options" configured "--name n1 --data=$LAB_DATA/1 --run $LAB_RUN/1" uninstall --yes
test_case "the network is as it was" same_network 1
test_case "no folders" no_folders 1
test_case "no mounts" no_mounts 1
gone() { local d; for d in $dirs; do [ ! -e "$d" ] || { echo "$d is there"; return 1; }; done; }
test_case "no control groups" gone

# One that ended well; its volumes are to stay.
echo precious >"$LAB_DATA/2/volumes/kept/file" 2>/dev/null || echo precious >"$(w 2 volume inspect kept | jq -r '.[0].path')/file"
dirs=$(host_cgroup_dirs 2 | sort -r)
mkdir -p "$LAB_DATA/2/backups" && echo state >"$LAB_DATA/2/backups/state.backup"
mkdir "$LAB_DATA/2/photos" && mount -t tmpfs photos "$LAB_DATA/2/photos" && echo mine | tee "$LAB_DATA/2/"{photos/1,notes.tmp.1.2} >/dev/null
echo mine >"$LAB_RUN/2/notes"
daemon_stop 2
test_case "uninstall but for volumes" uninstall 2 --keep-volumes
test_case "the network is as it was there too" same_network 2
test_case "volumes are there" bash -c "grep -rq precious $LAB_DATA/2/volumes"
test_case "backups too" grep -q state "$LAB_DATA/2/backups/state.backup"
test_case "so is what Wherry did not create" [ "$(cat "$LAB_DATA/2/"{photos/1,notes.tmp.1.2} | xargs)" = "mine mine" ]
test_case "also in the runtime directory" [ "$(ls -A "$LAB_RUN/2")" = notes ]
test_case "and nothing else" [ "$(ls -A "$LAB_DATA/2" | xargs)" = "backups lock notes.tmp.1.2 photos volumes" ]
umount "$LAB_DATA/2/photos"
test_case "no control groups there either" gone
test_case "a second time says so" says "not a Wherry data directory" uninstall 2
test_case "a daemon starts on what was kept" daemon_start 2
daemon_stop 2

# A directory in which the user had Wherry's names first.
mine=$LAB_DATA/mine
mkdir -p "$mine/"{identity,images,volumes} && mount -t tmpfs volumes "$mine/volumes" && echo mine | tee "$mine/"{images,volumes}/1 >/dev/null
test_case "a daemon refuses a directory with the user's images, but not for a disk with volumes" \
    says 'files that are already there \(images\)' in_host 1 timeout 20 "$WHERRY" node --data "$mine" --run "$LAB_RUN/mine"
test_case "uninstall refuses it too" says 'files that are already there' in_host 1 "$WHERRY" uninstall --data "$mine" --run "$LAB_RUN/mine" --yes
test_case "the user's images are still there" grep -q mine "$mine/images/1"
umount "$mine/volumes"

# A data disk of its own, and a link to one.
disk=$LAB_DATA/disk
mkdir "$disk" "$LAB_DATA/linked" && mount -t tmpfs disk "$disk" && ln -s linked "$LAB_DATA/link"
mkdir "$disk/"{identity,lost+found} "$LAB_DATA/linked/identity"
mkdir -p "$LAB_DATA/project/"{build,src}
test_case "a directory of the user's is not taken for the runtime directory" \
    says 'not a Wherry runtime directory' in_host 1 "$WHERRY" uninstall --data "$disk" --run "$LAB_DATA/project" --yes
test_case "uninstall from a mount point" in_host 1 "$WHERRY" uninstall --data "$disk" --run "$LAB_RUN/disk" --yes
test_case "leaves the disk as it was" [ "$(ls -A "$disk")" = lost+found ]
umount "$disk"
test_case "uninstall through a link" in_host 1 "$WHERRY" uninstall --data "$LAB_DATA/link" --run "$LAB_RUN/link" --yes
test_case "leaves it leading to an empty directory" rmdir "$LAB_DATA/link/../linked"
finish
