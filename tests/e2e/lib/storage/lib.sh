# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# shellcheck disable=SC2154
# What the tests of storage x operations share, after tests/e2e/lib.sh.

# shellcheck source=tests/e2e/lib/offsite/restore.sh
. "$top/tests/e2e/lib/offsite/restore.sh"
# shellcheck source=tests/e2e/lib/storage/nodes.sh
. "$top/tests/e2e/lib/storage/nodes.sh"
# shellcheck source=tests/e2e/lib/storage/kinds.sh
. "$top/tests/e2e/lib/storage/kinds.sh"
# shellcheck source=tests/e2e/lib/storage/operations.sh
. "$top/tests/e2e/lib/storage/operations.sh"
