/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prune_choice - which snapshots a prune forgets beyond the retention. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_PRUNE_CHOICE_H
#define WHERRY_NODE_BACKUP_OFFSITE_PRUNE_CHOICE_H

#include "runtime/restic/restic.h"
#include "store/offsite/offsite_items.h"

/* Everything is borrowed. */
struct prune_view {
    const char *cluster;
    const struct offsite_item *items; /* that exist now */
    size_t items_n;
    const struct restic_snapshot *snapshots; /* of all clusters, oldest first */
    size_t snapshots_n;
};

/* True for this cluster's snapshot of an image that nothing needs. Each saved state, of any
 * cluster, needs the newest snapshot of the image that is not later than the state, or else the
 * newest of all. The same goes for a service. */
bool prune_is_unused_image(const struct prune_view *view, const struct restic_snapshot *snapshot);

/* True when the cluster should forget the backup job @job: what it backs up no longer exists, or
 * the snapshot of its last good run is missing from @view. */
bool prune_is_obsolete(const struct prune_view *view, const struct offsite_job *job);

#endif
