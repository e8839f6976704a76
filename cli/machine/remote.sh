# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# The steps that run on a machine, as root. Each may be run again after it was cut off.
cd /
export NEEDRESTART_SUSPEND=1
state=/var/lib/wherry-machine # what "machine rm" has to undo, and the programs before an upgrade
stage=$state/stage            # programs that are not installed yet
settings=/etc/default/wherry
pid_file=/run/wherry.pid log=/var/log/wherry.log # without systemd
no_autoload=/etc/modules-load.d/drbd.conf no_autoload_text="# Wherry loads drbd when a volume needs it."
tools="haproxy buildah slirp4netns git" # for sites and builds
backup_tools="restic curl" # curl repairs a damaged pack on S3, which restic 0.14 cannot
replication_tools="drbdsetup=drbd-utils mkfs.xfs=xfsprogs nft=nftables"

# On the OS image, /etc forgets its changes, and this file is a link to the data partition.
os_image() { [ -e /usr/lib/wherry-os/release ]; }
! os_image || settings=$(readlink -m $settings)

systemd() { [ -d /run/systemd/system ]; }

option() { # option NAME DEFAULT: its value among the daemon's
    value=$2 previous=
    for word in $options; do
        case $word in "$1"=*) value=${word#*=} ;; *) [ "$previous" != "$1" ] || value=$word ;; esac
        previous=$word
    done
    printf '%s\n' "$value"
}

# read_settings value|rest: WHERRY_NODE_OPTIONS, or the other lines. The file is systemd's, and not always valid shell.
read_settings() {
    [ ! -e $settings ] || awk -v wanted="$1" '
        !more && sub(/^[ \t]*WHERRY_NODE_OPTIONS[ \t]*=[ \t]*/, "") {
            more = 1; value = quote = ""
            if (/^["\047]/) { quote = substr($0, 1, 1); $0 = substr($0, 2) }
        }
        !more { if (wanted == "rest") print; next }
        {
            gsub(/[\t\r]/, " ")
            if (sub(/\\ ?$/, "")) { value = value $0; next }
            more = quote != "" && !sub(quote " *(#.*)?$", "")
            value = value $0 (more ? " " : "")
        }
        END { if (wanted == "value") print value }' $settings
}

export_settings() { # the other variables of that file, as systemd would
    while IFS= read -r variable; do [ ! "$variable" ] || export "${variable?}"; done <<END
$(read_settings rest | sed -nE 's/[[:space:]]+$//; s/^([^=]*=)[[:space:]]*["'\''](.*)["'\'']$/\1\2/
    s/^[[:space:]]*([A-Za-z_][A-Za-z0-9_]*)[[:space:]]*=[[:space:]]*/\1=/p')
END
}

look() {
    options=$(read_settings value)
    data=$(option --data /var/lib/wherry) run=$(option --run /run/wherry) cgroup=$(option --cgroup-parent '')
    kind= prefix=/usr/local
    if os_image; then
        kind=image prefix=/usr
    elif [ -x /usr/local/lib/wherry/wherry ]; then
        kind=archive
    elif [ -x /usr/lib/wherry/wherry ]; then
        kind=archive prefix=/usr
        ! dpkg -L wherry >/dev/null 2>&1 || kind=package
    fi
    wherry=$prefix/lib/wherry/wherry
}
look

call() { "$wherry" -H "unix://$run/wherry.sock" "$@"; }
status() { timeout 30 "$wherry" -H "unix://$run/wherry.sock" status --format "$1" 2>/dev/null; }

free_mb() { # of the file system that a path is on, or would be
    path=$1
    until [ -e "$path/" ]; do path=${path%/*}; done
    df -Pk "$path/" | awk 'NR == 2 {print int($4 / 1024), $6}'
}

require_exec() { # require_exec DIRECTORY: binaries must be able to run from it
    mount=$(free_mb "$1" | cut -d' ' -f2)
    awk -v mount="$mount" '$2 == mount {found = $4 ~ /(^|,)noexec(,|$)/} END {exit found}' /proc/mounts ||
        fail "$mount is mounted noexec, but Wherry must run binaries from $1: run 'mount -o remount,exec $mount' on the machine"
}

# --- the daemon ---------------------------------------------------------------------------------------

daemon_pid() { # fails if it does not run
    if systemd; then
        systemctl show -p MainPID --value wherry | grep -vx 0
    else
        read -r pid <$pid_file && grep -q wherry "/proc/$pid/cmdline" && echo "$pid"
    fi
} 2>/dev/null

is_ours() {
    daemon_pid >/dev/null || ! status up >/dev/null ||
        fail "the daemon was started manually or by another service manager: stop it first (containers keep running)"
}

stop() {
    if systemd; then
        systemctl stop wherry 2>/dev/null || ! daemon_pid >/dev/null
    elif pid=$(daemon_pid); then
        kill "$pid"
        end=$(($(date +%s) + 60))
        while daemon_pid >/dev/null; do
            [ "$(date +%s)" -lt $end ] || kill -KILL "$pid"
            sleep 0.05
        done
    fi
}

last_words() {
    if systemd; then journalctl --sync; journalctl -t wherry -n 1 -o cat -q; else tail -n 1 $log; fi
} 2>/dev/null

start() { # start SECONDS: and wait until it answers
    look
    if systemd; then
        systemctl reset-failed wherry 2>/dev/null || true # or it looks failed while the start is queued
        systemctl start --no-block wherry
    else
        # shellcheck disable=SC2086
        (export_settings && exec setsid "$wherry" node $options) >>$log 2>&1 </dev/null &
        echo $! >$pid_file
    fi
    end=$(($(date +%s) + $1))
    until status up >/dev/null; do
        if systemd; then
            ! systemctl show -p SubState --value wherry | grep -qE 'failed|auto-restart'
        else
            kill -0 $! 2>/dev/null
        fi || fail "the daemon failed to start: $(last_words)"
        [ "$(date +%s)" -lt $end ] || fail "the daemon is not responding after $1 s: $(last_words)"
        sleep 0.1
    done
}

write_options() {
    look
    [ "$options" != "$1" ] || return 0
    mkdir -p ${settings%/*}
    {
        read_settings rest
        printf 'WHERRY_NODE_OPTIONS="%s"\n' "$1"
    } >$settings.new
    sync $settings.new
    mv $settings.new $settings
}

# --- the distribution's packages ----------------------------------------------------------------------

apt_get() {
    mkdir -p $stage/cache/partial
    # A bundle's packages are the only source: the machine's own would be out of reach.
    [ ! -d $stage/packages ] || set -- -o Dir::Etc::SourceList=$stage/sources.list -o Dir::Etc::SourceParts=/dev/null \
        -o Dir::State::Lists=$stage/lists -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= "$@"
    quietly apt-get -q -o APT::Get::Assume-Yes=1 -o APT::Get::Remove=0 -o APT::Install-Recommends=0 \
        -o DPkg::Lock::Timeout=300 -o Dir::Cache::Archives=$stage/cache "$@"
}

fetch() { # fetch NEEDS, written as in Depends
    ! apt_get -d satisfy "$1" 2>/dev/null || return 0
    apt_get update || true
    why=$(apt_get -d satisfy "$1" 2>&1) || fail "apt failed to download the required packages: ${why##* : }"
}

satisfy() {
    apt-mark showmanual >$stage/manual
    apt_get satisfy "$1" || return
    apt-mark showmanual | grep -vxFf $stage/manual >>$state/packages || true
}

lacking() { # lacking PROGRAM[=PACKAGE]...: the packages of those that are missing; by default they have the same name
    for program; do has "${program%=*}" || echo "${program#*=}"; done | paste -sd' '
}

provide() { # provide PROGRAM[=PACKAGE]...: those that are missing
    missing=$(lacking "$@")
    [ "$missing" ] || return 0
    ! os_image || fail "the OS image does not include $missing: add it with 'wherry machine os build --from'"
    # shellcheck disable=SC2086
    if has apt-get; then
        missing=$(echo $missing | tr ' ' ,)
        fetch "$missing" && satisfy "$missing"
    elif has dnf; then quietly dnf -y install $missing
    elif has zypper; then quietly zypper -n install $missing
    elif has pacman; then quietly pacman -S --noconfirm $missing
    elif has apk; then quietly apk add $missing
    else fail "no supported package manager found: install $missing manually"
    fi
}

# --- optional packages: add_GROUP installs them, and needs_GROUP prints the arguments for provide -------

provide_tools() { why=$(provide "$@" 2>&1) || note "sites and builds need $*, but $why"; }

needs_tools() { echo "$tools"; }
# shellcheck disable=SC2086
add_tools() { provide_tools $tools; }

needs_haproxy() { echo haproxy; }
add_haproxy() { provide_tools haproxy; }

needs_backups() { echo "$backup_tools"; }
# shellcheck disable=SC2086
add_backups() { why=$(provide $backup_tools 2>&1) || has restic || note "off-site backups need restic, but $why"; }

has_drbd_module() { [ -e /proc/drbd ] || [ -d "/lib/modules/$(uname -r)/kernel/drivers/block/drbd" ]; }

# Ubuntu has drbd in a separate package for each kernel. Prints the package that brings it with each kernel update, if
# that is missing.
kernel_extras() {
    dpkg -s "linux-modules-extra-$(uname -r)" >/dev/null 2>&1 || return 0
    dpkg-query -Wf '${db:Status-Abbrev} ${Package} ${Depends}\n' 'linux-image-[a-z]*' 'linux-modules-extra-[a-z]*' 2>/dev/null | awk '
        $1 != "ii" { next }
        / linux-modules-extra-[0-9]/ { followed = 1 }
        / linux-image-[0-9]/ { name = $2 }
        END {
            if (!sub(/image-virtual/, "image-extra-virtual", name)) sub(/image/, "modules-extra", name)
            if (name && !followed) print name
        }'
}

provide_replication() {
    if ! has_drbd_module; then
        case $(release_name) in Ubuntu*) provide "linux-modules-extra-$(uname -r)" || return ;; *) return 0 ;; esac
        has_drbd_module || fail "this kernel has no drbd module"
    fi
    had_tools=$(command -v drbdsetup) || true
    # shellcheck disable=SC2086
    provide $replication_tools || return
    # The package leaves its service disabled, but loads the module at boot. That takes 36 MiB, also where no volume needs it.
    [ "$had_tools" ] || [ -e $no_autoload ] || [ ! -d ${no_autoload%/*} ] || echo "$no_autoload_text" >$no_autoload
}

needs_replication() {
    if has_drbd_module; then
        echo "$replication_tools $(kernel_extras)"
    else
        case $(release_name) in Ubuntu*) echo "$replication_tools linux-modules-extra-$(uname -r)" ;; esac
    fi
}

will_restart() { [ -e $stage/programs ] && [ ! -e $stage/same ]; }

add_replication() { # what volumes with two copies need, as far as it can be had
    # shellcheck disable=SC2086
    if has_drbd_module && [ ! "$(lacking $replication_tools)" ]; then
        [ "$(kernel_extras)" ] || return 0
    elif ! why=$(provide_replication 2>&1); then
        note "volumes cannot have two copies on this node: $(printf '%s\n' "$why" | tail -n 1)"
    elif has_drbd_module && daemon_pid >/dev/null && ! will_restart; then
        note "installed what volumes with two copies need: restart the daemon to use it (containers keep running)"
    fi
    extras=$(kernel_extras)
    [ ! "$extras" ] || why=$(provide "$extras" 2>&1) ||
        note "install $extras, or the next kernel will have no drbd module: $(printf '%s\n' "$why" | tail -n 1)"
}

needs_wireguard() { # only where the kernel cannot encrypt
    [ -d /sys/module/wireguard ] || modprobe -nq wireguard 2>/dev/null || echo wireguard-go
}

add_wireguard() {
    [ ! "$(needs_wireguard)" ] || why=$(provide wireguard-go 2>&1) ||
        note "this node cannot encrypt its traffic: its kernel has no WireGuard, and $(printf '%s\n' "$why" | tail -n 1)"
}

add_minimal() { mkdir -p $state && touch $state/minimal; } # no packages, but a mark for upgrades

step_packages() { # GROUP...
    rm -f $state/minimal
    for group; do "add_$group"; done
    [ -e $stage/programs ] || step_clean
}

# shellcheck disable=SC2046
step_missing() { echo "packages=$(lacking $(for group; do [ "$group" = minimal ] || "needs_$group"; done))"; } # GROUP...

# --- steps that change nothing outside the stage ------------------------------------------------------

step_probe() {
    echo "system=$(uname -s)"
    echo "architecture=$(dpkg --print-architecture 2>/dev/null || uname -m)"
    echo "name=$(status '{node}' | grep . || option --name "$(uname -n)")"
    printf 'options=%s\n' "$options"
    echo "kind=$kind"
    status "$(printf 'version={version}\nlock={lock}\nleader={leader}')" || true
    echo "cluster=$(grep -oE '[0-9a-f]{32}' "$data/identity/member" 2>/dev/null | head -n 1)"
    echo "id=$(sed -n 's/^node //p' "$data/identity/member" 2>/dev/null)"
    [ ! -e "$data/identity/copy" ] || echo copy=yes
    advertised=$(option --advertise '')
    six=$(sed 's/ .*//; s/..../&:/g; s/:$//' /proc/net/if_inet6 2>/dev/null | tr '\n' ' ')
    echo "addresses=$(awk '/32 host/ && !seen[last]++ {printf "%s ", last} {last = $2}' /proc/net/fib_trie)$six$advertised"
    [ ! -e $state/minimal ] || echo minimal=yes
    echo "pid=$(daemon_pid)"
    echo "apt=$(! has apt-get || debian_suffix | grep . || echo other)"
    echo "free=$({ free_mb "$data"; free_mb $state; free_mb $prefix/lib; } | sort -n | head -n 1)"
}

step_paths() { printf '%s\n' "data=$data" "run=$run" "cgroup-parent=$cgroup"; }

step_volumes() { # the first few
    {
        find "$data/volumes/" -mindepth 1 -maxdepth 1 ! -name '.*'
        find "$data/volumes/.copies/" -mindepth 1 -maxdepth 1 ! -name '.*' | sed 's/\.[0-9]*$//'
    } 2>/dev/null | sed 's,.*/,,' | sort -u |
        awk -F/ 'NR <= 20 {printf "%s%s", NR == 1 ? "volumes=" : ", ", $NF} END {if (NR > 20) print " and", NR - 20, "more"}'
}

step_clean() {
    rm -rf $stage
    rmdir $state 2>/dev/null || true
}

step_take_packages() { # a bundle's repository is on standard input
    mkdir -p $stage/lists/partial
    tar -C $stage -xof -
    echo "deb [trusted=yes] copy:$stage/packages ./" >$stage/sources.list
}

step_take_vm() { # the package of wherry-vm is on standard input. Only a machine that has it gets the new one.
    mkdir -p $stage
    cat >$stage/package.vm
    has_vm_package || rm $stage/package.vm
}

staged() { LD_LIBRARY_PATH=$(find $stage/libraries -type d -name '*-linux-gnu*' | paste -sd:) $stage/programs/wherry "$@"; }

# REASON [unknown]: fail if the staged binaries are for another release; with "unknown", also if they do not say.
refuse_other_release() {
    here=$(release_name) built_for=$(cat root/release 2>/dev/null) || true
    [ ! -e package ] || built_for=$(dpkg-deb -f package Version | sed -n 's/.*-deb\([0-9]*\)$/Debian \1/p')
    [ "$built_for" != "$here" ] && [ "$built_for$2" ] || return 0
    [ "$built_for" ] && built_for="are for $built_for" || built_for="may be for another release"
    fail "the binaries $built_for, but the machine runs $here: run 'make tarball' and add --from build ($1)"
}

# KIND SHA-256: the programs are on standard input. Prints "same" if they are the ones that run.
step_stage() {
    for tool in tar gzip timeout sha256sum; do has $tool || fail "$tool not found: install it first"; done
    require_exec $state
    if [ "$1" = package ]; then require_exec /usr/lib/wherry; else require_exec $prefix/lib/wherry; fi
    mkdir -p $stage
    cd $stage
    rm -rf package archive root programs libraries same
    mkdir root libraries
    cat >"$1"
    [ "$(sha256sum <"$1" | cut -c1-64)" = "$2" ] || fail "checksum mismatch: the binaries were corrupted in transit"
    needs=
    if [ "$1" = package ]; then
        quietly dpkg-deb -x package root
        ln -s root/usr/lib/wherry programs
        needs=$(dpkg-deb -f package Depends)
        if [ -e package.vm ]; then
            quietly dpkg-deb -x package.vm root
            needs=$needs$(echo ", $(dpkg-deb -f package.vm Depends)" | sed 's/, wherry[^,]*//')
        fi
    else
        tar -C root --strip-components=1 --no-same-permissions -xozf archive
        ln -s root programs
        [ -e $prefix/lib/wherry/wherry-vm ] || rm -f root/wherry-vm
        if has apt-get; then
            ! ldd root/wherry root/wherry-image 2>/dev/null | grep -q 'not found' || needs=$(cat root/needs)
            has crun || has runc || needs="${needs:+$needs, }crun | runc"
            [ -e /etc/ssl/certs/ca-certificates.crt ] || needs="${needs:+$needs, }ca-certificates"
        fi
    fi
    echo "$needs" >needs
    if [ "$needs" ]; then
        if ! why=$(fetch "$needs" 2>&1); then
            case $why in *Depends:*) refuse_other_release "${why#*packages: }" unknown ;; esac
            fail "$why"
        fi
        # Unpacked only: the machine is checked before anything is installed. The largest libraries take most of the
        # time and are only wherry-image's, so begin with the smallest.
        for library in $(ls -Sr cache | grep '^lib.*\.deb$' | grep -v ^libc6); do
            ! staged version >/dev/null 2>&1 || break
            dpkg-deb -x "cache/$library" libraries
        done
    fi
    if ! why=$(staged version 2>&1); then
        refuse_other_release "${why#*: }"
        fail "the binaries do not run on this machine (try a static 'make tarball' archive): ${why#*: }"
    fi
    if [ -e programs/wherry-vm ]; then
        cmp -s programs/wherry-vm $prefix/lib/wherry/wherry-vm || return 0
    elif [ -e $prefix/lib/wherry/wherry-vm ]; then
        note "wherry-vm is not upgraded: use --from with a directory that also contains wherry-vm"
    fi
    for program in wherry-shim wherry-image; do cmp -s programs/$program $prefix/lib/wherry/$program || return 0; done
    ! cmp -s programs/wherry "/proc/$(daemon_pid)/exe" || echo same | tee same
}

step_check() {
    program=staged
    [ -e $stage/programs ] || program=$wherry
    # Releases before 0.10.0 refuse {reason}.
    $program check-host --data "$data" --format '{reason}/{result}={what}: {text}' 2>/dev/null | grep . ||
        $program check-host --data "$data" --format '{result}={what}: {text}' | grep .
}

# --- steps that change the machine --------------------------------------------------------------------

# The package's own restart would wait a quarter of an hour for a daemon that hangs.
put_package() {
    [ ! -e "$1.vm" ] || set -- "$1" "$1.vm"
    quietly env SYSTEMD_OFFLINE=1 dpkg --force-confold -i "$@"
}

put_programs() {
    needs=$(cat $stage/needs)
    [ ! "$needs" ] || satisfy "$needs" || return
    if [ -e $stage/package ]; then put_package $stage/package; else quietly env PREFIX=$prefix sh $stage/root/install.sh; fi || return
    sync -f /usr/lib /usr/local
    ! systemd || systemctl daemon-reload
}

step_install() {
    [ ! -e $stage/programs ] || put_programs
    has runc || provide crun
}

step_provide() {
    provide "$@"
    [ -e $stage/programs ] || step_clean
}

step_firewall() {
    mkdir -p $state
    for port in 7400/tcp 7401/tcp 17400:17655/tcp 7400/udp 4789/udp; do
        if firewall-cmd --state >/dev/null 2>&1; then
            port=$(echo $port | tr : -)
            ! firewall-cmd -q --query-port=$port || continue
            quietly firewall-cmd --permanent --add-port=$port
            quietly firewall-cmd --add-port=$port
            echo "firewall-cmd --permanent --remove-port=$port; firewall-cmd --remove-port=$port"
        elif [ ${port#*/} = udp ]; then
            continue # the daemon has its own rules in iptables
        elif ufw status 2>/dev/null | grep -q '^Status: active'; then
            ! ufw show added | grep -qx "ufw allow $port" || continue
            quietly ufw allow $port
            echo "ufw delete allow $port"
        else
            set -- INPUT -p tcp --dport ${port%/*} -j ACCEPT
            for program in iptables ip6tables; do
                $program -S INPUT 2>/dev/null | grep -qE 'DROP|REJECT' || continue
                ! $program -C "$@" 2>/dev/null || continue
                $program -I "$@"
                echo "$program -D $*"
                note "the $program rule for $port will not survive a reboot: save it with your other rules"
            done
        fi
    done >>$state/firewall
}

step_start() { # SECONDS OPTIONS
    is_ours
    write_options "$2"
    if systemd; then
        quietly systemctl enable wherry
    else
        note "systemd is not running: set up 'wherry node run' to start at boot, with the options in $settings"
    fi
    stop
    start "$1"
}

step_configure() { # SECONDS OPTIONS
    is_ours
    before=$options
    write_options "$2"
    stop
    ! why=$(start "$1" 2>&1) || return 0
    write_options "$before"
    stop
    start "$1"
    fail "restored the previous options: $why"
}

step_call() { call "$@"; }
step_join() { printf '%s\n' "$2" | call join "$1" --token -; } # no list of processes shows the token
step_restore() { printf '%s\n' "$1" | call restore --request; } # nor the keys in this request

step_unlock_key() { printf key= && call lock key; }
step_unlock() { printf '%s\n' "$1" | call unlock; }

step_keep() { # what step_back goes back to
    is_ours
    if [ $kind = package ]; then
        repack $stage/previous wherry $stage/root$settings
        [ ! -e $stage/package.vm ] || repack $stage/previous.vm wherry-vm
    else
        tar -C / -cf $stage/previous "${prefix#/}/lib/wherry" \
            "$([ $prefix = /usr ] && echo usr/lib || echo etc)/systemd/system/wherry.service"
    fi
    sync -f $stage
    # After a run that was cut off, the installed programs are already the new ones.
    if [ -e $state/previous ] && cmp -s $stage/programs/wherry "$wherry" && ! cmp -s "$wherry" "/proc/$(daemon_pid)/exe"; then return; fi
    mv $stage/previous $state/previous
    if [ -e $stage/previous.vm ]; then mv $stage/previous.vm $state; else rm -f $state/previous.vm; fi
}

step_back() { # SECONDS
    if [ $kind = package ]; then put_package $state/previous; else tar -C / -xf $state/previous; fi
    sync -f /usr/lib /usr/local
    ! systemd || systemctl daemon-reload
    stop
    start "$1"
}

# SECONDS. Writes nothing before its end, so it also goes back when the connection is lost.
step_switch() {
    ! why=$({ put_programs && stop && start "$1"; } 2>&1) || return 0
    worse=$(step_back "$1" 2>&1) || fail "the upgrade failed, and so did the rollback: $worse"
    fail "rolled back to the previous binaries: $why"
}

step_remove() { # [--keep-volumes]; install.sh is on standard input
    installer=$(cat)
    is_ours
    os_image || ! systemd || systemctl disable wherry >/dev/null 2>&1 || true
    stop
    [ ! "$kind" ] || [ ! -e "$data/identity" ] ||
        quietly "$wherry" uninstall --yes --data "$data" --run "$run" ${cgroup:+--cgroup-parent "$cgroup"} "$@"
    case $kind in
    package) quietly dpkg --purge wherry-vm wherry ;;
    archive) PREFIX=$prefix sh -c "$installer" install.sh uninstall ;;
    esac
    os_image || groupdel wherry 2>/dev/null || true
    [ ! -e $state/firewall ] || quietly sh $state/firewall || note "ports 7400, 7401 and 17400 to 17655 may still be open in the firewall"
    ! grep -qxF "$no_autoload_text" $no_autoload 2>/dev/null || rm $no_autoload
    # Somebody may have come to use them, so the last word is theirs.
    if [ -s $state/packages ] && xargs apt-mark auto <$state/packages >/dev/null 2>&1; then
        note "run 'apt autoremove' on the machine to remove the packages that were installed for Wherry"
    fi
    if [ "$1" ] && [ -e $state/before-upgrade.backup ]; then
        install -Dm 600 $state/before-upgrade.backup "$data/backups/before-upgrade.backup"
    fi
    rm -rf $state $pid_file $log $settings.dpkg-dist
    os_image || return 0
    start 120
    note "the machine keeps its OS image, and can be added to a cluster again"
}

# --- the OS image: deploy/os/slots/ -------------------------------------------------------------------

step_slots() { wherry-slot "$@"; }

step_os_prepare() { # BYTES of the update, which must not take the space that the daemon needs
    rm -rf $stage
    needed=$(($1 / 1048576 + 300)) free=$(free_mb $state)
    [ "${free%% *}" -ge $needed ] || fail "not enough disk space: ${free%% *} MiB free on ${free#* }, $needed MiB required"
    mkdir -p $stage/os
}

step_os_append() { cat >>"$stage/os/$1"; } # FILE: a piece of it is on standard input
step_os_staged() { wherry-slot "$1" $stage/os; }

step_os_reboot() { # try|rollback SECONDS
    wherry-slot "$@"
    systemctl --no-block reboot
}
