/* SPDX-License-Identifier: Apache-2.0 */
/*
 * damage - checks a backup repository for damage and reports the result. Every drill (a
 * test restore) and every prune (the deletion of expired backups) begins with this check.
 *
 * A check changes nothing at the target. What looks like damage may be a disk that is offline for a
 * moment, or this node's bad memory, so only a person repairs a repository.
 *
 *     intact ──a job finds damage──► damaged ──a drill of the same depth passes──► intact
 *
 * At both transitions, everything is backed up again. While the repository is damaged, no prune
 * runs, and the drill is repeated on one node after another. The second drill that fails adds a
 * second repository for new backups (rescue.h). A drill has the "same depth" if it
 * reads the data in which the damage was found.
 *
 * A "claim" is the group of backup jobs that this node is running (claim.h). The
 * "ledger" of a target is the state's list of the snapshots that its repository should have.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_DAMAGE_H
#define WHERRY_NODE_BACKUP_OFFSITE_DAMAGE_H

#include "node/backup/offsite/claim.h"

enum {
    /* A weekly drill reads one of this many parts of the data, so all data is read every quarter of
     * a year. */
    DAMAGE_PARTS = 13,
    DAMAGE_READ_ALL = 0,   /* as the @part of damage_check(): read all data */
    DAMAGE_READ_NONE = -1, /* as the @part of damage_check(): check only the structure */
};

/* What a check compares: the cluster state and the repository's snapshots. All pointers are
 * borrowed. */
struct damage_view {
    const char *cluster;
    const struct offsite_target *target; /* read before the snapshots were listed */
    const struct offsite_job *jobs;      /* of all targets, read before the snapshots were listed */
    size_t jobs_n;
    const struct restic_snapshot *snapshots; /* oldest first */
    size_t snapshots_n;
    /* A user has confirmed that missing snapshots are gone for good, so they do not count as
     * damage. */
    bool accept_loss;
};

/* Return the snapshot of @view whose ID starts with @id, or NULL. Pure. */
const struct restic_snapshot *damage_find_snapshot(const struct damage_view *view, const char *id);

/* Overwrite *@ret with the backups that are missing, and the backups that restic found damaged,
 * which @affected lists. A backup is missing if the repository does not list it, although it is in
 * the target's ledger or is the last successful backup of a job. Pure. */
void damage_list(const struct damage_view *view, const struct restic_affected *affected,
                 struct offsite_damage *ret);

/* Replace @ret with the additions and removals that make the target's ledger match the snapshots of
 * @view. Call this only if no backup is missing. Pure. */
void damage_ledger_update(const struct damage_view *view, struct offsite_ledger_update *ret);

/* As damage_check(), but it only looks for missing backups, and does not run restic. */
int damage_check_missing(struct claim *claim, const struct damage_view *view, struct err *err);

/* Check the repository of @claim, and read part number @part (1 to DAMAGE_PARTS) of its data. @part
 * may also be DAMAGE_READ_ALL or DAMAGE_READ_NONE. If there is damage, fail with
 * REASON_BACKUP_DAMAGED, and put the details into the report of the claim's job. Call this from a
 * claim_work_cb. */
int damage_check(struct claim *claim, const struct damage_view *view, int64_t part,
                 struct err *err);

/* Record in the report of the claim's job that a restore of the snapshot @id found damage, which
 * @why describes. Call this from a claim_work_cb. */
void damage_report_restore(struct claim *claim, const struct damage_view *view, const char *id,
                           const struct err *why);

#endif
