#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The OS image from its build to a running node: first boot, reboot, bad settings and bad disks.
# shellcheck disable=SC2317,SC2016
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
os_begin osimage 1
os_image
cd "$home" || exit 1
export MTOOLS_SKIP_CHECK=1

seed() { laptop os seed "$@"; }
disk() { echo "-drive if=none,id=$1,format=raw,file=$home/$1.img -device virtio-blk-pci,drive=$1"; }
is_up() { laptop node ls --format '{name}:{status}' | grep -x "$1:up"; }
sum() { sfdisk -d "$1" && head -c 2M "$1" | cksum; }

# --- a seeded disk ------------------------------------------------------------------------------------

test_case "the root is at most 300 MB" test "$(stat -c %s "$os/root.erofs")" -le 300000000
test_case "the packages are listed" grep -E '^haproxy [0-9]' "$os/packages"
test_case "a disk is seeded" seed "$os/disk.img" --name attic --label zone=a
token=$(mtype -i attic.img@@1M ::/wherry.conf | sed -n 's/^TOKEN=//p')
guest_boot 1 attic.img
test_case "the node joins, and its console says so" guest_shows 1 'State: +in cluster [0-9a-f]+.?$'
[ $failed = 0 ] || exit
test_case "with its address from DHCP" guest_shows 1 "Address: +$(guest_address 1)"
test_case "it has its name and label" prints '^attic$' laptop node ls -q --filter label=zone=a
test_case "the cluster knows its image" prints "^$(sed -n 's/^VERSION=//p' "$os/manifest")\$" \
    laptop node inspect attic --format '{os_image.version}'
test_case "its first boot ends" wait_for 100 "the join" slowly guest 1 '! systemctl -q is-active wherry-join'
test_case "no unit has failed" guest 1 'systemctl is-system-running --wait || ! systemctl --failed'
test_case "the token is nowhere on its boot partition" \
    eval '[ -s attic.img ] && head -c 513M attic.img | exits 1 grep -qaF "${token:-TOKEN}"'
used=$(guest 1 free -b | awk '/^Mem/ {print int($3 / 1e6)}')
echo "     The root has $(($(stat -c %s "$os/root.erofs") / 1000000)) MB, and the idle system uses $used MB of memory."
test_case "the idle system uses at most 160 MB" test "${used:-999}" -le 160
test_case "it uses the name server from DHCP" prints "^$PREFIX.9 " guest 1 getent hosts laptop.test
test_case "systemd holds the watchdog" guest 1 'ls -l /proc/1/fd | grep watchdog'
test_case "/usr is read-only" says 'Read-only' guest 1 touch /usr/x

mkdir app
cat >app/Dockerfile <<'END'
FROM demo/busybox:1
RUN echo built >/built
END
cat >app/compose.yaml <<'END'
services:
  web:
    image: demo/busybox:1
    pull_policy: never
    command: [sh, -c, 'trap "echo stopped >>/data/log; exit" TERM; echo started >>/data/log; httpd -h /data; sleep 1d & wait']
    volumes: [data:/data]
    ports: ['8080:80']
    deploy: {placement: {constraints: [node.hostname == attic]}}
volumes: {data: {}}
END
served() { [ "$(in_host 9 curl -fsS -m 20 "http://$(guest_address 1):8080/log" | xargs)" = "$1" ]; }
load busybox 1
test_case "it runs a task with a volume and a port" eval 'laptop deploy -d -f app/compose.yaml && wait_for 100 "the task" slowly served started'
test_case "it builds an image" eval 'guest 1 "mkdir -p /root/app && echo $(base64 -w0 app/Dockerfile) | base64 -d >/root/app/Dockerfile &&
    echo \"services: {built: {build: .}}\" >/root/app/compose.yaml && cd /root/app && wherry build"'
test_case "files are changed" guest 1 'echo x >/etc/change && echo x >/srv/change && sed -i s/zone=a/zone=b/ /etc/default/wherry'
machine_id=$(guest 1 cat /etc/machine-id)
guest_monitor 1 system_powerdown
test_case "the power button shuts it down" wait_for 100 "the shutdown" slowly not guest_runs 1
guest_off 1

# --- a reboot, with a larger disk, a typo, and a second disk with the image ---------------------------

truncate -s 8G attic.img
printf '\xef\xbb\xbfname = attic\r\nAdress = 192.0.2.7/24\r\n' | mcopy -o -i attic.img@@1M - ::/wherry.conf
cp --sparse=always "$os/disk.img" second.img
second=$(sum second.img)
# shellcheck disable=SC2046
guest_boot 1 attic.img $(disk second)
test_case "the console names the typo" guest_shows 1 "wherry.conf:2: unknown key 'ADRESS' .did you mean ADDRESS"
test_case "and the second disk" guest_shows 1 '/dev/vd. also has a Wherry image'
test_case "the node is back with its last valid settings and its host key" eval 'guest_await 1 && wait_for 100 "the node" slowly is_up attic'
test_case "the volume is there, and its task was stopped cleanly" wait_for 100 "the task" slowly served 'started stopped started'
test_case "the change to /etc is gone, and that to /srv is not" guest 1 'test ! -e /etc/change && test -e /srv/change'
test_case "the daemon has its new options" prints '^attic$' laptop node ls -q --filter label=zone=b
test_case "the machine ID is the same" prints "^${machine_id:-none}\$" guest 1 cat /etc/machine-id
test_case "the journal shows a clean shutdown" guest 1 'journalctl -b -1 -u wherry-containers | grep Stopped &&
    grep clean /run/wherry-os/mount-data.log && ! grep recovering /run/wherry-os/mount-data.log'
test_case "the data partition has grown" guest 1 'test $(df -m --output=size /var | tail -n 1) -gt 5000'
guest_off 1
test_case "the second disk is untouched" test "$(sum second.img)" = "$second"

# --- disks that it must refuse ------------------------------------------------------------------------

cp --sparse=always attic.img clone.img
# shellcheck disable=SC2046
guest_boot 1 attic.img $(disk clone)
test_case "a clone of the disk stops the boot" guest_shows 1 'Two disks have the same image: /dev/vda and /dev/vdb'
guest_off 1
test_case "and neither was written to" cmp -n 3G attic.img clone.img
rm attic.img clone.img

truncate -s 3G second.img
guest_boot 2 second.img
test_case "a small disk stops the boot" guest_shows 2 'too small: it has 3221 MB, and needs 4 GB'
guest_off 2

# --- a wrong token, written on Windows to a CD --------------------------------------------------------

mkdir cd
printf 'Name = shed\r\nssh_key = %s\r\njoin = %s\r\ntoken = %s\r\n' "$(cat .ssh/id_ed25519.pub)" "$PREFIX.1" "${token%????????}00000000" |
    iconv -t UTF-16 >cd/user-data
xorriso -as mkisofs -quiet -V cidata -r -o cd.iso cd 2>/dev/null
cp --sparse=always "$os/disk.img" shed.img
GUEST_DISK=ide-hd,bus=ide.0 guest_boot 3 shed.img -drive if=none,id=cd,media=cdrom,file=cd.iso -device ide-cd,drive=cd,bus=ide.1
test_case "a wrong token is explained, on a SATA disk" eval 'guest_shows 3 "cannot join.*token" && guest_shows 3 "after TOKEN= in user-data"'
test_case "'machine add' joins that node" eval 'laptop machine add "root@$(guest_address 3)" && is_up shed'
guest_off 3
rm shed.img

# --- a Dockerfile, and the first node of a cluster by NoCloud -----------------------------------------

mkdir custom
echo extra >custom/extra
printf 'FROM wherry-os\nCOPY extra /opt/\nRUN cp /opt/extra /var/lib/extra\n' >custom/Dockerfile
test_case "a root that is not built on the base is refused" says "begin its Dockerfile with 'FROM wherry-os'" \
    os_build refused --from "$images/busybox.tar"
test_case "a Dockerfile is built" os_build custom/os --from custom --tag custom
test_case "a NoCloud volume is seeded" seed --nocloud --init --name first --address "$PREFIX.104/24" --gateway "$PREFIX.9" --dns "$PREFIX.9"
# DHCP would give guest 5 another address.
# shellcheck disable=SC2046
GUEST_DISK=nvme,serial=1 guest_boot 5 custom/os/disk.img $(disk first-cidata)
test_case "the first node creates a cluster, on an NVMe disk" guest_shows 5 'State: +in cluster [0-9a-f]+.?$'
test_case "the laptop logs in at its static address" prints 'has 1 node' laptop machine add --context new "root@$PREFIX.104"
test_case "it has the Dockerfile's files" guest 4 'cmp /opt/extra /var/lib/extra'
guest_off 5
test_case "a build keeps a disk that has booted" says 'has been booted' os_build custom/os
