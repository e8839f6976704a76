/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim of the prune. It forgets and deletes nothing unless the repository has just passed a
 * check: the backups that the retention drops may be the only intact ones.
 */
#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/offsite/damage.h"
#include "node/offsite/prune_choice.h"

struct pruning {
    struct offsite_item *items;
    size_t items_n;
    struct offsite_job *jobs;
    size_t jobs_n;
    struct restic_snapshot *snapshots;
    size_t snapshots_n;
};

static struct prune_view view_of(const struct claim *claim)
{
    const struct pruning *p = claim->data;
    return (struct prune_view){.cluster = claim->repository->cluster,
                               .items = p->items,
                               .items_n = p->items_n,
                               .snapshots = p->snapshots,
                               .snapshots_n = p->snapshots_n};
}

static int list_snapshots(struct claim *claim, bool is_strict, struct err *err)
{
    struct pruning *p = claim->data;
    const struct restic *r = &claim->repository->restic;
    record_free_list(&restic_snapshot_type, steal(&p->snapshots), p->snapshots_n);
    p->snapshots_n = 0;
    return is_strict ? restic_snapshots_strict(r, &p->snapshots, &p->snapshots_n, err)
                     : restic_snapshots(r, NULL, &p->snapshots, &p->snapshots_n, err);
}

static int check_intact(struct claim *claim, struct err *err)
{
    const struct pruning *p = claim->data;
    if (claim->target.damaged)
        return err_set_reason(err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, claim->target.name,
                              "the target is damaged, so nothing is deleted until 'wherry backup "
                              "verify' passes: see 'wherry status'");
    claim->jobs->step = "checking";
    if (list_snapshots(claim, false, err) < 0)
        return err->code;
    const struct damage_view view = {.target = &claim->target,
                                     .jobs = p->jobs,
                                     .jobs_n = p->jobs_n,
                                     .snapshots = p->snapshots,
                                     .snapshots_n = p->snapshots_n};
    return damage_check(claim, &view, DAMAGE_READ_NONE, err);
}

static void list_obsolete(struct claim *claim)
{
    const struct pruning *p = claim->data;
    struct change_offsite_end *end = &claim->jobs->end;
    const struct prune_view view = view_of(claim);
    record_free_list(&offsite_job_key_type, steal(&end->obsolete), end->obsolete_n);
    end->obsolete_n = 0;
    for (const struct offsite_job *job = p->jobs; job && job < p->jobs + p->jobs_n; job++)
        if (str_equal(job->target, claim->target.name) && prune_is_obsolete(&view, job))
            LIST_ADD(end->obsolete) =
                (struct offsite_job_key){.kind = job->kind, .item = str_copy(job->item)};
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

static int forget_old(struct claim *claim, struct err *err)
{
    const struct restic *r = &claim->repository->restic;
    const struct offsite_retention *k = &claim->target.settings.keep;
    const struct restic_retention keep = {k->hourly, k->daily, k->weekly, k->monthly};
    cleanup_free const char **unused = NULL;
    size_t n = 0;
    claim->jobs->step = "forgetting old backups";
    if (restic_forget_old(r, claim->repository->cluster, &keep, err) < 0 ||
        list_snapshots(claim, true, err) < 0)
        return err->code;
    list_obsolete(claim);
    const struct prune_view view = view_of(claim);
    for (size_t i = 0; i < view.snapshots_n; i++)
        if (prune_is_unused_image(&view, &view.snapshots[i]))
            ARRAY_ADD(unused, n) = view.snapshots[i].id;
    return n > 0 ? restic_forget(r, unused, n, err) : 0;
}

static int work(struct claim *claim, struct err *err)
{
    const struct restic *r = &claim->repository->restic;
    if (check_intact(claim, err) < 0)
        return err->code;
    claim->jobs->step = "removing stale locks";
    if (restic_unlock(r, lock_holder_has_ended, &claim->holders, err) < 0 ||
        forget_rejected(claim, err) < 0 || forget_old(claim, err) < 0)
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
    free(p);
}

const struct claim_ops prune_ops = {.step = step, .release = release};
