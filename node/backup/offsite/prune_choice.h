/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prune_choice - decides what a prune (the cleanup of a backup repository) removes in addition to
 * the snapshots that the retention policy expires. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_PRUNE_CHOICE_H
#define WHERRY_NODE_BACKUP_OFFSITE_PRUNE_CHOICE_H

#include "runtime/restic/restic.h"
#include "store/offsite/offsite_items.h"

/* What the decisions are based on. All pointers are borrowed. */
struct prune_view {
    const char *cluster;              /* this cluster's UUID */
    const struct offsite_item *items; /* the volumes, files and images that exist now */
    size_t items_n;
    const struct restic_snapshot *snapshots; /* the snapshots of all clusters, oldest first */
    size_t snapshots_n;
};

/* Return true if @snapshot is this cluster's backup of an image, and nothing needs it any more. An
 * image can have several snapshots. The newest is needed while a current service or any backed-up
 * cluster state uses the image. An older one is needed only by a state that uses the image, and was
 * backed up between that snapshot and the next. */
bool prune_choice_is_unused_image(const struct prune_view *view,
                                  const struct restic_snapshot *snapshot);

/* True when the cluster should forget the backup job @job: what it backs up no longer exists, or
 * the snapshot of its last good run is missing from @view. */
bool prune_choice_is_obsolete(const struct prune_view *view, const struct offsite_job *job);

#endif
