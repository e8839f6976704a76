#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Disks fill up: a leader hands leadership on, a follower takes no more entries, reads go on; where
# nobody has room changes are refused with the reason. With room again all goes on by itself.
. "$(dirname "$0")/lib.sh"

begin_disks full 3 200
favour 1 2 3
write() { # write N NAME: an entry through member N
    w "$1" deploy --detach -f "$(
        compose "$2" <<YAML
name: $2
services:
  none: {image: "demo/none:1", pull_policy: never, deploy: {replicas: 0}}
YAML
    )"
}
index() { w "$1" status --json 2>/dev/null | jq '.[0].index'; }
has() { w "$1" ls --json 2>/dev/null | jq -r '.[].stack' | grep -qx "$2"; }
# leave N KIB: fill host N's disk but for so much
leave() {
    local free
    free=$(df --output=avail -k "$LAB_DATA/$1" | tail -1)
    fallocate -l $((free - $2))K "$LAB_DATA/$1/filler"
}
room() { rm -f "$LAB_DATA/$1/filler"; }
warned() { w "$1" status --json 2>/dev/null | jq -e '.[0].warnings[]' 2>/dev/null | grep -q "disk of n$2 is full"; }
not_warned() { ! warned "$@"; }
leads() { [ "$(leader "$1")" = "$2" ]; }
leads_not() { leader "$1" | grep -vx "$2"; }
alike() { [ "$(index 1)" = "$(index 2)" ] && [ "$(index 2)" = "$(index 3)" ]; }
listed_full() { [ "$(w "$1" node ls --json 2>/dev/null | jq -r '[.[] | select(.disk_full) | .name] | join(" ")')" = "$2" ]; }

has_reserve() { [ "$(stat -c %s "$LAB_DATA/$1/reserve")" = $((16 << 20)) ]; }

test_case "there is room" write 1 first
test_case "a reserve was made" wait_for 30 "the reserve" has_reserve 1
test_case "all have it" wait_for 30 "the same index" alike

# --- in the cluster's first election, when a node stores its second term ---
old=$(leader 1)
one=$(follower "$old" 1 2 3)
other=$(seq 3 | grep -vx -e "$old" -e "$one")
use_up() { # use_up N: to the last block, also those that a sync brings back
    local size=
    while [ "$size" != "$(stat -c %s "$LAB_DATA/$1/filler")" ]; do
        size=$(stat -c %s "$LAB_DATA/$1/filler")
        sync -f "$LAB_DATA/$1"
        dd if=/dev/zero bs=1k >>"$LAB_DATA/$1/filler" 2>/dev/null
    done
}
wait_for 30 "the reserve" has_reserve "$one"
leave "$one" 1000 && use_up "$one"
wait_for 30 "a part of the reserve" not has_reserve "$one"
use_up "$one"
daemon_kill "$old"
test_case "a node without a free block votes" wait_for 30 "another leader" leads_not "$other" "$old"
test_case "and goes on running" daemon_alive "$one"
room "$one"
daemon_start "$old" && favour "$old"
test_case "all three catch up" wait_for 30 "the same index" eval 'members_up "$other" 3 && listed_full "$other" "" && alike'

# --- the leader's ---
old=$(leader 1)
other=$(follower "$old" 1 2 3)
leave "$old" 20000
test_case "the leader's disk is full: it says so" wait_for 30 "the warning" warned "$old" "$old"
test_case "another one leads" wait_for 30 "another leader" leads_not "$other" "$old"
test_case "all know whose disk it is" wait_for 30 "its name" listed_full "$other" "n$old"
test_case "changes go on" write "$other" second
test_case "and are in the others" wait_for 30 "the change" has "$other" second
test_case "the full one says why it cannot read what is new" says "disk of n$old is full" w "$old" ls
test_case "the full one still answers from its copy" w "$old" ls --stale
room "$old"
test_case "with room again it catches up" wait_for 30 "the same index" alike
test_case "and is listed as before" wait_for 30 "none full" listed_full "$old" ""
test_case "it reads what it missed" has "$old" second

# --- a follower's ---
lead=$(leader 1)
one=$(follower "$lead" 1 2 3)
leave "$one" 20000
test_case "a follower's disk is full: it says so" wait_for 30 "the warning" warned "$one" "$one"
at=$(index "$one")
for i in 1 2 3 4 5; do write "$lead" "f$i" >/dev/null; done
test_case "changes go on without it" has "$lead" f5
test_case "it takes none" [ "$(index "$one")" = "$at" ]
test_case "and stays a member that is up" [ "$(w "$lead" node inspect "n$one" --json | jq -r '.[0].status')" = up ]
test_case "the leader stays" leads "$lead" "$lead"
# To the last block, and a start on it.
room "$one"
daemon_kill "$one" # first, or it might give up its reserve, and dd would take that too
leave "$one" 1000
dd if=/dev/zero of="$LAB_DATA/$one/filler2" bs=64k 2>/dev/null
daemon_start "$one"
answers() { [ -n "$(index "$1")" ]; }
test_case "killed with no block left it starts again" wait_for 30 "an answer" answers "$one"
test_case "and says why it stands still" wait_for 30 "the warning" warned "$one" "$one"
rm -f "$LAB_DATA/$one/filler2"
room "$one"
test_case "with room again it has all" wait_for 60 "the same index" alike
test_case "its reserve is there again" wait_for 30 "the reserve" has_reserve "$one"

# --- all of them ---
# The leader's is last. Otherwise it would hand over, and a node that is full by then would miss the new
# leader's first entry, and so complain that its own state is out of date.
wait_for 30 "all nodes up" members_up 1 3
wait_for 30 "the same index" alike
lead=$(leader 1)
for n in $(seq 3 | grep -vx "$lead") "$lead"; do
    leave "$n" 20000
    wait_for 30 "the warning" warned "$lead" "$n"
done
refused() { says "cannot accept changes: leader n[123] has [0-9]+ MiB free in $LAB_DATA/[123] but needs" write "$(leader 1)" refused; }
test_case "no disk has room: changes are refused, and why" wait_for 40 "the reason" refused
lead=$(leader 1)
other=$(follower "$lead" 1 2 3)
refused_here() { says "cannot accept changes: leader n[123] has [0-9]+ MiB free" write "$other" refused; }
test_case "also those that come through another member" wait_for 40 "the reason" refused_here
test_case "reads go on" has "$lead" f5
test_case "the refused one was not done" has_but_lacks '"stack": *"f5"' '"stack": *"refused"' w "$lead" ls --json
for n in 1 2 3; do room $n; done
test_case "with room again changes are taken" wait_for 40 "a change" write 1 last
test_case "all agree" wait_for 30 "the same index" alike
test_case "nothing acknowledged is lost" [ "$(w 2 ls --json | jq -r '[.[].stack] | sort | join(" ")')" = "f1 f2 f3 f4 f5 first last second" ]

# --- what is kept for root ---
as_df() { # no more than df has, but for what the daemon has written since
    local free
    free=$(w 4 status --json | jq '.[0].members[0].disk_free_bytes')
    [ "$free" -gt 0 ] && [ "$free" -lt $(($(df --output=avail -B1 "$LAB_DATA/4" | tail -1) + 8000000)) ]
}
disk_make 4 200 20
host_up 4
w 4 init >/dev/null
test_case "free is what df says" wait_for 10 "the same" as_df
disks_finish
