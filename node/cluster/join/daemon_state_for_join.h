/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_join - the daemon's state while this machine joins or leaves a cluster.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_DAEMON_STATE_FOR_JOIN_H
#define WHERRY_NODE_CLUSTER_JOIN_DAEMON_STATE_FOR_JOIN_H

struct join_parts {
    struct repair *repair; /* set while this node waits for a new Raft log to replace its own */
    const char *awaited;   /* the status text while the machine has no address yet */
    bool joining;          /* a join request was sent to a node of the cluster */
    bool log_damaged;      /* the Raft log was found damaged at the start, and left as it is */
    bool again;            /* this process restarts itself after it has stopped */
    bool left; /* this machine has left its cluster; read after the daemon has stopped */
};

#endif
