/* SPDX-License-Identifier: Apache-2.0 */
#include "node/offsite/damage.h"

#include "base/base.h"
#include "base/reason.h"

const struct restic_snapshot *damage_find_snapshot(const struct damage_view *view, const char *id)
{
    for (size_t i = 0; i < view->snapshots_n; i++)
        if (str_starts(view->snapshots[i].id, id))
            return &view->snapshots[i];
    return NULL;
}

/* restic names an unreadable snapshot by the start of its ID. */
static bool is_same(const char *id, const char *other)
{
    return str_starts(id, other) || str_starts(other, id);
}

static const struct offsite_affected *find_backup(const struct offsite_damage *damage,
                                                  const char *id)
{
    for (size_t i = 0; i < damage->backups_n; i++)
        if (is_same(damage->backups[i].snapshot, id))
            return &damage->backups[i];
    return NULL;
}

static bool is_affected(const struct restic_affected *affected, const char *id)
{
    for (size_t i = 0; i < affected->ids_n; i++)
        if (is_same(affected->ids[i], id))
            return true;
    return false;
}

static void add(struct offsite_damage *damage, const struct offsite_affected *backup)
{
    if (find_backup(damage, backup->snapshot))
        return;
    damage->backups_total++;
    if (damage->backups_n < OFFSITE_AFFECTED_MAX)
        record_copy(&offsite_affected_type, backup, &LIST_ADD(damage->backups));
}

/* A repair deletes damaged snapshots, and the cluster that this one was restored from may have
 * pruned those that its state names. */
static bool must_exist(const struct offsite_target *target, const struct offsite_job *job)
{
    const struct offsite_run *good = &job->good;
    if (!str_equal(job->target, target->name) || !*str_or_empty(good->snapshot))
        return false;
    for (size_t i = 0; i < target->ancestors_n; i++)
        if (good->started_ms <= target->ancestors[i].until_ms)
            return false;
    return good->index > target->repaired_index && !find_backup(&target->damage, good->snapshot);
}

static void list_missing(const struct damage_view *view, const struct restic_affected *affected,
                         struct offsite_damage *damage)
{
    const struct offsite_damage *known = &view->target->damage;
    for (size_t i = 0; i < known->backups_n; i++)
        if (known->backups[i].missing && !damage_find_snapshot(view, known->backups[i].snapshot))
            add(damage, &known->backups[i]);
    for (size_t i = 0; i < view->jobs_n; i++) {
        const struct offsite_job *job = &view->jobs[i];
        if (must_exist(view->target, job) && !damage_find_snapshot(view, job->good.snapshot) &&
            !is_affected(affected, job->good.snapshot))
            add(damage,
                &(struct offsite_affected){.snapshot = job->good.snapshot,
                                           .name = job->kind == OFFSITE_STATE ? "state" : job->item,
                                           .at_ms = job->good.started_ms,
                                           .missing = true});
    }
}

static void add_snapshot(struct offsite_damage *damage, const struct restic_snapshot *snapshot)
{
    cleanup_free char *item = offsite_item_of_path(snapshot->path);
    cleanup_free char *stack = str_copy(restic_snapshot_tag(snapshot, "stack"));
    add(damage, &(struct offsite_affected){.snapshot = snapshot->id,
                                           .name = item ? item : "image",
                                           .stack = stack,
                                           .at_ms = snapshot->time_ms});
}

void damage_list(const struct damage_view *view, const struct restic_affected *affected,
                 struct offsite_damage *ret)
{
    *ret = (struct offsite_damage){0};
    if (!view->accept_loss)
        list_missing(view, affected, ret);
    for (size_t i = view->snapshots_n; i > 0; i--)
        if (is_affected(affected, view->snapshots[i - 1].id))
            add_snapshot(ret, &view->snapshots[i - 1]);
    for (size_t i = 0; i < affected->ids_n; i++)
        if (!damage_find_snapshot(view, affected->ids[i]))
            add(ret, &(struct offsite_affected){.snapshot = affected->ids[i]});
}

static void report(struct claim *claim, struct offsite_damage *damage, const struct err *why)
{
    struct change_offsite_end *end = &claim->jobs->end;
    record_release(&offsite_damage_type, &end->damage);
    end->damage = *damage;
    end->damage.error = str_copy(why->msg);
    *damage = (struct offsite_damage){0};
}

int damage_check(struct claim *claim, const struct damage_view *view, int64_t part, struct err *err)
{
    cleanup_of(restic_affected) struct restic_affected affected = {0};
    cleanup_of(offsite_damage) struct offsite_damage damage = {0};
    const struct restic *r = &claim->repository->restic;
    int rv = part == DAMAGE_READ_ALL ? restic_check(r, 1, 1, &affected, err)
                                     : restic_check(r, part == DAMAGE_READ_NONE ? 0 : part,
                                                    DAMAGE_PARTS, &affected, err);
    if (rv < 0 && err->reason != REASON_BACKUP_DAMAGED)
        return rv;
    damage_list(view, &affected, &damage);
    if (rv == 0 && damage.backups_n == 0)
        return 0;
    damage.searched = rv == 0 || affected.is_complete;
    damage.part = part == DAMAGE_READ_NONE ? 1 : part;
    if (rv == 0)
        rv = err_set_reason(err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, damage.backups->name,
                            "backup %.8s of %.80s is no longer in the repository; if it is gone "
                            "for good, run 'wherry backup verify --accept-loss'",
                            damage.backups->snapshot, damage.backups->name);
    report(claim, &damage, err);
    return rv;
}

void damage_report_restore(struct claim *claim, const struct damage_view *view, const char *id,
                           const struct err *why)
{
    cleanup_of(restic_affected) struct restic_affected affected = {0};
    struct offsite_damage damage;
    LIST_ADD(affected.ids) = str_copy(id);
    damage_list(view, &affected, &damage);
    report(claim, &damage, why);
}
