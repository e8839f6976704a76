#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# machine add, apply, export and rm, upgrade and bundles, from a laptop through real ssh. Bare machines, packages and
# load are in machine_long.sh.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/machines/lib.sh"
machines_begin machines # not "machine": the lab would be in the command's own /var/lib/wherry-machine
machine_up 1 a
machine_up 2 b
machine_up 3 c
a=root@$PREFIX.1 b=ops@$PREFIX.2 c=root@$PREFIX.3
untouched() { lacks . on "$1" find /layers /run -ignore_readdir_race -iname '*wherry*' ! -type c ! -path /layers/var/lib/wherry ! -name "$LAB"; }
daemons() { for n; do on "$n" cat /run/wherry.pid; done; }

# --- bad input ------------------------------------------------------------------------------------
test_case "a host that looks like an option" says 'invalid host .*expected \[USER@\]HOST' laptop machine add -- -v
test_case "a host that does not answer" says 'is not responding: .*refused' laptop machine add "$a:23"
ssh-keygen -q -t ed25519 -N '' -f "$home/other"
test_case "a wrong key" says 'none of your ssh keys was accepted' laptop machine add -i other "$a"
echo 'UserKnownHostsFile /dev/null' >"$home/stranger"
test_case "an unknown host key" says 'unknown host key' laptop machine add -F stranger "$a"
mkdir -pm 755 "$home/foreign/DEBIAN"
printf 'Package: wherry\nVersion: 1\nArchitecture: riscv64\nMaintainer: -\nDescription: -\n' >"$home/foreign/DEBIAN/control"
dpkg-deb -b "$home/foreign" "$home/other.deb" >/dev/null
test_case "another architecture" says 'the binaries are for riscv64' laptop machine add --from other.deb "$a"
mkdir "$home/download"
cp "$home/other.deb" "$home/download/wherry_1_riscv64.deb"
touch "$home/download/wherry-1-darwin-arm64.tar.xz"
test_case "the client for macOS in a directory is ignored" says 'the binaries are for riscv64' laptop machine add --from download "$a"
test_case "a wrong checksum" says 'checksum .* does not match --sha256' laptop machine add --from other.deb --sha256 00 "$a"
test_case "a key that is not there" says 'read key missing' laptop machine add -i missing "$a"
test_case "a user without a shell" says 'cannot run commands' laptop machine add "nobody@$PREFIX.1"
test_case "a host twice" says 'specified twice' laptop machine add "$a" "$a"
test_case "a bundle as a host" says 'use .--bundle shop.bundle' laptop machine add shop.bundle
test_case "a pool that is too small" says 'invalid address range .*from /8 to /18' laptop machine add --pool 10.9.0.0/24 "$a"
on 1 mount -o remount,noexec /var
test_case "a /var that is mounted noexec is named" says '/var is mounted noexec' laptop machine add "$a"
on 1 mount -o remount,exec /var
mkdir -pm 755 "$home/older/"{DEBIAN,usr/lib/wherry}
printf 'Package: wherry\nVersion: 1-deb11\nArchitecture: %s\nDepends: libicu67\nMaintainer: -\nDescription: -\n' \
    "$(dpkg --print-architecture)" >"$home/older/DEBIAN/control"
dpkg-deb -b "$home/older" "$home/older.deb" >/dev/null
test_case "a package for another release is refused with both releases and the fix" \
    says "are for Debian 11, but the machine runs Debian 1.: run 'make tarball'" laptop machine add --from older.deb "$a"
script() { on "$1" sh -c 'printf "#!/bin/sh\n%s\n" "$1" >"$0" && chmod +x "$0"' "${@:2}"; } # script N FILE COMMANDS
script 2 /usr/local/bin/sudo 'echo "sudo-rs: interactive authentication is required" >&2; exit 1'
test_case "the refusal of sudo-rs is taken for a missing password" says 'sudo requires a password' laptop machine add "$b"
on 2 rm /usr/local/bin/sudo
script 1 /bin/greeter 'echo welcome'
on 1 sed -i '/^root:/s,/bin/sh,/bin/greeter,' /etc/passwd
test_case "a login shell that ignores commands is named" says 'shell does not run commands' laptop machine add "$a"
# From here on, all steps on this machine follow a greeting without a newline.
script 1 /bin/greeter 'printf "\033]0;title\007"; printf hello >&2; exec /bin/sh "$@"'
test_case "none of it changed the machine" untouched 1

# --- add ------------------------------------------------------------------------------------------
on 3 mount -t tmpfs -o size=20m small /usr/local
on 2 sh -c "echo 'WHERRY_NODE_OPTIONS=--http off' >/etc/default/wherry"
test_case "no space on one of three" says "$c: not enough disk space: 20 MiB free on /usr/local" laptop machine add "$a" "$b" "$c"
test_case "a partial failure is not summed up as a success" says 'Finished with errors' laptop machine add "$a" "$b" "$c"
test_case "the others are a cluster, one through sudo, and the laptop is logged in" wait_for 10 members members_are a b
on 3 umount /usr/local
before=$(daemons 1 2)
break_runtimes() { for program in crun runc; do script "$1" /usr/local/sbin/$program 'echo needs a newer kernel, and says so at such length that an error has no room for all of it; exit 1'; done; }
break_runtimes 3
laptop machine add "$c" >"$home/refused" 2>&1
test_case "add fails if no container runs" [ $? = 1 ]
test_case "its error says so" grep 'installed, but cannot run a container: ' "$home/refused"
test_case "a cause that is too long for the error is printed in full" grep 'failed check: container: .*needs a newer kernel' "$home/refused"
test_case "that machine does not join" members_are a b
on 3 rm /usr/local/sbin/{crun,runc}
script 3 /usr/local/bin/buildah 'echo "buildah version 1.23.1 (image-spec 1.0.1, runtime-spec 1.0.2-dev)"'
script 3 /usr/local/bin/selinuxenabled true
laptop machine add "$a" "$b" "$c" >"$home/added" 2>&1
test_case "the same command goes on" [ $? = 0 ]
test_case "the cluster then has all three nodes" prints 'has 3 nodes' cat "$home/added"
test_case "add names a buildah that is too old" prints 'builds require buildah 1.27 or newer, but 1.23.1' cat "$home/added"
on 3 rm /usr/local/bin/buildah
test_case "and leaves members alone" [ "$(daemons 1 2)" = "$before" ]

# --- other systems, imitated ----------------------------------------------------------------------
test_case "under SELinux, the daemon is labeled as a binary" prints :bin_t: on 3 stat -c %C /usr/local/lib/wherry/wherry
kernel_package() { # kernel_package NAME DEPENDS [DIRECTORY]
    mkdir -pm 755 "$LAB_DATA/ubuntu/$1/"{DEBIAN,"${3-}"}
    printf 'Package: %s\nVersion: 1\nArchitecture: all\nDepends: %s\nMaintainer: -\nDescription: -\n' "$1" "$2" >"$LAB_DATA/ubuntu/$1/DEBIAN/control"
    dpkg-deb -b "$LAB_DATA/ubuntu/$1"{,.deb} >/dev/null
}
like_ubuntu() { # a cloud image, with the drbd module of the running kernel only
    local kernel
    kernel=$(uname -r)
    kernel_package "linux-image-$kernel" dpkg
    kernel_package "linux-modules-extra-$kernel" dpkg "usr/lib/modules/$kernel/kernel/drivers/block/drbd"
    kernel_package linux-image-virtual "linux-image-$kernel"
    kernel_package linux-image-extra-virtual "linux-modules-extra-$kernel"
    (cd "$LAB_DATA/ubuntu" && dpkg-scanpackages . >Packages 2>/dev/null)
    on 3 sh -c "echo 'deb [trusted=yes] copy:$LAB_DATA/ubuntu ./' >/etc/apt/sources.list"
    on 3 dpkg -i "$LAB_DATA"/ubuntu/linux-{image-virtual,{image,modules-extra}-"$kernel"}.deb >/dev/null
}
follows_kernel() { like_ubuntu && laptop machine add "$c" && on 3 dpkg -s linux-image-extra-virtual; }
test_case "on Ubuntu, add installs the package that brings drbd with each kernel" follows_kernel
on 3 find /var/lib/apt/lists -name '*ubuntu*' -delete

# --- the web UI from the laptop -------------------------------------------------------------------
node_a() { on 9 wherry -H "$PREFIX.1" --token "$@"; } # node_a TOKEN ARGUMENT...
viewer=$(laptop token create -q --role viewer)
tunnel() { # tunnel NAME ARGUMENT...: 'wherry ui' stays, and its link logs in
    local link
    on 9 sh -c 'echo $$ >"$0.pid"; exec wherry "$@" ui --tunnel >"$0.out" 2>&1' "$@" >/dev/null 2>&1 &
    wait_for 20 "the tunnel" grep -q ctrl-c "$home/$1.out" || { cat "$home/$1.out"; return 1; }
    link=$(grep -o 'http://127.0.0.1:[0-9]*/#.*' "$home/$1.out") &&
        prints '"token"' on 9 curl -fsS -m 20 -d '' -H "Origin: ${link%%/#*}" -H "Authorization: Bearer ${link##*/}" "${link%%#*}page/login"
}
test_case "wherry ui on the laptop opens a tunnel to the web UI" tunnel first
test_case "a viewer gets a tunnel too, on a free port" tunnel second -H "$PREFIX.1" --token "$viewer"
on 9 sh -c 'kill -TERM $(cat first.pid second.pid)'
test_case "the tunnel ends with the command" wait_for 10 "its end" not on 9 curl -s -m 5 http://127.0.0.1:7480/
test_case "in a script it returns, and the advice names the ssh host" prints "ssh -L 7480:localhost:7480 (root@)?$PREFIX" laptop ui
test_case "a token of one stack gets no tunnel, which would show it all metrics" \
    prints 'cannot open a tunnel' node_a "$(laptop token create -q --role deployer --stack mine)" ui --tunnel

# --- apply ----------------------------------------------------------------------------------------
cat >"$home/cluster.yaml" <<YAML
pools:
  edge: {labels: {zone: x}}
machines:
  a: $a
  b: {host: $b, pool: edge}
  c: {host: $c, availability: pause}
settings: {rebalance: off, safe_deploys: on, backup: {keep: 3}}
registries:
  $PREFIX.9:5000: {plain_http: true, username: ci, password_env: PASSWORD}
notifiers:
  hook: {url: "http://$PREFIX.9:81/", after: 1h}
YAML
password=first-secret
apply() { on 9 env PASSWORD="$password" wherry machine apply "$@"; }
changes() { # changes LINES OPTION...: it does just that
    local out
    out=$(apply --format '{action} {object}: {detail}' "${@:2}") && diff <(echo "$out") <(echo "$1")
}
edit() { sed -i "$1" "$home/cluster.yaml"; }
plan="update machine b: label zone=x, label pool=edge
update machine c: availability pause
update setting rebalance: off
update setting safe_deploys: on
update setting backup.keep: 3
add registry $PREFIX.9:5000: login, plain_http
add notifier hook: webhook"
before=$(daemons 1 3)
test_case "a missing password stops it" says 'set PASSWORD' laptop machine apply
test_case "a dry run shows the changes" changes "$plan" --dry-run
test_case "apply makes them" changes "$plan"
test_case "the cluster has the label" wait_for 10 label prints '^b$' laptop node ls -q --filter label=pool=edge
test_case "other options stay" on 2 grep -q -- '--http off' /etc/default/wherry
test_case "other daemons were not restarted" [ "$(daemons 1 3)" = "$before" ]
test_case "applied twice it changes nothing" prints '^Nothing to do' apply
laptop node label c site=home >/dev/null
test_case "a label from 'node label' is no change" prints '^Nothing to do' apply
laptop machine export >"$home/exported.yaml"
test_case "it is exported" grep 'site' "$home/exported.yaml"
test_case "the exported file changes nothing" prints '^Nothing to do' apply --prune exported.yaml
password=second-secret
edit 's/:81/:82/; s/, availability: pause//'
test_case "a new password, address and availability" changes "update machine c: availability active
update registry $PREFIX.9:5000: login
update notifier hook: address"
test_case "no file has the password" no_file_has -F -secret "$home/.config" "$home/exported.yaml"

# --- upgrade --------------------------------------------------------------------------------------
# It does not start on the second machine that tries.
mkdir "$home/broken"
cp "${WHERRY%/*}"/wherry-{shim,image} "$home/broken"
cat >"$home/broken/wherry" <<SH
#!/bin/sh
[ "\$1" != node ] || mkdir $LAB_DATA/started 2>/dev/null || { echo "out of luck" >&2; exit 1; }
exec "$WHERRY" "\$@"
SH
chmod +x "$home/broken/wherry"
wait_for 15 "three voters" prints '^3 3$' laptop status --format '{voters_up} {nodes_up}'
for n in 1 2 3; do on $n sh -c "printf '%s\n' '# NO=1' ' NO_PROXY = \"a b\" ' >>/etc/default/wherry"; done
test_case "a release that does not start stops the upgrade" says 'rolled back to the previous binaries.*out of luck' laptop upgrade --from broken --monitor 1ms
all_current() { [ "$(laptop upgrade --dry-run --format '{state}' | grep -c '^up to date')" = 3 ]; }
test_case "and all run the old programs again" wait_for 15 "the old programs" all_current
environments() { for n in 1 2 3; do on $n sh -c 'tr "\0" "\n" </proc/$(cat /run/wherry.pid)/environ'; done; }
test_case "a daemon that was restarted has the variables of its settings" prints '^NO_PROXY=a b$' environments
mkdir "$LAB_DATA/mirror"
sh -c '. "$0"; repack "$1" slirp4netns' "$top/cli/machine/common.sh" "$LAB_DATA/mirror/slirp4netns.deb"
(cd "$LAB_DATA/mirror" && dpkg-scanpackages . >Packages 2>/dev/null)
on 2 sh -c "echo 'deb [trusted=yes] copy:$LAB_DATA/mirror ./' >/etc/apt/sources.list"
on 2 dpkg --force-depends -r slirp4netns restic >/dev/null 2>&1
break_runtimes 2
leaves_out() { "$@" && exits 127 on 2 slirp4netns --version; }
test_case "a dry run only names the packages that a node lacks" leaves_out prints 'would install slirp4netns restic' laptop upgrade --dry-run b
test_case "upgrade --minimal installs none" leaves_out laptop upgrade --minimal b
laptop machine add --minimal "$b" >/dev/null 2>&1
test_case "nor does upgrade on a node that was added with --minimal" leaves_out laptop upgrade b
on 2 rm /var/lib/wherry-machine/minimal
laptop upgrade --json b >"$home/upgraded" 2>/dev/null
test_case "neither a failed check nor a missing package fails an upgrade" [ $? = 0 ]
test_case "upgrade installs what the node lacks" on 2 slirp4netns --version
test_case "its notes have the package that it cannot get, and the failed check" jq -e '.[0] | (.state | test("^up to date")) and
    any(.notes[]; test("backups need restic")) and any(.notes[]; test("^failed check: container: .*needs a newer kernel"))' "$home/upgraded"
on 2 rm /usr/local/sbin/{crun,runc}
on 1 touch /usr/local/lib/wherry/wherry-vm
test_case "an old wherry-vm counts" wait_for 15 "a dry run" prints 'another build' laptop upgrade --dry-run a

# --- a copy of a node's disk -----------------------------------------------------------------------
machine_up 4 c
copy=root@$PREFIX.4
clone() {
    on 3 tar -C /usr/local -cf "$LAB_DATA/installed.tar" lib/wherry
    on 4 tar -C /usr/local -xf "$LAB_DATA/installed.tar"
    mkdir -p "$LAB_DATA/4" && cp -a "$LAB_DATA/3/identity" "$LAB_DATA/4"
}
clone
test_case "add refuses a copy whose daemon never ran" says 'is a copy of node c' laptop machine add "d=$copy"
test_case "rm wipes a copy alone" prints 'copy of node c, which stays' laptop machine rm --yes "$copy"
test_case "the original of a copy stays in the cluster" members_are a b c
on 3 sh -c 'mv /usr/local/lib/wherry /usr/local/lib/elsewhere && mv /run/wherry.pid /run/elsewhere.pid'
test_case "a live node whose binaries are elsewhere is not called a copy" says 'this is node c, but Wherry is not installed' laptop machine rm --yes c
on 3 sh -c 'mv /usr/local/lib/elsewhere /usr/local/lib/wherry && mv /run/elsewhere.pid /run/wherry.pid'
test_case "the copy's keys are gone" [ ! -e "$LAB_DATA/4/identity" ]
clone
sed -i 's/^node .*/node 99/' "$LAB_DATA/4/identity/member"
test_case "add refuses a removed node whose name was taken again" says 'was removed from the cluster' laptop machine add "$copy"
test_case "rm wipes a removed node" laptop machine rm --yes "$copy"
test_case "the new holder of its name stays in the cluster" members_are a b c

# --- rm, and a bundle -----------------------------------------------------------------------------
mkdir "$LAB_DATA"/3/volumes/{mail,photos}
test_case "rm asks, and names the volumes" says "^Volumes on $c: mail, photos" laptop machine rm c
edit '/^  c:/d; /hook/d'
test_case "what left the file is pruned" changes "remove notifier hook: "$'\n'"remove machine c: " --prune --yes
test_case "it is no member" wait_for 10 members members_are a b
test_case "nothing is left on it" untouched 3
test_case "nor of its data" lacks . ls -A "$LAB_DATA/3"

mkdir -p "$home/shop/www"
echo "from the bundle" >"$home/shop/www/index.html"
echo PORT=8080 >"$home/shop/.env"
cat >"$home/shop/compose.yaml" <<'YAML'
services:
  web:
    image: demo/busybox:1
    pull_policy: never
    command: [httpd, -f, -h, /www]
    stop_grace_period: 0s
    volumes: ["./www:/www:ro"]
    ports: ["${PORT}:80"]
YAML
echo "{name: site, machines: {far: $c}}" >"$home/site.yaml"
laptop image load "$images/busybox.tar" >/dev/null 2>&1
test_case "a bundle is written" laptop bundle --no-packages --cluster site.yaml shop/compose.yaml
echo "from the update" >"$home/shop/www/index.html"
since() { laptop bundle --no-packages --cluster site.yaml --since "$@" shop/compose.yaml; }
test_case "changes do not replace their base" says 'another output name with -o' since shop.bundle --force
test_case "nor is any file a base" says 'is not a bundle' since site.yaml -o update.bundle
test_case "a bundle of changes is written" since shop.bundle -o update.bundle
test_case "in a tenth of the bytes" [ "$(stat -c %s "$home/update.bundle")" -lt $(($(stat -c %s "$home/shop.bundle") / 10)) ]
test_case "it is no base itself" says 'the last full bundle' since update.bundle -o third.bundle
rm -r "$home/shop"
LC_ALL=C sed 's/from the bundle/from the bungle/' "$home/shop.bundle" >"$home/damaged.bundle"
test_case "a damaged one is refused" says 'checksum mismatch' laptop machine add --bundle damaged.bundle
on 3 ip route del default
test_case "it is installed without a default route" laptop machine add --bundle shop.bundle
test_case "and serves" wait_for 10 "the site" prints 'from the bundle' on 9 curl -fsS -m 2 "http://$PREFIX.3:8080/"
mkdir "$home/stick" && mv "$home/update.bundle" "$home/stick"
update() { laptop machine add --bundle "stick/$1.bundle" "${@:2}"; }
test_case "changes without their base are refused" says 'base bundle shop.bundle is missing' update update
test_case "and with another base" says 'is not the base of this bundle' update update --since damaged.bundle
mv "$home/shop.bundle" "$home/stick"
LC_ALL=C sed 's/from the update/from the upgate/' "$home/stick/update.bundle" >"$home/stick/damaged.bundle"
test_case "and when they are damaged" says 'the bundle is corrupt' update damaged
test_case "beside their base they are deployed" update update
test_case "and served" wait_for 10 "the site" prints 'from the update' on 9 curl -fsS -m 2 "http://$PREFIX.3:8080/"
test_case "a machine of another cluster is not added" says 'belongs to another cluster' laptop machine add "$a"
test_case "nor is its file applied" says 'appears to describe another cluster' apply
test_case "nor removed" says 'belongs to another cluster' laptop machine rm --yes --force "$a"
test_case "rm without a login says to log in" says 'not logged in' on 9 env XDG_CONFIG_HOME=/tmp/none wherry machine rm --yes "$a"
test_case "a mistyped member" says 'no node is named fra' laptop machine rm --yes fra
test_case "the last member goes, with its container" prints '^This deletes all' laptop machine rm --yes far
test_case "and so does the login" [ "$(laptop context ls -q)" = default ]
# The first cluster ends while b is out of reach.
laptop machine add "$a" >/dev/null 2>&1
on 2 iptables -I INPUT -p tcp --dport 22 -j REJECT --reject-with tcp-reset
laptop machine rm --yes --force a b >"$home/removed" 2>&1
test_case "rm says how to wipe a machine that was off" prints "run 'wherry machine rm --force .*$PREFIX.2'" cat "$home/removed"
test_case "rm advises no key rotation for a cluster that has ended" exits 1 grep rotate "$home/removed"
on 2 iptables -D INPUT 1
test_case "the advised command wipes the machine" laptop machine rm --yes --force "$b"
test_case "the wiped machine has no keys" [ ! -e "$LAB_DATA/2/identity" ]
test_case "no connection stays open" wait_for 10 "the end of ssh" not on 9 pgrep -x ssh
finish
