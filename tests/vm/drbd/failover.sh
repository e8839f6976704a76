#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# PostgreSQL on a volume with two copies keeps every commit through a power cut and a partition.
# shellcheck source=tests/vm/drbd/lib.sh
. "$(dirname "$0")/lib.sh"
replicas_begin replicas

test_case "the database is created on an ordinary volume" create_shop
test_case "two copies are refused while no node has DRBD" says 'two nodes with DRBD' deploy_shop "$replicated"
test_case "the nodes boot with DRBD" replicas_boot
test_case "the volume is converted, and both copies are current" replicate_shop
ledger_start
test_case "the database commits on the replicated volume" commits_go_on
test_case "status says that all is well" await 30 "a good status" w 3 status

old=$(primary) new=$((3 - old))
power_off "$old"
test_case "after a power cut, the other node becomes the primary" await 30 "a failover" is_primary "$new"
test_case "the database commits again" commits_go_on
test_case "status says that the copy on the lost node is behind" unwell "copy on n$old is behind since" 3
metric_is() { in_host 3 curl -fsS -m 5 http://127.0.0.1:7480/metrics | grep -Ex "wherry_volume_$1\{volume=\"shop_db\"\} $2"; }
test_case "the metrics say that it is not current" metric_is copy_current 0
test_case "the metrics say since when" metric_is behind_since_timestamp_seconds '[0-9]{10}'
ledger_stop
power_on "$old"
test_case "the node that returns catches up" await 120 "two copies" copies_are current
ledger_start
test_case "the database commits on both copies again" commits_go_on

host_cut "$new"
test_case "when the primary is cut off, the other node takes over" await 30 "a failover" is_primary "$old"
test_case "the database commits during the partition" commits_go_on
ledger_stop
host_heal "$new"
test_case "the old primary gives up its frozen copy, and catches up" await 120 "two copies" copies_are current
test_case "no acknowledged commit is lost" nothing_is_lost
test_case "pg_amcheck finds no corruption" is_sound
test_case "both images are equal" images_are_equal
