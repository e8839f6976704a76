/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite - runs this node's off-site backups, prunes and drills when they are due.
 *
 * It is level-triggered: changes and a timer only wake it, and it then reads from the cluster state
 * what is due. For each target, one claim (store/offsite/offsite.h) runs at a time. A claim that
 * waits long for a service lets others go first, so that a service cannot hold up the backups of
 * other stacks. Without a target, this module uses no timer, thread or memory. Loop thread.
 *
 * A "target" is a backup repository, a "prune" deletes its expired backups, and a "drill" is a test
 * restore from it. A "claim" is a group of jobs that this node has reserved in the cluster's state,
 * so that no other node runs them.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_OFFSITE_H
#define WHERRY_NODE_BACKUP_OFFSITE_OFFSITE_H

#include "store/offsite/offsite.h"

struct daemon;

/* Start running backup jobs on this node. Call this once the node is part of a cluster. */
void offsite_start(struct daemon *d);

/* Look for due jobs again, because the @tables (a set of TABLE_BIT()) of the cluster state have
 * changed. */
void offsite_on_change(struct daemon *d, uint64_t tables);

/* Cancel all running jobs, because the daemon is stopping. The memory is freed once the worker
 * threads have returned. */
void offsite_stop(struct daemon *d);

/* What a job that runs on this node is doing. */
struct offsite_progress {
    const char *step; /* a static text for users: "dumping", "uploading", ... */
    int64_t done_bytes;
    int64_t total_bytes; /* 0: not known */
};

/* Fill *@ret with the progress of the job of @kind for @item at @target. Returns false if this node
 * is not running the job. */
bool offsite_progress_get(const struct daemon *d, const char *target, enum offsite_kind kind,
                          const char *item, struct offsite_progress *ret);

#endif
