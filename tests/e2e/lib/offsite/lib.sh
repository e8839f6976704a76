# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# Real targets for off-site backups, in a lab that is up (tests/e2e/lib.sh). KIND is s3 (rclone), sftp
# (OpenSSH) or directory. Each is a host of the lab and goes down with it. Its files are in memory.
#
#   offsite_pick_remote          sets $remote to s3, or to sftp if no S3 server can be had
#   offsite_pick_kinds           sets the array $kinds to all that can be had
#   offsite_start KIND           also after offsite_stop, with the same files
#   offsite_stop KIND            connections are refused; a directory is unmounted
#   offsite_url KIND [NAME]      of a repository there
#   offsite_dir KIND [NAME]      where its files are on this machine
#   offsite_options KIND         the options of wherry that name the credentials, one a line
#   offsite_restic KIND KEY-FILE ARGUMENT...     plain restic, on the repository $OFFSITE_NAME
#   offsite_slow KIND KBITS      limits a server's link; 0 lifts the limit
#   offsite_freeze KIND, offsite_thaw KIND       a server stops answering
#   offsite_fill KIND [KBYTES], offsite_unfill KIND      only so much space is left
#   offsite_damage KIND [NAME]   overwrites bytes in the largest pack, and prints its path
#
# The S3 keys are exported as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. The SSH key is the file
# $LAB_DATA/offsite/ssh_key, beside known_hosts.

# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"

export AWS_ACCESS_KEY_ID=test-key AWS_SECRET_ACCESS_KEY=only-a-test-secret AWS_DEFAULT_REGION=us-east-1
OFFSITE_NAME=repo
OFFSITE_SIZE=${OFFSITE_SIZE:-2g}

offsite_host() {
    case $1 in
    s3) echo 201 ;;
    sftp) echo 202 ;;
    directory) echo 203 ;;
    esac
}

offsite_store() { echo "$LAB_DATA/$(offsite_host "$1")/store"; }

offsite_dir() { echo "$(offsite_store "$1")/backups/${2:-$OFFSITE_NAME}"; }

offsite_url() {
    case $1 in
    s3) echo "s3:http://$PREFIX.201:9000/backups/${2:-$OFFSITE_NAME}" ;;
    sftp) echo "sftp:backup@$PREFIX.202:$(offsite_dir "$@")" ;;
    directory) echo "$LAB_DATA/203/share/backups/${2:-$OFFSITE_NAME}" ;;
    esac
}

offsite_options() {
    [ "$1" != sftp ] || printf '%s\n' --ssh-key "$LAB_DATA/offsite/ssh_key" --known-hosts "$LAB_DATA/offsite/known_hosts"
}

# Prints the path of an rclone that has 'serve s3'. Debian's is too old.
offsite_rclone() {
    local rclone own=$top/build/rclone
    flock 9
    for rclone in $(type -ap rclone) "$own/bin/rclone"; do
        "$rclone" serve s3 --help 2>/dev/null | grep -q -- --auth-key && echo "$rclone" && return
    done
    command -v micromamba >/dev/null && micromamba create -q -y -p "$own" -c conda-forge rclone >&2 && echo "$own/bin/rclone"
} 9>"$top/build/rclone.lock"

offsite_pick_remote() {
    remote=s3
    offsite_rclone >/dev/null && return
    remote=sftp
    echo "skip $name: S3 needs rclone 1.65 or newer on PATH, or micromamba; using SFTP"
}

offsite_pick_kinds() {
    offsite_pick_remote
    kinds=(directory sftp)
    [ "$remote" != s3 ] || kinds+=(s3)
}

# offsite_serve N COMMAND...: killing the process in N.pid ends all that COMMAND started
offsite_serve() {
    setsid nsenter --net="/run/netns/$LAB-$1" unshare --mount --pid --kill-child "${@:2}" >>"$LAB_RUN/$1.log" 2>&1 </dev/null &
    echo $! >"$LAB_RUN/$1.pid"
    disown
}

offsite_listens() { [ -n "$(in_host "$1" ss -Hltn)" ]; }

offsite_make_keys() {
    local keys=$LAB_DATA/offsite
    [ ! -d "$keys" ] || return 0
    mkdir "$keys"
    ssh-keygen -q -t ed25519 -N '' -f "$keys/ssh_key"
    ssh-keygen -q -t ed25519 -N '' -f "$keys/host_key"
    echo "$PREFIX.202 $(cut -d' ' -f1,2 "$keys/host_key.pub")" >"$keys/known_hosts"
}

offsite_start() {
    local n store rclone
    n=$(offsite_host "$1") store=$(offsite_store "$1")
    if [ ! -d "$store" ]; then
        host_net "$n"
        mkdir -p "$store" && mount -t tmpfs -o "size=$OFFSITE_SIZE,mode=755" offsite "$store" && mkdir "$store/backups" || return 1
    fi
    case $1 in
    s3)
        rclone=$(offsite_rclone) || return 1
        # With a short cache it notices what a test does to its files. With none, its timers spin.
        offsite_serve "$n" "$rclone" serve s3 --config /dev/null --addr "$PREFIX.$n:9000" --dir-cache-time 200ms \
            --auth-key "$AWS_ACCESS_KEY_ID,$AWS_SECRET_ACCESS_KEY" "$store"
        ;;
    sftp)
        unpack_sshd "$top/build/sshd" && offsite_make_keys && chown 64003 "$store/backups" || return 1
        offsite_serve "$n" "$top/tests/e2e/lib/offsite/sshd.sh" "$top/build/sshd" "$LAB_DATA/offsite"
        ;;
    directory)
        mkdir -p "$LAB_DATA/$n/share" && mount --bind "$store" "$LAB_DATA/$n/share"
        return
        ;;
    esac
    wait_for 20 "the $1 server" offsite_listens "$n"
}

offsite_stop() {
    local n
    n=$(offsite_host "$1")
    [ "$1" != directory ] || { umount -l "$LAB_DATA/$n/share"; return; }
    daemon_kill "$n" && wait_for 20 "the end of the $1 server" not offsite_listens "$n"
}

offsite_restic() {
    local keys=$LAB_DATA/offsite
    restic --no-cache -r "$(offsite_url "$1")" --password-file "$2" -o "sftp.command=ssh -F /dev/null -i $keys/ssh_key \
        -o BatchMode=yes -o KexAlgorithms=curve25519-sha256 -o UserKnownHostsFile=$keys/known_hosts backup@$PREFIX.202 -s sftp" "${@:3}"
}

offsite_slow() {
    local n end
    n=$(offsite_host "$1")
    for end in "lan p$n" "$n eth0"; do
        tc -n "$LAB-${end% *}" qdisc del dev "${end#* }" root 2>/dev/null
        [ "$2" = 0 ] || tc -n "$LAB-${end% *}" qdisc add dev "${end#* }" root tbf rate "$2kbit" burst 16kb latency 200ms || return 1
    done
}

offsite_signal() { ip netns pids "$LAB-$(offsite_host "$2")" | xargs -r kill "-$1"; }
offsite_freeze() { offsite_signal STOP "$1"; }
offsite_thaw() { offsite_signal CONT "$1"; }

offsite_fill() {
    local store
    store=$(offsite_store "$1")
    echo x >"$store/filler" # a size of 0 means no limit
    mount -o "remount,size=$(($(df -k --output=used "$store" | tail -1) + ${2:-0}))k" "$store"
}

offsite_unfill() { mount -o "remount,size=$OFFSITE_SIZE" "$(offsite_store "$1")"; }

offsite_damage() {
    local size pack
    read -r size pack < <(find "$(offsite_dir "$@")/data" -type f -printf '%s %p\n' | sort -n | tail -1)
    printf 'damaged!' | dd of="$pack" bs=1 seek=$((size / 3)) conv=notrunc status=none && echo "$pack"
}
