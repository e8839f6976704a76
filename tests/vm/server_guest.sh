# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The stages of server.sh, for debian_guest.sh. The rest of the LAN is the network namespace "neighbor", at 10.9.9.2.

says() { # says PATTERN COMMAND...: whether it fails or not
    local out
    out=$("${@:2}" 2>&1)
    grep -q -- "$1" <<<"$out" || { echo "no '$1' in: $out"; return 1; }
}
apt_get() { apt-get -qy -o DPkg::Options::=--force-unsafe-io -o Dpkg::Use-Pty=0 "$@"; }
neighbor() { ip netns exec neighbor "$@"; }
start_lan() {
    systemctl start lan && ip netns add neighbor && ip link set lan0 netns neighbor &&
        neighbor sh -c 'ip addr add 10.9.9.2/24 dev lan0 && ip link set lan0 up' && ip route add default via 10.9.9.2 &&
        neighbor /opt/busybox httpd -h /etc >/dev/null 2>&1
}
is_open() { neighbor timeout 10 bash -c ": </dev/tcp/10.9.9.1/$1"; }
is_closed() { is_open "$1"; is $? 124; }
serves_on() { neighbor timeout 20 /opt/busybox wget -qO- "http://10.9.9.1:$1/hostname"; }

# --- Docker's own container ---

start_docker() {
    tar -C /opt -c busybox | docker import - own &&
        docker run -d --name own --restart always --stop-timeout 0 -p 9090:80 own /busybox httpd -f -h /etc
}
docker_has_network() { wait_for 30 serves_on 9090 && is "$(docker exec own /busybox wget -qO- http://10.9.9.2/hostname)" vm; }

# --- Wherry's ---

api() { docker -H unix:///run/wherry/docker.sock "$@"; }
inside() { wherry exec "shop.$1" sh -c "$2"; }
pid_of() { pgrep -of "^httpd -f -h /etc -r $1\$"; }
# Without a profile, the label is "crun (unconfined)".
has_label() { says "$2" cat "/proc/$(pid_of "$1")/attr/current"; }
is_loaded() { grep -c '^wherry-' /sys/kernel/security/apparmor/profiles; }
unload() { printf %s "$1" >/sys/kernel/security/apparmor/.remove; }
shop_has_network() {
    wait_for 60 serves_on 8080 &&
        is "$(inside mounter 'wget -qO- http://web/hostname http://10.9.9.2/hostname' | xargs)" "web-1 vm"
}
both_have_network() { shop_has_network && docker_has_network; }
run() { wherry run --rm "${@:1:$#-1}" demo/busybox:1 sh -c "${!#}"; } # run OPTION... SCRIPT
label='cat /proc/self/attr/current' confined='^wherry-default (enforce)'
# Nothing but the profile keeps a container from opening this file for writing.
write_proc='echo -n >/proc/pressure/cpu && echo written'
mount_tmpfs='mount -t tmpfs none /tmp && echo mounted'

write_shop() {
    cat >/root/compose.yaml <<'YAML'
name: shop
services:
  web:
    image: demo/busybox:1
    command:
      - sh
      - -c
      - trap 'echo stopped >>/data/ends; exit' TERM; httpd -f -h /etc -r web & wait
    ports: ["8080:80"]
    volumes: ["kept:/data"]
    stop_grace_period: 1m
    healthcheck: {test: "cat /proc/self/attr/current >/data/new && mv /data/new /data/checked", interval: 20s, timeout: 2m, start_period: 5m, start_interval: 5s}
  mounter:
    image: demo/busybox:1
    command: [sh, -c, "mount -t tmpfs none /tmp && exec httpd -f -h /etc -r mounter"]
    cap_add: [SYS_ADMIN]
    security_opt: [apparmor=unconfined]
    stop_signal: SIGKILL
volumes: {kept: {}}
YAML
}
kept=/var/lib/wherry/volumes/shop_kept
is_checked_as() { rm -f $kept/checked && wait_for 60 test -s $kept/checked && says "$1" cat $kept/checked; }
upgrade_package() {
    local before
    before=$(pid_of web)
    apt_get install /wherry.deb && wait_for 60 serves && is "$(pid_of web)" "${before:-none}"
}
inspected() { api inspect -f '{{.AppArmorProfile}}' "$(api ps -qf "name=shop_$1")"; }

installedserver() {
    ldconfig
    write_shop
    test_case "the LAN is up" start_lan
    test_case "ufw is enabled" ufw --force enable
    test_case "Docker runs" wait_for 200 systemctl is-active docker
    test_case "with a container" start_docker
    test_case "the previous release is installed" apt_get install /previous.deb
    test_case "it creates a cluster" wherry init
    test_case "loads an image" wherry image load /image.tar
    test_case "and runs a stack" wherry deploy --timeout 15m -f /root/compose.yaml
    test_case "ufw keeps other nodes out" is_closed 7400
    ufw allow 7400/tcp >/dev/null
    test_case "until the port is allowed" is_open 7400

    test_case "the containers run on through the upgrade" upgrade_package
    test_case "Wherry's and Docker's containers have their network" wait_for 30 both_have_network
    test_case "a container from before stays confined" has_label web "$confined"
    test_case "so do its health checks" is_checked_as "$confined"
    test_case "the stack restarts" wherry restart shop
    test_case "a new container is confined" has_label web "$confined"
    test_case "so are its health checks" is_checked_as "$confined"
    test_case "and its commands" says "$confined" inside web "$label"
    test_case "which cannot write to /proc" says 'Permission denied' inside web "$write_proc"
    test_case "as an unconfined one can" says written inside mounter "$write_proc"
    test_case "the service that mounts still works" has_label mounter unconfined
    test_case "docker inspect shows the profiles" is "$(inspected web) $(inspected mounter)" "wherry-default unconfined"
    sync
    echo DONE
    systemctl reboot
}

# A command reads the first process, and signals a second one.
among_themselves() { # among_themselves OPTION...
    api run -d --name probe "$@" demo/busybox:1 sh -c 'sleep 1d & wait $!; sleep 2d' &&
        says 'wherry-default.*/bin/' api exec probe sh -c "$label | tr '\n' ' '; readlink /proc/1/exe && killall sleep" &&
        wait_for 30 pgrep -fx 'sleep 2d' && api kill probe
    local status=$?
    api rm -f probe >/dev/null
    return $status
}
# The node has a profile for a path that an image uses too, as Ubuntu has for tcpdump.
permissive_cases() {
    local permissive='^wherry-permissive (enforce)' program='cp /bin/busybox /tmp/cat && /tmp/cat /proc/self/attr/current'
    local nested="mkdir /new && mount --rbind / /new && mount --make-rprivate / && mount -o remount,bind,ro /new && cd /new && pivot_root . tmp && umount -l /tmp"
    apparmor_parser -r <<<'profile of-the-node /tmp/cat flags=(attach_disconnected) { file, }'
    test_case "the node's profile attaches in an unconfined container" says of-the-node run --security-opt apparmor=unconfined "$program"
    test_case "but not with SYS_ADMIN" says "$permissive" run --cap-add SYS_ADMIN "$program"
    test_case "nor with the node's processes, which it can read and signal" says "$permissive" \
        run --pid host --cap-add SYS_PTRACE "readlink /proc/1/exe && kill -0 1 && $program"
    test_case "nor without seccomp, where it can mount in a user namespace" says "$permissive" \
        run --security-opt seccomp=unconfined "unshare -Urm sh -c '$mount_tmpfs' && $program"
    test_case "the permissive profile allows what a nested runtime does" says written \
        run --cap-add SYS_ADMIN --security-opt seccomp=unconfined "$nested && $write_proc"
    unload of-the-node
}
without_parser() {
    mv /usr/sbin/apparmor_parser /root
    "$@"
    local status=$?
    mv /root/apparmor_parser /usr/sbin
    return $status
}
nothing_stays() {
    gone && is "$(is_loaded)" 0 &&
        is "$({ nft list ruleset; iptables-save; ip -o link; } 2>&1 | grep -i wherry)$(find /etc /usr /var/lib /run -iname '*wherry*')" ""
}

rebootedserver() {
    test_case "the LAN is up" start_lan
    test_case "the confined container got its stop signal at the reboot" is "$(wc -l <$kept/ends)" 2
    test_case "the stack is back" wait_for 200 pid_of mounter
    test_case "and so is Docker" wait_for 200 systemctl is-active docker
    test_case "both have their network" both_have_network
    test_case "the container is confined again" has_label web "$confined"
    test_case "docker-default is Docker's" says 'docker-default (enforce)' run --security-opt apparmor=docker-default "$label"
    unload docker-default
    test_case "or else ours" says "$confined" run --security-opt apparmor=docker-default "$label"
    test_case "ufw is reloaded" ufw reload
    test_case "Docker is restarted" systemctl restart docker
    test_case "and both still have their network" both_have_network
    test_case "check-host names the profile" says 'AppArmor.*containers get the profile wherry-default' wherry check-host

    test_case "exec, signals and kill work with crun" among_themselves --runtime crun
    test_case "also with no-new-privileges" among_themselves --runtime crun --security-opt no-new-privileges
    test_case "and with runc" among_themselves --runtime runc --security-opt no-new-privileges
    test_case "a user namespace is confined too" says "$confined" run --userns auto "$label"
    test_case "the profile denies mounts" says 'ermission denied' run --cap-add SYS_ADMIN --security-opt apparmor=wherry-default "$mount_tmpfs"
    test_case "Docker's API can turn it off" says written api run --rm --security-opt apparmor=unconfined demo/busybox:1 sh -c "$write_proc"
    test_case "so can the CLI" says written run --security-opt apparmor=unconfined "$write_proc"
    permissive_cases
    unload wherry-default
    test_case "a command loads the profile again" says "$confined" inside web "$label"

    test_case "the stack is removed" wherry rm shop
    unload wherry-default
    test_case "without the parser, containers start unconfined" says written without_parser run "$write_proc"
    test_case "and check-host says what to install" says 'apt install apparmor' without_parser wherry check-host
    test_case "with it, the next one is confined" says "$confined" run "$label"

    systemctl stop wherry
    test_case "Wherry is uninstalled" wherry uninstall --yes
    test_case "which unloads the profile" is "$(is_loaded)" 0
    test_case "the package is purged" apt_get purge wherry
    test_case "nothing stays" nothing_stays
    test_case "Docker's container still has its network" docker_has_network

    test_case "the package is installed anew" apt_get install /wherry.deb
    test_case "this machine can be a node" wherry check-host
    test_case "its test container has loaded the profile" is "$(is_loaded)" 1
    test_case "a purge alone" apt_get purge wherry
    test_case "unloads the profile too" is "$(is_loaded)" 0
    echo DONE
    systemctl poweroff -ff
}
