#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Members that join out of order have each other's names as ids. Logs keep the two apart.
. "$(dirname "$0")/../lib.sh"

begin ids 0
for n in 1 2 3; do host_up $n; done
cluster_form 1 3 2
logged() { wait_for 30 "'$1' in a log" grep -qF -- "$1" "$LAB_RUN"/[123].log; }
test_case "n3 has id 2" [ "$(w 1 node ls --json | jq '.[] | select(.name == "n3") | .id')" = 2 ]
test_case "a member is called by name and id" logged "cluster: making n3 (id n2) a"
test_case "an id alone says that it is one" logged "bus: id n3 is connected ($PREFIX.2"
finish
