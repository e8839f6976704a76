#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The first process of a guest that is a node (lib.sh). Its argument is "N,PREFIX,LAB".
IFS=, read -r n prefix lab <<<"$1"
export DATA=/var/lib/$lab/$n RUN=/run/$lab/$n
export PATH=$DATA/programs:/usr/local/bin:/usr/sbin:/usr/bin WHERRY_HOST=unix:///run/$lab/$n/wherry.sock
set +h # the programs may be deleted
options=(--name "n$n" --data "$DATA" --run "$RUN" --address "$prefix.$n")
mkdir -p "$DATA" "$RUN" /mnt /var/{lock,log,lib/drbd} /run/{lock,sshd}
mount --bind /data "$DATA"
ip -batch - <<IP
link set lo up
addr add $prefix.$n/24 dev eth0
link set eth0 up
route add default via $prefix.254
IP
# What 'wherry machine add' leaves on a machine without systemd.
echo "WHERRY_NODE_OPTIONS=\"${options[*]}\"" >/etc/default/wherry
ln -s /dev/console /var/log/wherry.log
ln -s /proc/self/fd /dev/fd

# While $DATA/killed-at exists, the daemon is killed at each step on a volume that is not yet listed there.
kill_at_steps() {
    local line
    while IFS= read -r line; do
        echo "$line"
        [[ -e $DATA/killed-at && $line =~ INFO\ volume:\ (.*) && $(<"$DATA/killed-at") != *"${BASH_REMATCH[1]};"* ]] || continue
        kill -KILL "$(</run/wherry.pid)"
        echo "${BASH_REMATCH[1]};" >>"$DATA/killed-at"
    done
}

# The test's way in. The lab's switch leads nowhere else. nc ignores SIGCHLD, which breaks wait().
nc -ll -p 7000 -e /usr/bin/env --default-signal=CHLD bash &
while :; do
    if [ ! -e /run/paused ] && [ ! -e "$DATA/paused" ]; then
        wherry node "${options[@]}" > >(kill_at_steps) 2>&1 &
        echo $! >/run/wherry.pid
        wait $!
    fi
    sleep 0.5
done
