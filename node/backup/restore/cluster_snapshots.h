/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_snapshots - chooses the snapshots from which a cluster is restored.
 *
 * A repository may have backups of several clusters. A cluster that was restored from another comes
 * after it in time, so the latest cluster is the default. The user has to choose if they ran side
 * by side, or if the last one backed up for less than a week, as a rehearsal would. Pure functions;
 * any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_CLUSTER_SNAPSHOTS_H
#define WHERRY_NODE_BACKUP_RESTORE_CLUSTER_SNAPSHOTS_H

#include "runtime/restic/restic.h"
#include "store/apply/refound/refound.h"

/* All borrowed. */
struct cluster_snapshots {
    const struct restic_snapshot *snapshots; /* all of the repository, oldest first */
    size_t snapshots_n;
    const char *cluster; /* the start of a UUID; NULL or "": none was chosen */
    const char *state;   /* the start of the ID of the state's snapshot; NULL or "": by time */
    int64_t at_ms;       /* later snapshots do not count; 0: all do */
};

/* The snapshot of the state to restore; borrowed. NULL with ERR_NOTFOUND if there is none, or with
 * ERR_INVALID if the user has to choose a cluster. */
const struct restic_snapshot *cluster_snapshots_state(const struct cluster_snapshots *choice,
                                                      struct err *err);

/* The snapshot of the same cluster's state before @state, or NULL. */
const struct restic_snapshot *cluster_snapshots_state_before(const struct cluster_snapshots *choice,
                                                             const struct restic_snapshot *state);

/* Add to offsite->backups @state, and the snapshot to restore each other item from. Those of the
 * ancestors of offsite->target count too. */
void cluster_snapshots_backups(const struct cluster_snapshots *choice,
                               const struct restic_snapshot *state,
                               struct refound_offsite *offsite);

/* @ms in a form that --at takes: "2026-01-02T03:04:05Z". */
const char *cluster_snapshots_time(int64_t ms, char out[32]);

#endif
