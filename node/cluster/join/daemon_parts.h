/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - this machine on its way into the cluster or out of it.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_DAEMON_PARTS_H
#define WHERRY_NODE_CLUSTER_JOIN_DAEMON_PARTS_H

#include <stdbool.h>

struct join_parts {
    struct repair *repair; /* while this member waits for a new log */
    const char *awaited;   /* what it says while it waits for its address */
    bool joining;          /* a member was asked to let us in */
    bool log_damaged;      /* the start found the log damaged, and left it as it is */
    bool again;            /* after the stop this process is to start itself anew */
    bool left;             /* after the stop: this machine left its cluster */
};

#endif
