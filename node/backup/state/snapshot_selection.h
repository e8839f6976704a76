/* SPDX-License-Identifier: Apache-2.0 */
/*
 * snapshot_selection - chooses which snapshot a restore uses. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_SNAPSHOT_SELECTION_H
#define WHERRY_NODE_BACKUP_STATE_SNAPSHOT_SELECTION_H

#include "runtime/restic/restic.h"
#include "store/offsite/offsite.h"

/* Describes the wanted snapshot. All pointers are borrowed. */
struct snapshot_selection {
    /* The backup target. It lists the snapshots of failed backups, and the earlier clusters from
     * which this cluster was restored. */
    const struct offsite_target *target;
    const char *cluster; /* the uuid of the cluster whose snapshots count */
    const char *path;    /* the item's directory in the repository (offsite_path()) */
    const char *id;      /* a snapshot ID or a prefix of one; NULL or "": choose by time */
    int64_t at_ms;       /* choose the newest snapshot up to this time; 0: the one made last */
};

/* True when @a was made after @b, or at the same time. Both must be backups of the same item by the
 * same cluster. If a wrong clock has put the times out of order, a backup has the tag "order",
 * which is compared instead of its time. */
bool snapshot_selection_is_after(const struct restic_snapshot *a, const struct restic_snapshot *b);

/* Return the snapshot among @snapshots that @choice describes, which is borrowed. Snapshots of
 * unrelated clusters and of failed backups are ignored (offsite_snapshot_counts()). If none
 * matches, return NULL and set @err to ERR_NOTFOUND with REASON_NO_SUCH_BACKUP. If all snapshots
 * are too new, the message gives the time of the oldest. */
const struct restic_snapshot *snapshot_selection_choose(const struct snapshot_selection *choice,
                                                        const struct restic_snapshot *snapshots,
                                                        size_t n, struct err *err);

/* Fill the snapshot, snapshot_ms, method, bytes and service of @row from @snapshot. */
void snapshot_selection_apply(struct data_operation *row, const struct restic_snapshot *snapshot);

#endif
