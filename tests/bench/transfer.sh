#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Bulk data out of and into a container, on its own node and through another one. The baselines run back to back with it:
# a pipe, a chain of pipes, socat over TLS between the same two hosts, and 'docker exec' where dockerd is installed.
#
#   BENCH_ROUNDS=5 TRANSFER_MB=300 tests/bench/transfer.sh
# shellcheck disable=SC2317 # the transfers are called by name
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/lib.sh
. "$top/tests/e2e/lib.sh"
# shellcheck source=tests/bench/swarm_lib.sh
. "$top/tests/bench/swarm_lib.sh"
bytes=$((${TRANSFER_MB:-300} << 20)) pids=()
begin bench-transfer 2
trap 'kill "${pids[@]}" 2>/dev/null; [ -z "${has_docker:-}" ] || dockerd_stop 3; lab_down' EXIT
samples_begin transfer
load busybox 1 2 >/dev/null

w 1 deploy -f "$(compose app <<YAML
name: app
services:
  box:
    image: demo/busybox:1
    command: [sh, -c, "head -c $bytes /dev/urandom >/data/file; touch /ready; exec httpd -f -p 80 -h /data"]
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.hostname == n1]}}
  logger:
    image: demo/busybox:1
    command: [sh, -c, "yes $(printf '%0199d' 0) | head -c $((bytes / 10)); touch /ready; exec sleep 100000"]
    logging: {options: {max-size: 1g}}
    deploy: {placement: {constraints: [node.hostname == n1]}}
volumes: {data: {}}
YAML
)" >/dev/null || exit 1
for service in box logger; do wait_for 60 "the data" w 1 exec app.$service.1 test -e /ready || exit 1; done
file=$(find "$LAB_DATA/1/volumes/app_data" -name file)

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bench -keyout "$LAB_RUN/tls.pem" -out "$LAB_RUN/tls.pem" 2>/dev/null
nsenter --net="/run/netns/$LAB-1" socat -U "OPENSSL-LISTEN:4433,fork,reuseaddr,cert=$LAB_RUN/tls.pem,verify=0" "OPEN:$file" &
pids+=($!)
WHERRY_HOST=unix://$LAB_RUN/2/wherry.sock nsenter --net="/run/netns/$LAB-2" "$WHERRY" service port-forward app.box.1 8080:80 >/dev/null &
pids+=($!)
wait_for 10 "the forwarded port" in_host 2 curl -sfI --noproxy '*' http://127.0.0.1:8080/file || exit 1

docker_up() {
    host_net 3 && dockerd_start 3 && skopeo copy -q "oci-archive:$images/busybox.tar" "docker-archive:$LAB_RUN/busybox.tar:bench/busybox:1" &&
        engine 3 load -qi "$LAB_RUN/busybox.tar" && engine 3 run -d --name box --network none -v "$file:/data/file:ro" bench/busybox:1 sleep 100000
}
if [ -x /usr/sbin/dockerd ]; then
    has_docker=yes
    docker_up >/dev/null || exit 1
fi

# Each prints what it has read. Busybox's cat would use sendfile(), which no database's dump does.
reader=(dd if=/data/file bs=65536 status=none)
pipe() { dd if="$file" bs=65536 status=none; }
relay() { dd bs=262144 status=none; }
relays() { pipe | relay | relay | relay; } # as many processes as pass on the output of exec
tls() { in_host 2 socat -u "OPENSSL:$PREFIX.1:4433,verify=0" -; }
docker_exec() { engine 3 exec box "${reader[@]}"; }
exec_near() { w 1 exec app.box.1 "${reader[@]}"; }
exec_far() { w 2 exec app.box.1 "${reader[@]}"; }
cp_far() { w 2 container cp app.box.1:/data/file -; }
export_far() { w 2 volume export --force app_data -; }
forward_far() { in_host 2 curl -s --noproxy '*' http://127.0.0.1:8080/file; }
logs_far() { w 2 logs app.logger.1; }
# These print how many bytes have arrived.
# shellcheck disable=SC2016 # the container expands it
counter=(sh -c 'echo $(($(dd of=/dev/null bs=65536 iflag=fullblock 2>&1 | sed -n "s/+0 records out//p") * 65536))')
input_near() { pipe | w 1 exec -i app.box.1 "${counter[@]}"; }
input_far() { pipe | w 2 exec -i app.box.1 "${counter[@]}"; }

measure() { # measure TRANSFER: sample its rate, and leave that in $measured
    local start got least=$bytes
    [ "$1" != logs_far ] || least=$((bytes / 10 / 200 * 200)) # whole lines
    start=$(now)
    if [[ $1 = input_* ]]; then got=$("$1"); else got=$("$1" | dd of=/dev/null bs=65536 2>&1 | sed -n 's/ bytes.*//p'); fi
    measured=$((got * 1000 / ($(now) - start)))
    [ "${got:-0}" -ge $least ] || { say "$1: only $got bytes have arrived"; exit 1; }
    sample "$1" "$measured"
}
compare() { # compare TRANSFER BASELINE
    local base
    measure "$2" && base=$measured && measure "$1"
    sample "$1_$2_ratio" "$(awk "BEGIN {print $measured / $base}")"
}
pairs=(exec_near/pipe relays/pipe exec_far/tls ${has_docker:+exec_near/docker_exec} input_near/pipe {input,cp,export,forward,logs}_far/tls)
for round in $(seq "$rounds"); do
    say "round $round of $rounds"
    for pair in ${TRANSFERS:-${pairs[@]}}; do
        compare "${pair%/*}" "${pair#*/}"
    done
done

rows() {
    cat <<'ROWS'
pipe|a pipe|MB/s|||
relays|a pipe through three more processes|MB/s||pipe|a pipe
tls|socat over TLS|MB/s|||
docker_exec|out of 'docker exec'|MB/s||pipe|a pipe
exec_near|out of exec, on its node|MB/s|> 0.6 x|pipe|a pipe
exec_far|out of exec, through another node|MB/s|> 0.8 x|tls|socat
input_near|into exec, on its node|MB/s||pipe|a pipe
input_far|into exec, through another node|MB/s||tls|socat
cp_far|container cp, through another node|MB/s||tls|socat
export_far|volume export, through another node|MB/s||tls|socat
forward_far|port-forward, through another node|MB/s||tls|socat
logs_far|logs, through another node|MB/s||tls|socat
ROWS
}
# shellcheck disable=SC2119
table
