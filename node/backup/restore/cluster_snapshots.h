/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_snapshots - chooses the snapshots from which a cluster is restored.
 *
 * A repository may have backups of several clusters. A cluster that was restored from another comes
 * after it in time, so the latest cluster is the default. The user has to choose if two clusters
 * made backups during the same period, or if the latest cluster made backups for less than a week,
 * which suggests that it was only a trial restore. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_CLUSTER_SNAPSHOTS_H
#define WHERRY_NODE_BACKUP_RESTORE_CLUSTER_SNAPSHOTS_H

#include "runtime/restic/restic.h"
#include "store/apply/refound/refound.h"

/* The repository's snapshots and the user's choice among them. All pointers are borrowed. */
struct cluster_snapshots {
    const struct restic_snapshot *snapshots; /* all snapshots in the repository, oldest first */
    size_t snapshots_n;
    const char *cluster; /* a prefix of the chosen cluster's UUID; NULL or "": none was chosen */
    const char *state; /* a prefix of the ID of the state's snapshot; NULL or "": choose by time */
    int64_t at_ms;     /* snapshots after this time are ignored; 0: no limit */
};

/* Return the snapshot of the cluster state to restore, which is borrowed. Returns NULL and sets
 * @err to ERR_NOTFOUND if there is none, or to ERR_INVALID if the user has to choose a cluster. */
const struct restic_snapshot *cluster_snapshots_state(const struct cluster_snapshots *choice,
                                                      struct err *err);

/* Return the same cluster's last snapshot of its state before @state, or NULL. */
const struct restic_snapshot *cluster_snapshots_state_before(const struct cluster_snapshots *choice,
                                                             const struct restic_snapshot *state);

/* Add the snapshots to restore to offsite->backups: @state itself, and one snapshot for each
 * volume, file and image. Snapshots of earlier clusters from which this cluster was restored (the
 * ancestors in offsite->target) are considered too. */
void cluster_snapshots_backups(const struct cluster_snapshots *choice,
                               const struct restic_snapshot *state,
                               struct refound_offsite *offsite);

/* Format the time @ms into @out as --at accepts it, such as "2026-01-02T03:04:05Z". Returns @out.
 */
const char *cluster_snapshots_time(int64_t ms, char out[32]);

#endif
