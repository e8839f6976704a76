#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The previous release writes every kind of storage, and the cluster is upgraded. Then the operations of
# storage.sh follow in a random order, on random nodes. SEED repeats a sequence, and STEPS sets its length.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/storage/lib.sh
. "$top/tests/e2e/lib/storage/lib.sh"
name=storage-random
# shellcheck source=tests/release/previous.sh
. "$top/tests/release/previous.sh"

has_new_level() { w 1 status --json | jq -e ".[0].level > $previous_level"; }

upgrade() {
    local n
    for n in 2 3 1; do
        node_use "$n" "${WHERRY%/*}"
        op_daemon_restart "$n" || return 1
    done
    wait_for 30 "the new feature level" has_new_level && each expect_kept
}

storage_begin random "$previous"
client=$WHERRY
test_case "every kind of storage through: upgrade from $RELEASE" upgrade
run_table restart

seed=${SEED:-$RANDOM}
echo "SEED=$seed"
mapfile -t rows < <(operations "")
# The whole sequence is drawn first, so that nothing else can change it.
RANDOM=$seed
steps=()
for _ in $(seq "${STEPS:-20}"); do steps+=("${rows[RANDOM % ${#rows[@]}]} $((RANDOM % 3 + 1))"); done
for step in "${steps[@]}"; do
    test_case "random step: ${step% *} on n${step#* }" operate "${step% *}" "${step#* }"
    [ "$failed" = 0 ] || exit 1
done
finish_nodes
