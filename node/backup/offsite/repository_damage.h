/* SPDX-License-Identifier: Apache-2.0 */
/*
 * repository_damage - checks a backup repository for damage and reports the result. Every drill (a
 * test restore) and every prune begins with this check.
 *
 * A check changes nothing at the target. What looks like damage may be a disk that is offline for a
 * moment, or this node's bad memory, so only a person repairs a repository.
 *
 *     intact ──a job finds damage──► damaged ──a drill of the same depth passes──► intact
 *
 * At both transitions, everything is backed up again. In between no prune runs, the drill is
 * repeated on one node after the other, and the second one that fails adds a rescue target
 * (rescue_target.h).
 *
 * A "claim" is the group of backup jobs that this node is running (job_claim.h). The "ledger" of a
 * target is the state's list of the snapshots that its repository should have.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_REPOSITORY_DAMAGE_H
#define WHERRY_NODE_BACKUP_OFFSITE_REPOSITORY_DAMAGE_H

#include "node/backup/offsite/job_claim.h"

enum {
    DAMAGE_PARTS = 13, /* weekly drills read all data in a quarter of a year */
    DAMAGE_READ_ALL = 0,
    DAMAGE_READ_NONE = -1,
};

/* Everything is borrowed. */
struct damage_view {
    const char *cluster;
    const struct offsite_target *target; /* read before the snapshots were listed */
    const struct offsite_job *jobs;      /* of all targets, read before the snapshots were listed */
    size_t jobs_n;
    const struct restic_snapshot *snapshots; /* oldest first */
    size_t snapshots_n;
    bool accept_loss; /* a user has said that missing snapshots are gone for good */
};

/* The snapshot of @view whose ID starts with @id, or NULL. Pure. */
const struct restic_snapshot *damage_find_snapshot(const struct damage_view *view, const char *id);

/* Overwrite *@ret with the backups that are missing, and those that restic has found @affected. A
 * backup is missing if the repository does not list it, although it is in the target's ledger or is
 * the last good one of a job. Pure. */
void damage_list(const struct damage_view *view, const struct restic_affected *affected,
                 struct offsite_damage *ret);

/* Replace @ret with what makes the target's ledger agree with the snapshots of @view. Use it only
 * if none is missing. Pure. */
void damage_ledger_update(const struct damage_view *view, struct offsite_ledger_update *ret);

/* As damage_check(), but it only looks for missing backups, and does not run restic. */
int damage_check_missing(struct claim *claim, const struct damage_view *view, struct err *err);

/* Check the repository of @claim, and read @part (from 1) of its data, all of it or none. With
 * REASON_BACKUP_DAMAGED, the report of the claim's job has the details. From a claim_work_cb. */
int damage_check(struct claim *claim, const struct damage_view *view, int64_t part,
                 struct err *err);

/* Put into the report of the claim's job that restoring the snapshot @id has met damage, which @why
 * describes. From a claim_work_cb. */
void damage_report_restore(struct claim *claim, const struct damage_view *view, const char *id,
                           const struct err *why);

#endif
