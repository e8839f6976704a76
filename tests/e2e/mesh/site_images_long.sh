#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An image crosses a slow link once. Hosts 3 to 5 are behind it; the bytes on the link are counted.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/network/weak_link.sh"
. "$top/tests/e2e/lib/registries/versions.sh"
begin site-images 0
registry=$PREFIX.254:5079
for n in 1 2 3 4 5; do host_up $n --plain-http "$registry"; done
weak_link home 3 4 5 || { failed=1; exit; }
weak_link_set home delay=10 rate=16000
cluster_form 1 2 3 4 5 || { failed=1; exit; }
mkdir -p "$LAB_DATA/work/root" && cd "$LAB_DATA/work" || exit
export TMPDIR=$PWD

fresh() { # fresh NAME [BYTES]: an image that no node has a byte of
    rm -f root/* && head -c "${2:-8000000}" /dev/urandom | split -b 40000 - root/ && archive "$1"
}
pull() { w "$1" image pull "$(cat bound)" >"pull$1" 2>&1 || ! tail -3 "pull$1"; }
together() { # together N...: all pull at the same moment
    local n pids=() status=0
    for n; do
        pull "$n" &
        pids+=($!)
    done
    for n in "${pids[@]}"; do wait "$n" || status=1; done
    return "$status"
}
crosses() { # crosses in|out PERCENT COMMAND...: at most that much of the layer's size passes the link
    local before percent
    before=$(weak_link_bytes home "$1")
    "${@:3}" || return
    percent=$((100 * ($(weak_link_bytes home "$1") - before) / $(stat -c %s layer)))
    echo "$percent % of the layer crossed the link: $*" | tee -a "$LAB_RUN/measured"
    [ "$percent" -le "$2" ]
}
loaded() { fresh "localhost:1/$1:1" "${2:-}" && load_archive 1; }

loaded by-rtt
test_case "without labels, three nodes behind a slow link fetch a layer once" crosses in 130 together 3 4 5

weak_link_set home delay=0
for n in 1 2; do w 1 node label "n$n" site=cloud; done >/dev/null
for n in 3 4 5; do w 1 node label "n$n" site=home; done >/dev/null
caught_up 1 2 3 4 5
loaded by-label
test_case "so do the nodes of one site" crosses in 130 together 3 4 5
head -c 1000000 /dev/urandom >>root/ac && archive localhost:1/by-label:2 && load_archive 1
test_case "a delta crosses once" crosses in 28 together 3 4 5
loaded later && pull 3
test_case "a node that comes later takes it from its neighbor" crosses in 5 pull 4

mounted() {
    mkdir -p project/files && cp layer project/files/ &&
        echo 'services: {f: {image: demo/busybox:1, command: [sleep, "1000"], stop_grace_period: 0s, volumes: ["./files:/files:ro"], deploy: {mode: global}}}' >project/compose.yaml &&
        w 1 deploy -f project/compose.yaml files &&
        running_is 1 files.f 5
}
load busybox 1 2 3 4 5
fresh unused:1
test_case "mounted files cross once" crosses in 130 mounted
w 1 rm --yes files >/dev/null 2>&1
fresh shop:1 && echo shop:1 >bound
pushed() { w 1 push -f image.tar shop:1 && together 3 4 5; } # the push's second copy may go there too
test_case "a pushed image crosses once" crosses in 130 pushed

trap 'count_exit; registry_stop; finish' EXIT
registry_start "$registry"
fresh "$registry/app:1" && publish "$registry/app:1" && echo "$registry/app:1" >bound
out_before=$(weak_link_bytes home out)
test_case "a site downloads a layer from the registry once" crosses in 130 together 1 2 3 4 5
test_case "and does not upload it to the other site" test $(($(weak_link_bytes home out) - out_before)) -lt 2000000

receives() { [ -n "$(find "$LAB_DATA/$1/images/ingest" -name "*$(sum_of layer)*" -size +500k)" ]; }
takeover() { # takeover SIGNAL: host 3 begins, and gets the signal while the others wait for it
    local first rest status
    pull 3 &
    first=$!
    wait_for 20 "the first pieces" receives 3 || return
    together 4 5 &
    rest=$!
    sleep 1
    kill "-$1" "$(daemon_pid 3)"
    wait "$rest"
    status=$?
    [ "$1" != STOP ] || kill -KILL "$(daemon_pid 3)"
    wait "$first"
    return "$status"
}
for signal in KILL STOP; do
    loaded "after-${signal,,}" 12000000
    test_case "one neighbor takes over from a node that gets SIG$signal" crosses in 190 takeover $signal
    daemon_start 3
    caught_up 3
done

weak_link_set home delay=75 loss=2 rate=2000
loaded lossy 5000000
test_case "it crosses once at 150 ms, 2 % loss and 2 Mbit/s" crosses in 140 together 3 4 5
cat "$LAB_RUN/measured"
exit
