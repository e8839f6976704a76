/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_api - the daemon's state for the API: its callers, and counts of the calls in
 * progress.
 */
#ifndef WHERRY_NODE_API_DAEMON_STATE_FOR_API_H
#define WHERRY_NODE_API_DAEMON_STATE_FOR_API_H

#include "node/api/quota.h"
#include "store/quota/fair_share.h"

/* This is daemon.verbs. A "verb" is an API method. */
struct verbs_parts {
    struct callers *callers;   /* tracks the open calls of remote clients (callers.h) */
    struct audit_queue *audit; /* NULL unless this node is in a cluster */
    struct quota quota;        /* limits the open calls of each other node */
    int backup_readers;        /* the number of open calls that list the files of a backup */
    struct fair_share snapshot_readers; /* the open calls that list a backup target's snapshots */
};

#endif
