/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/damage.h"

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

/* This also covers backups that the ledger lacks, because they are from before level 11. Those that
 * were gone when the last damage ended have been given up. */
static bool must_exist(const struct offsite_target *target, const struct offsite_job *job)
{
    const struct offsite_run *good = &job->good;
    if (!str_equal(job->target, target->name) || !*str_or_empty(good->snapshot))
        return false;
    for (size_t i = 0; i < target->ancestors_n; i++)
        if (good->started_ms <= target->ancestors[i].until_ms)
            return false;
    return good->index > target->repaired_index;
}

/* A cluster that goes on after it was restored elsewhere, as in a rehearsal, prunes its backups. */
static bool has_live_ancestor(const struct damage_view *view)
{
    const struct offsite_target *target = view->target;
    for (size_t i = 0; i < target->ancestors_n; i++)
        for (size_t k = 0; k < view->snapshots_n; k++)
            if (str_equal(view->snapshots[k].cluster, target->ancestors[i].cluster) &&
                view->snapshots[k].time_ms > target->ancestors[i].until_ms)
                return true;
    return false;
}

void damage_ledger_update(const struct damage_view *view, struct offsite_ledger_update *ret)
{
    const struct offsite_ledger *ledger = &view->target->ledger;
    const bool inherits = !has_live_ancestor(view);
    cleanup_of(offsite_ledger) struct offsite_ledger listed = {0};
    for (size_t i = 0; i < view->snapshots_n; i++) {
        const struct restic_snapshot *s = &view->snapshots[i];
        if (!offsite_snapshot_counts(view->target, view->cluster, s->id, s->cluster, s->time_ms))
            continue;
        if (str_equal(s->cluster, view->cluster))
            short_ids_add(&listed.own, s->id);
        else if (inherits)
            short_ids_add(&listed.inherited, s->id);
    }
    record_release(&offsite_ledger_update_type, ret);
    short_ids_subtract(&listed.own, &ledger->own, &ret->added.own);
    short_ids_subtract(&ledger->own, &listed.own, &ret->removed.own);
    short_ids_subtract(&listed.inherited, &ledger->inherited, &ret->added.inherited);
    short_ids_subtract(&ledger->inherited, &listed.inherited, &ret->removed.inherited);
}

static void list_unlisted(const struct damage_view *view, const struct bytes *expected,
                          const struct restic_affected *affected, struct offsite_damage *damage)
{
    struct bytes listed = {0}, unlisted = {0};
    char id[SHORT_ID_SIZE];
    for (size_t i = 0; i < view->snapshots_n; i++)
        short_ids_add(&listed, view->snapshots[i].id);
    for (size_t i = 0; short_ids_get(&view->target->ledger.expired, i, id); i++)
        short_ids_add(&listed, id);
    short_ids_subtract(expected, &listed, &unlisted);
    for (size_t i = 0; short_ids_get(&unlisted, i, id); i++)
        if (!is_affected(affected, id))
            add(damage, &(struct offsite_affected){.snapshot = id, .missing = true});
    free(listed.data);
    free(unlisted.data);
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
    list_unlisted(view, &view->target->ledger.own, affected, damage);
    if (!has_live_ancestor(view))
        list_unlisted(view, &view->target->ledger.inherited, affected, damage);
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

static int explain_missing(const struct offsite_affected *backup, struct err *err)
{
    const char *name = str_or_empty(backup->name);
    return err_set_reason(err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, backup->name,
                          "backup %.8s%s%.80s is no longer in the repository; if it is gone for "
                          "good, run 'wherry backup verify --accept-loss'",
                          backup->snapshot, *name ? " of " : "", name);
}

static int check_missing(struct claim *claim, const struct damage_view *view, int64_t part,
                         struct err *err)
{
    cleanup_of(offsite_damage) struct offsite_damage damage = {0};
    damage_list(view, &(struct restic_affected){0}, &damage);
    if (damage.backups_n == 0)
        return 0;
    damage.searched = true;
    damage.part = part;
    int rv = explain_missing(damage.backups, err);
    report(claim, &damage, err);
    return rv;
}

int damage_check_missing(struct claim *claim, const struct damage_view *view, struct err *err)
{
    return check_missing(claim, view, 1, err);
}

int damage_check(struct claim *claim, const struct damage_view *view, int64_t part, struct err *err)
{
    cleanup_of(restic_affected) struct restic_affected affected = {0};
    cleanup_of(offsite_damage) struct offsite_damage damage = {0};
    const struct restic *r = &claim->repository->restic;
    int rv = part == DAMAGE_READ_ALL ? restic_check(r, 1, 1, &affected, err)
                                     : restic_check(r, part == DAMAGE_READ_NONE ? 0 : part,
                                                    DAMAGE_PARTS, &affected, err);
    part = part == DAMAGE_READ_NONE ? 1 : part;
    if (rv == 0)
        return check_missing(claim, view, part, err);
    if (err->reason != REASON_BACKUP_DAMAGED)
        return rv;
    damage_list(view, &affected, &damage);
    damage.searched = affected.is_complete;
    damage.part = part;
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
