/* SPDX-License-Identifier: Apache-2.0 */
/*
 * snapshot_selection - which snapshot a restore uses. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_SNAPSHOT_SELECTION_H
#define WHERRY_NODE_BACKUP_STATE_SNAPSHOT_SELECTION_H

#include "runtime/restic/restic.h"
#include "store/offsite/offsite.h"

/* Everything is borrowed. */
struct snapshot_selection {
    const struct offsite_target *target; /* with its ancestors and rejected snapshots */
    const char *cluster;                 /* the uuid of the cluster whose snapshots count */
    const char *path;                    /* offsite_path() */
    const char *id;                      /* a snapshot's ID or its start; NULL or "": by time */
    int64_t at_ms;                       /* the newest one that is not later; 0: the last made */
};

/* True when @a was made after @b, or at the same time. Both are of one item and one cluster. After
 * a clock was wrong, a backup has the tag "order", which then counts in place of its time. */
bool offsite_is_made_after(const struct restic_snapshot *a, const struct restic_snapshot *b);

/* The snapshot among @snapshots that @choice means; borrowed. Only those count for which
 * offsite_snapshot_counts() holds. NULL with ERR_NOTFOUND and REASON_NO_SUCH_BACKUP if there is
 * none; the message names the oldest one if all are too new. */
const struct restic_snapshot *offsite_choose(const struct snapshot_selection *choice,
                                             const struct restic_snapshot *snapshots, size_t n,
                                             struct err *err);

/* Fill the snapshot, snapshot_ms, method, bytes and service of @row from @snapshot. */
void offsite_restore_set_snapshot(struct offsite_restore *row,
                                  const struct restic_snapshot *snapshot);

#endif
