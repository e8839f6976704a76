#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# TLS connections to and from a node whose clock is wrong by years, so that certificates seem to have
# expired or not to be valid yet. For what the cluster does about it, see tests/sim/staged/clock.c.
. "$(dirname "$0")/../lib.sh"

faketime=$(find /usr/lib -name libfaketime.so.1 | head -1)
[ -n "$faketime" ] || { echo "FAIL clock: libfaketime is not installed: make deps-test"; exit 1; }

# Host 1's daemon has a clock that this file sets, read again every second. The time since boot is
# as it is.
begin clock 0
off() { echo "$1" >"$LAB_RUN/time"; }
off +0
WHERRY_REAL=$WHERRY
printf '#!/bin/bash\nexec env LD_PRELOAD=%q FAKETIME_TIMESTAMP_FILE=%q FAKETIME_CACHE_DURATION=1 \\\n%s "$@"\n' \
    "$faketime" "$LAB_RUN/time" \
    "FAKETIME_DONT_FAKE_MONOTONIC=1 DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1 $WHERRY" >"$LAB_RUN/wherry-off"
chmod +x "$LAB_RUN/wherry-off"
start_1() { WHERRY=$LAB_RUN/wherry-off daemon_start 1; }
host_net 1
start_1
host_up 2
host_up 3
cluster_form 1 2 3 || exit 1

wait_for 30 "three voters" survives_a_loss

shown_by_all() { # shown_by_all DAYS: the offset of n1's clock
    local n
    for n in 1 2 3; do
        w $n node ls --json | jq -e ".[] | select(.name == \"n1\") | .clock_offset_ms / 86400000 | round == $1" || return 1
    done
}

off +1100d
test_case "all see that the clock of n1 is ahead" wait_for 30 "1100 days" shown_by_all 1100
daemon_stop 2
daemon_start 2
caught_up 2
# Without n3, every change needs the new connection between n1 and n2.
daemon_stop 3
test_case "it connects to a node that has restarted" wait_for 40 "a change" w 1 token -q
daemon_start 3
caught_up 3

daemon_stop 1
off -1100d
start_1
test_case "it rejoins after a start with a clock that is behind" wait_for 30 "all up" members_up 2 3
test_case "all see that too" wait_for 30 "-1100 days" shown_by_all -1100
remote=$(w 2 token create -q)
caught_up 1
from_outside() { WHERRY_TOKEN=$remote "$WHERRY_REAL" -H "$PREFIX.1" status --json; }
test_case "it is called from outside" wait_for 20 "an answer" from_outside
client_off() { says 'clock' env WHERRY_TOKEN="$remote" LD_PRELOAD="$faketime" FAKETIME=-1100d "$WHERRY_REAL" -H "$PREFIX.2" status; }
test_case "a caller whose own clock is off is told so" client_off
finish
