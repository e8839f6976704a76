/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim of the prune. Damage takes two of them:
 *
 * 1. The first takes the damaged data out of the index. All backups are then made again in full,
 *    which heals the older snapshots as far as the data still exists.
 * 2. The second forgets the snapshots that still lack data, if they have an intact successor.
 *
 * No data is deleted while a snapshot lacks some.
 */
#include "base/base.h"
#include "base/plural.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/offsite/claim.h"
#include "node/offsite/prune_choice.h"

struct pruning {
    struct offsite_item *items;
    size_t items_n;
    struct offsite_job *jobs;
    size_t jobs_n;
    struct restic_snapshot *snapshots;
    size_t snapshots_n;
    char **lost;
    size_t lost_n;
};

static struct prune_view view_of(const struct claim *claim)
{
    const struct pruning *p = claim->data;
    return (struct prune_view){.target = &claim->target,
                               .cluster = claim->repository->cluster,
                               .items = p->items,
                               .items_n = p->items_n,
                               .snapshots = p->snapshots,
                               .snapshots_n = p->snapshots_n,
                               .lost = p->lost,
                               .lost_n = p->lost_n};
}

static void clear_lost(struct pruning *p)
{
    for (size_t i = 0; i < p->lost_n; i++)
        free(p->lost[i]);
    free(steal(&p->lost));
    p->lost_n = 0;
}

/* Rows are judged after every change, so that a later failure leaves none that is wrong. */
static int list_snapshots(struct claim *claim, struct err *err)
{
    struct pruning *p = claim->data;
    struct change_offsite_end *end = &claim->jobs->end;
    record_free_list(&restic_snapshot_type, steal(&p->snapshots), p->snapshots_n);
    p->snapshots_n = 0;
    if (restic_snapshots(&claim->repository->restic, NULL, &p->snapshots, &p->snapshots_n, err) < 0)
        return err->code;
    const struct prune_view view = view_of(claim);
    record_free_list(&offsite_job_key_type, steal(&end->obsolete), end->obsolete_n);
    end->obsolete_n = 0;
    for (const struct offsite_job *job = p->jobs; job && job < p->jobs + p->jobs_n; job++)
        if (str_equal(job->target, claim->target.name) && prune_is_obsolete(&view, job))
            LIST_ADD(end->obsolete) =
                (struct offsite_job_key){.kind = job->kind, .item = str_copy(job->item)};
    return 0;
}

static int forget_rejected(struct claim *claim, struct err *err)
{
    const struct offsite_target *target = &claim->target;
    struct change_offsite_end *end = &claim->jobs->end;
    if (end->forgotten_n == target->rejected_n)
        return 0;
    if (restic_forget(&claim->repository->restic, (const char *const *)target->rejected,
                      target->rejected_n, err) < 0)
        return err->code;
    for (size_t i = 0; i < target->rejected_n; i++)
        LIST_ADD(end->forgotten) = str_copy(target->rejected[i]);
    return 0;
}

/* Returns the number of snapshots that still lack data. */
static int repair(struct claim *claim, bool may_forget, struct err *err)
{
    struct pruning *p = claim->data;
    cleanup_free const char **replaced = NULL;
    size_t n = 0;
    claim->jobs->step = "repairing";
    clear_lost(p);
    if ((claim->target.damaged ? restic_repair : restic_find_lost)(&claim->repository->restic,
                                                                   &p->lost, &p->lost_n, err) < 0)
        return err->code;
    claim->jobs->end.repaired = p->lost_n > 0;
    if (list_snapshots(claim, err) < 0)
        return err->code;
    const struct prune_view view = view_of(claim);
    for (const struct restic_snapshot *s = p->snapshots; s && s < p->snapshots + p->snapshots_n;
         s++)
        if (may_forget && prune_is_lost(&view, s->id) && prune_is_replaced(&view, s))
            ARRAY_ADD(replaced, n) = s->id;
    if (n > 0 && restic_forget(&claim->repository->restic, replaced, n, err) < 0)
        return err->code;
    if (n > 0 && !claim->jobs->end.run.note)
        claim->jobs->end.run.note =
            str_printf("deleted %zu damaged backup%s", n, plural((int64_t)n));
    claim->jobs->end.repaired = p->lost_n > n;
    return (int)(p->lost_n - n);
}

static int forget_old(struct claim *claim, struct err *err)
{
    const struct restic *r = &claim->repository->restic;
    const struct offsite_retention *k = &claim->target.settings.keep;
    const struct restic_retention keep = {k->hourly, k->daily, k->weekly, k->monthly};
    cleanup_free const char **unused = NULL;
    size_t n = 0;
    claim->jobs->step = "forgetting old backups";
    if (restic_forget_old(r, claim->repository->cluster, &keep, err) < 0 ||
        list_snapshots(claim, err) < 0)
        return err->code;
    const struct prune_view view = view_of(claim);
    for (size_t i = 0; i < view.snapshots_n; i++)
        if (prune_is_unused_image(&view, &view.snapshots[i]))
            ARRAY_ADD(unused, n) = view.snapshots[i].id;
    return n > 0 ? restic_forget(r, unused, n, err) : 0;
}

static int work(struct claim *claim, struct err *err)
{
    const struct restic *r = &claim->repository->restic;
    bool healing = due_jobs_is_healing(&claim->target, &claim->jobs->row);
    claim->jobs->step = "removing stale locks";
    if (restic_unlock(r, lock_holder_has_ended, &claim->holders, err) < 0 ||
        forget_rejected(claim, err) < 0)
        return err->code;
    int lost = claim->target.damaged || healing ? repair(claim, healing, err) : 0;
    if (lost > 0 && healing)
        return err_set_reason(err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, claim->target.name,
                              "%d damaged backup%s cannot be deleted until there are newer ones: "
                              "run 'wherry backup now', then 'wherry backup prune'",
                              lost, plural(lost));
    if (lost > 0) {
        claim->jobs->end.run.note = str_printf(
            "found %d damaged backup%s; everything is being backed up again", lost, plural(lost));
        return 0;
    }
    if (lost < 0 || forget_old(claim, err) < 0)
        return err->code;
    claim->jobs->step = "deleting unused data";
    return restic_prune(r, err);
}

static void step(struct claim *claim, const struct err *result)
{
    struct store *store = claim->daemon->store;
    struct err err = *result;
    if (claim->jobs->ended)
        return;
    if (claim->data || claim_is_canceled(claim, &err)) {
        claim_end(claim->jobs, &err);
        return;
    }
    struct pruning *p = claim->data = mem_alloc(1, sizeof(*p));
    offsite_items_list(store, &p->items, &p->items_n);
    store_list(store, TABLE_OFFSITE_JOB, BY_NONE, 0, &p->jobs, &p->jobs_n);
    claim_run(claim, work);
}

static void release(struct claim *claim)
{
    struct pruning *p = claim->data;
    record_free_list(&offsite_item_type, p->items, p->items_n);
    record_free_list(&offsite_job_type, p->jobs, p->jobs_n);
    record_free_list(&restic_snapshot_type, p->snapshots, p->snapshots_n);
    clear_lost(p);
    free(p);
}

const struct claim_ops prune_ops = {.step = step, .release = release};
