/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The claim (claim.h) that prunes old backups. It forgets and deletes nothing unless the
 * repository has just passed a check: the backups that the retention drops may be the only intact
 * ones.
 *
 *     choose() ──► announce() ──► delete_chosen()
 *
 * The chosen snapshots leave the ledger before they are forgotten, so a prune that is cut short
 * leaves none that looks missing. At an append-only target, they are only marked as expired, and a
 * user deletes them (cli/backup/local_prune.h).
 */
#include "base/base.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "base/time/clock.h"
#include "node/backup/offsite/damage.h"
#include "node/backup/offsite/prune_choice.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/space.h"
#include "node/common/daemon.h"
#include "runtime/restic/restic_retention.h"
#include "store/deploy/deploy_backup.h"
#include "store/level.h"

enum {
    WORK_BYTES = 16 << 20, /* for restic's lock, cache and new index */
};

enum pruning_stage {
    PRUNING_MAKING_ROOM,
    PRUNING_CHOOSING,
    PRUNING_ANNOUNCING,
    PRUNING_ANNOUNCED,
    PRUNING_DELETING,
};

struct pruning {
    enum pruning_stage stage;
    struct err refusal; /* of the announcement */
    struct offsite_item *items;
    size_t items_n;
    struct offsite_job *jobs;
    size_t jobs_n;
    struct restic_snapshot *snapshots;
    size_t snapshots_n;
    struct restic_snapshot *chosen; /* to be forgotten, and taken out of @snapshots */
    size_t chosen_n;
    struct bytes recorded; /* the short IDs of the backups that deploys have made */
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

static struct damage_view damage_view_of(const struct claim *claim)
{
    const struct pruning *p = claim->data;
    return (struct damage_view){.cluster = claim->repository->cluster,
                                .target = &claim->target,
                                .jobs = p->jobs,
                                .jobs_n = p->jobs_n,
                                .snapshots = p->snapshots,
                                .snapshots_n = p->snapshots_n};
}

static int check_intact(struct claim *claim, struct err *err)
{
    if (claim->target.damaged)
        return err_set_reason(
            err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, claim->target.name,
            "the backup target is damaged, so nothing is deleted until 'wherry backup "
            "verify' passes: see 'wherry status'");
    claim->jobs->step = "checking";
    if (list_snapshots(claim, false, err) < 0)
        return err->code;
    const struct damage_view view = damage_view_of(claim);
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
        if (str_equal(job->target, claim->target.name) && prune_choice_is_obsolete(&view, job))
            LIST_ADD(end->obsolete) =
                (struct offsite_job_key){.kind = job->kind, .item = str_copy(job->item)};
}

/* @ids may be short, and may be borrowed from the snapshots. */
static void take_chosen(struct pruning *p, const char *const *ids, size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; i < p->snapshots_n; i++) {
        bool is_chosen = false;
        for (size_t k = 0; k < n && !is_chosen; k++)
            is_chosen = str_starts(p->snapshots[i].id, ids[k]);
        if (is_chosen)
            LIST_ADD(p->chosen) = p->snapshots[i];
        else
            p->snapshots[kept++] = p->snapshots[i];
    }
    p->snapshots_n = kept;
}

static void choose_expired(struct claim *claim)
{
    struct pruning *p = claim->data;
    const struct offsite_retention *k = &claim->target.settings.keep;
    const struct restic_retention keep = {k->hourly, k->daily, k->weekly, k->monthly};
    size_t n;
    cleanup_free const char **expired = restic_retention_expired(
        p->snapshots, p->snapshots_n, claim->repository->cluster, &keep, clock_wall_ms(), &n);
    size_t kept = 0;
    for (size_t i = 0; i < n; i++)
        if (!short_ids_have(&p->recorded, expired[i]))
            expired[kept++] = expired[i];
    take_chosen(p, expired, kept);
}

static void choose_unused_images(struct claim *claim)
{
    const struct prune_view view = view_of(claim);
    cleanup_free const char **unused = NULL;
    size_t n = 0;
    for (size_t i = 0; i < view.snapshots_n; i++)
        if (prune_choice_is_unused_image(&view, &view.snapshots[i]))
            ARRAY_ADD(unused, n) = view.snapshots[i].id;
    take_chosen(claim->data, unused, n);
}

static void mark_expired(struct claim *claim)
{
    const struct pruning *p = claim->data;
    const struct bytes *before = &claim->target.ledger.expired;
    struct offsite_ledger_update *update = &claim->jobs->end.ledger;
    cleanup_of(offsite_ledger) struct offsite_ledger now = {0};
    for (size_t i = 0; i < p->chosen_n && claim->target.settings.append_only; i++)
        short_ids_add(&now.expired, p->chosen[i].id);
    short_ids_subtract(&now.expired, before, &update->added.expired);
    short_ids_subtract(before, &now.expired, &update->removed.expired);
}

static int choose(struct claim *claim, struct err *err)
{
    if (check_intact(claim, err) < 0)
        return err->code;
    claim->jobs->step = "removing stale locks";
    if (restic_unlock(&claim->repository->restic, lock_holder_has_ended, &claim->holders, err) <
            0 ||
        list_snapshots(claim, true, err) < 0)
        return err->code;
    struct damage_view view = damage_view_of(claim);
    if (damage_check_missing(claim, &view, err) < 0)
        return err->code;
    take_chosen(claim->data, (const char *const *)claim->target.rejected, claim->target.rejected_n);
    choose_expired(claim);
    list_obsolete(claim);
    choose_unused_images(claim);
    view = damage_view_of(claim);
    damage_ledger_update(&view, &claim->jobs->end.ledger);
    mark_expired(claim);
    return 0;
}

static void on_announced(void *arg, const struct change_result *result)
{
    struct pruning *p = arg;
    p->refusal = result->err;
    p->stage = PRUNING_ANNOUNCED;
}

static void announce(struct claim *claim)
{
    struct pruning *p = claim->data;
    struct change_offsite_end *end = &claim->jobs->end;
    cleanup_of(offsite_ledger_update) struct offsite_ledger_update update = end->ledger;
    const struct change_offsite_end interim = {
        .target = claim->target.name,
        .job = {.kind = OFFSITE_PRUNE},
        .run = {.index = claim->index, .node_id = claim->daemon->id},
        .obsolete = end->obsolete,
        .obsolete_n = end->obsolete_n,
        .ledger = update,
        .interim = true};
    /* Otherwise the last report brings the update, which then only adds. */
    const bool is_needed =
        p->chosen_n + update.removed.own.len + update.removed.inherited.len > 0 &&
        store_level(claim->daemon->store) >= OFFSITE_DAMAGE_LEVEL;
    end->ledger = (struct offsite_ledger_update){0};
    offsite_ledger_apply(&claim->target.ledger, &update);
    p->stage = is_needed ? PRUNING_ANNOUNCING : PRUNING_ANNOUNCED;
    if (is_needed)
        propose_change(claim->daemon->member->propose, CHANGE_OFFSITE_END, &interim, NULL,
                       PROPOSE_TIMEOUT_MS, on_announced, p);
    else
        record_copy(&offsite_ledger_update_type, &update, &end->ledger);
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

static int delete_chosen(struct claim *claim, struct err *err)
{
    const struct pruning *p = claim->data;
    const struct restic *r = &claim->repository->restic;
    cleanup_free const char **ids = NULL;
    size_t n = 0;
    for (size_t i = 0; i < p->chosen_n; i++)
        ARRAY_ADD(ids, n) = p->chosen[i].id;
    claim->jobs->step = "forgetting old backups";
    if (forget_rejected(claim, err) < 0 || restic_forget(r, ids, n, err) < 0 ||
        list_snapshots(claim, true, err) < 0)
        return err->code;
    /* A disk may have gone since the check. The jobs' rows may name what was just forgotten. */
    struct damage_view view = damage_view_of(claim);
    view.jobs_n = 0;
    if (damage_check_missing(claim, &view, err) < 0)
        return err->code;
    claim->jobs->step = "deleting unused data";
    return restic_prune(r, err);
}

/* A rejected snapshot must stay so for as long as it exists. */
static void leave_chosen(struct claim *claim)
{
    const struct pruning *p = claim->data;
    const struct damage_view chosen = {.snapshots = p->chosen, .snapshots_n = p->chosen_n};
    struct change_offsite_end *end = &claim->jobs->end;
    for (size_t i = 0; i < claim->target.rejected_n; i++)
        if (!damage_find_snapshot(&chosen, claim->target.rejected[i]))
            LIST_ADD(end->forgotten) = str_copy(claim->target.rejected[i]);
    end->run.note = str_printf("it is append-only, and has %zu expired backup%s for 'wherry backup "
                               "prune --repo' to delete",
                               p->chosen_n, plural((int64_t)p->chosen_n));
    claim_end(claim->jobs, &(struct err){0});
}

/* A full node spends its spare space only on a prune that may give it room. */
static void make_room(struct claim *claim)
{
    struct daemon *d = claim->daemon;
    claim->data = mem_alloc(1, sizeof(struct pruning));
    if (*claim->target.url == '/' && space_free_bytes(d) < WORK_BYTES)
        space_allow_stop(d);
}

static void begin(struct claim *claim)
{
    struct store *store = claim->daemon->store;
    struct pruning *p = claim->data;
    if (space_is_releasing(claim->daemon))
        return;
    p->stage = PRUNING_CHOOSING;
    offsite_items_list(store, &p->items, &p->items_n);
    store_list(store, TABLE_OFFSITE_JOB, BY_NONE, 0, &p->jobs, &p->jobs_n);
    deploy_backup_list_snapshots(store, &p->recorded);
    claim_run(claim, choose);
}

static void step(struct claim *claim, const struct err *result)
{
    struct pruning *p = claim->data;
    struct err err = p && p->refusal.code != 0 ? p->refusal : *result;
    if (claim->jobs->ended || (p && p->stage == PRUNING_ANNOUNCING))
        return;
    if (err.code != 0 || (p && p->stage == PRUNING_DELETING) || claim_is_canceled(claim, &err)) {
        claim_end(claim->jobs, &err);
    } else if (!p) {
        make_room(claim);
        begin(claim);
    } else if (p->stage == PRUNING_MAKING_ROOM) {
        begin(claim);
    } else if (p->stage == PRUNING_CHOOSING) {
        announce(claim);
    } else if (claim->target.settings.append_only) {
        leave_chosen(claim);
    } else {
        p->stage = PRUNING_DELETING;
        claim_run(claim, delete_chosen);
    }
}

static void watch(struct claim *claim)
{
    if (space_is_short(claim->daemon))
        space_allow_relief(claim->daemon);
}

static void release(struct claim *claim)
{
    struct pruning *p = claim->data;
    record_free_list(&offsite_item_type, p->items, p->items_n);
    record_free_list(&offsite_job_type, p->jobs, p->jobs_n);
    record_free_list(&restic_snapshot_type, p->snapshots, p->snapshots_n);
    record_free_list(&restic_snapshot_type, p->chosen, p->chosen_n);
    free(p->recorded.data);
    free(p);
}

const struct claim_ops prune_ops = {.step = step, .watch = watch, .release = release};
