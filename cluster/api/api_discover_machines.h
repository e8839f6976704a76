/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_discover_machines - the reply of node.discover, which lists the machines that wait to join on
 * the nodes' local networks. Anybody on such a network can pose as a waiting machine, under any
 * name.
 */
#ifndef WHERRY_CLUSTER_API_API_DISCOVER_MACHINES_H
#define WHERRY_CLUSTER_API_API_DISCOVER_MACHINES_H

#include "base/record/record.h"

struct waiting_machine {
    char *name;
    char *address;  /* "10.0.0.4" or, if it has only IPv6, "fd00::4" */
    char *address6; /* its IPv6 address, if it has both families */
    char *version;
    char *arch;
    char **seen_by; /* the names of the nodes that found the machine */
    size_t seen_by_n;
} RECORD(waiting_machine);

struct discover_reply {
    struct waiting_machine *machines; /* sorted by name */
    size_t machines_n;
    char **problems; /* "n2: REASON" for each node that could not search */
    size_t problems_n;
} RECORD(discover_reply);

#endif
