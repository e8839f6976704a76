/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - the daemon's state while this machine joins or leaves a cluster.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_DAEMON_PARTS_H
#define WHERRY_NODE_CLUSTER_JOIN_DAEMON_PARTS_H

#include <stdbool.h>

struct join_parts {
    struct repair *repair; /* while this node waits for a new log */
    const char *awaited;   /* the status text while it waits for its address */
    bool joining;          /* a node was asked to let us in */
    bool log_damaged;      /* the start found the log damaged, and left it as it is */
    bool again;            /* this process restarts itself after it has stopped */
    bool left;             /* after the stop: this machine left its cluster */
};

#endif
