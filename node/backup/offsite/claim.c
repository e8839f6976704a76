/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/claim.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/space.h"
#include "node/common/daemon.h"
#include "node/task/gates/volume_gate.h"
#include "runtime/volume/volume_capture.h"
#include "store/level.h"
#include "store/offsite/offsite_drill.h"

#include <sys/param.h>

enum {
    WAITING_POLL_MS = 100, /* while the kind waits for tasks */
    POLL_MS = 1000,
    LOCK_RACES_MAX = 5,
};

static bool is_mounted(const void *arg, const struct volume *volume)
{
    return volume_gate_is_open(arg, volume);
}

struct due_query claim_query(const struct daemon *d, const struct offsite_target *target)
{
    return (struct due_query){.store = d->store,
                              .target = target,
                              .node_id = d->id,
                              .now_ms = daemon_now_ms(d),
                              .is_mounted = is_mounted,
                              .arg = d};
}

int64_t claim_now_ms(const struct claim *claim)
{
    return clock_boot_ms() + claim->clock_offset_ms;
}

void claim_cancel(struct claim *claim, const struct err *why)
{
    if (claim->canceled.code == 0)
        claim->canceled = *why;
    if (claim->repository)
        claim->repository->cancel = true;
}

bool claim_is_canceled(const struct claim *claim, struct err *err)
{
    if (claim->canceled.code != 0)
        *err = claim->canceled;
    return claim->canceled.code != 0;
}

/* --- reports ---------------------------------------------------------------------------------- */

static void on_reported(void *arg, const struct change_result *result)
{
    struct claim_job *job = arg;
    struct claim *claim = job->claim;
    int code = result->err.code;
    job->proposing = false;
    job->reported =
        code == 0 || code == ERR_NOTFOUND || code == ERR_DENIED || claim->daemon->stopping;
    if (!job->reported)
        claim->report_ms = clock_boot_ms() + POLL_MS;
    claim->on_change(claim->arg);
}

static void report(struct claim_job *job)
{
    job->proposing = true;
    propose_change(job->claim->daemon->member->propose, CHANGE_OFFSITE_END, &job->end, NULL,
                   PROPOSE_TIMEOUT_MS, on_reported, job);
}

static int failure_reason(const struct claim_job *job, const struct err *err)
{
    if (err->reason != REASON_NONE)
        return err->reason;
    return job->item.kind == OFFSITE_PRUNE   ? REASON_PRUNE_FAILED
           : job->item.kind == OFFSITE_DRILL ? REASON_DRILL_FAILED
                                             : REASON_OFFSITE_BACKUP_FAILED;
}

void claim_end(struct claim_job *job, const struct err *err)
{
    struct claim *claim = job->claim;
    struct change_offsite_end *end = &job->end;
    cleanup_free char *name = offsite_job_name(claim->target.name, job->item.kind, job->item.item);
    check(!job->ended);
    job->ended = true;
    if (err->code == ERR_CANCELED && claim->canceled.code != 0)
        err = &claim->canceled;
    end->target = str_copy(claim->target.name);
    end->job = (struct offsite_job_key){.kind = job->item.kind, .item = str_copy(job->item.item)};
    end->run.index = claim->index;
    end->run.node_id = claim->daemon->id;
    end->run.started_ms = claim->started_ms;
    end->run.ended_ms = claim_now_ms(claim);
    if (err->code != 0) {
        end->run.reason = str_copy(reason_name(failure_reason(job, err)));
        end->run.error = str_copy(*err->msg ? err->msg : err_text(err->code));
        end->found_damage = err->reason == REASON_BACKUP_DAMAGED;
        log_warn("backup", "job %s failed: %s", name, end->run.error);
    } else {
        log_info("backup", "job %s succeeded", name);
    }
    record_lower(&change_offsite_end_type, end, store_level(claim->daemon->store));
    report(job);
}

/* --- work ------------------------------------------------------------------------------------- */

/* The tag that places a backup from @time_ms after the last one, if their times do not; or NULL. */
static char *order_tag(struct claim_job *job, int64_t time_ms)
{
    const int64_t last_ms = MAX(job->row.good.ended_ms, job->row.good.order_ms);
    if (time_ms > last_ms)
        return NULL;
    job->end.run.order_ms = last_ms + 1;
    return str_printf("order=%" PRId64, job->end.run.order_ms);
}

static void add_rejected(struct claim_job *job, char *id)
{
    if (job->end.rejected)
        LIST_ADD(job->end.also_rejected) = id;
    else
        job->end.rejected = id;
}

void claim_reject(struct claim_job *job)
{
    struct offsite_run *run = &job->end.run;
    if (!run->snapshot)
        return;
    add_rejected(job, steal(&run->snapshot));
    run->files = run->bytes = 0;
    job->has_saved = true;
}

bool claim_reads_all(const struct claim_job *job)
{
    const struct offsite_target *target = &job->claim->target;
    return !job->has_saved && (target->damaged || job->row.good.index < target->repaired_index);
}

int claim_save(struct claim_job *job, const struct restic_backup *backup, struct err *err)
{
    struct claim *claim = job->claim;
    struct offsite_run *run = &job->end.run;
    struct restic_backup full = *backup;
    struct restic_saved saved = {0};
    cleanup_free char *node = str_printf("node=%s", claim->daemon->name);
    cleanup_free char *order = order_tag(job, backup->time_ms);
    cleanup_free const char **tags = NULL;
    size_t n = 0;
    for (size_t i = 0; backup->tags && backup->tags[i]; i++)
        ARRAY_ADD(tags, n) = backup->tags[i];
    ARRAY_ADD(tags, n) = node;
    if (order)
        ARRAY_ADD(tags, n) = order;
    ARRAY_ADD(tags, n) = NULL;
    full.tags = tags;
    full.cluster = claim->repository->cluster;
    full.force |= claim_reads_all(job);
    claim->repository->done_bytes = claim->repository->total_bytes = 0;
    claim->current = job;
    int rv = restic_backup(&claim->repository->restic, &full, &saved, err);
    claim->current = NULL;
    if (rv < 0 && *saved.id)
        add_rejected(job, str_copy(saved.id));
    if (rv < 0)
        return rv;
    free(run->snapshot);
    run->snapshot = str_copy(saved.id);
    short_ids_add(&job->end.ledger.added.own, saved.id);
    if (claim->target.damaged && !run->note)
        run->note = str_copy("the target is damaged, so this backup may not restore");
    run->files += saved.files;
    run->bytes += saved.bytes;
    run->added_bytes += saved.added_bytes;
    return 0;
}

static void do_work(void *arg)
{
    struct claim *claim = arg;
    struct err *err = &claim->result, ignored;
    cleanup_free char *name = str_printf("%" PRId64 "-%" PRId64, claim->target.id, claim->index);
    if (!claim->dir)
        claim->dir =
            volume_capture_create_dir(claim->daemon->runtime, name, claim->reserve_bytes, err);
    int rv = claim->dir ? claim->work(claim, err) : err->code;
    for (int i = 0; i < LOCK_RACES_MAX && rv == ERR_CONFLICT && err->reason == REASON_TARGET_LOCKED;
         i++)
        rv = claim->work(claim, err);
    if (rv < 0 && err->reason == REASON_TARGET_LOCKED && !claim->unlocked) {
        claim->unlocked = true;
        if (restic_unlock(&claim->repository->restic, lock_holder_has_ended, &claim->holders,
                          &ignored) == 0)
            rv = claim->work(claim, err);
    }
    if (rv == 0)
        *err = (struct err){0};
}

static void watch(struct claim *claim)
{
    struct daemon *d = claim->daemon;
    struct err err;
    if (d->stopping) {
        err_set_reason(&err, ERR_CANCELED, REASON_BACKUP_INTERRUPTED, NULL,
                       "the daemon on %s was stopped during the run", d->name);
        claim_cancel(claim, &err);
    }
    for (size_t i = 0; i < claim->jobs_n && store_index(d->store) >= claim->index; i++) {
        const struct claim_job *job = &claim->jobs[i];
        cleanup_of(offsite_job) struct offsite_job row = {0};
        offsite_job_find(d->store, claim->target.name, job->item.kind, job->item.item, &row);
        if (job->ended || (row.running.index == claim->index && !row.running.canceled))
            continue;
        if (row.running.index == claim->index)
            err_set_reason(&err, ERR_CANCELED, REASON_BACKUP_CANCELED, NULL,
                           "an admin canceled the backup job");
        else
            err_set_reason(&err, ERR_CANCELED, REASON_BACKUP_INTERRUPTED, NULL,
                           "the backup job was canceled, because the cluster no longer records it "
                           "as running on this node");
        claim_cancel(claim, &err);
    }
    if (claim->data && claim->ops->watch)
        claim->ops->watch(claim);
}

static void on_worked(void *arg)
{
    struct claim *claim = arg;
    struct err result = claim->result;
    claim->work = NULL;
    watch(claim);
    claim->ops->step(claim, &result);
    claim->on_change(claim->arg);
}

void claim_run(struct claim *claim, claim_work_cb work)
{
    check(!claim->work && claim->canceled.code == 0);
    claim->work = work;
    offsite_jobs_run(claim->daemon, do_work, on_worked, claim);
}

static void do_clean(void *arg)
{
    struct claim *claim = arg;
    struct err err;
    if (claim->dir && file_remove_tree(claim->dir, &err) < 0)
        log_warn("backup", "%s", err.msg);
}

static void on_cleaned(void *arg)
{
    struct claim *claim = arg;
    claim->phase = CLAIM_REPORTING;
    claim->on_change(claim->arg);
}

/* If the daemon is stopping, the next one deletes the files. */
static void clean(struct claim *claim)
{
    if (claim->data)
        claim->ops->release(claim);
    claim->data = NULL;
    offsite_repository_free(steal(&claim->repository));
    claim->phase = claim->daemon->stopping ? CLAIM_REPORTING : CLAIM_CLEANING;
    if (claim->phase == CLAIM_CLEANING)
        offsite_jobs_run(claim->daemon, do_clean, on_cleaned, claim);
}

int64_t claim_poll(struct claim *claim)
{
    bool ended = true, reported = true;
    if (claim->phase == CLAIM_RUNNING) {
        watch(claim);
        if (!claim->work && claim->repository)
            claim->ops->step(claim, &(struct err){0});
    }
    for (struct claim_job *job = claim->jobs; job < claim->jobs + claim->jobs_n; job++) {
        bool waits = job->ended && !job->proposing && !job->reported;
        if (waits && claim->daemon->stopping)
            job->reported = true;
        else if (waits && clock_boot_ms() >= claim->report_ms)
            report(job);
        ended &= job->ended;
        reported &= job->reported || claim->index == 0;
    }
    if (claim->phase == CLAIM_RUNNING && ended && !claim->work)
        clean(claim);
    if (claim->phase == CLAIM_REPORTING && reported)
        return -1;
    return claim->phase == CLAIM_RUNNING && !claim->work ? WAITING_POLL_MS : POLL_MS;
}

/* --- the beginning ---------------------------------------------------------------------------- */

static const struct claim_ops *ops_of(enum offsite_kind kind, const char *item)
{
    if (offsite_drill_volume(kind, item))
        return &database_drill_ops;
    return kind == OFFSITE_STATE   ? &save_state_ops
           : kind == OFFSITE_PRUNE ? &prune_ops
           : kind == OFFSITE_DRILL ? &drill_ops
                                   : &save_volumes_ops;
}

static int prepare(struct claim *claim, struct err *err)
{
    struct daemon *d = claim->daemon;
    cleanup_of(offsite_target) struct offsite_target target = {0};
    if (store_get(d->store, TABLE_OFFSITE_TARGET, claim->target.id, &target) == 0) {
        record_release(&offsite_target_type, &claim->target);
        record_copy(&offsite_target_type, &target, &claim->target);
    }
    for (struct claim_job *job = claim->jobs; job < claim->jobs + claim->jobs_n; job++)
        offsite_job_find(d->store, claim->target.name, job->item.kind, job->item.item, &job->row);
    /* A full node takes changes only to get room again. */
    if (claim->ops != &prune_ops && space_check_own(d, err) < 0)
        return err->code;
    int rv = offsite_repository_open(d, &claim->target, claim->index, &claim->repository, err);
    if (rv < 0)
        return rv;
    claim->reserve_bytes = claim->repository->restic.reserve_bytes = 2 * space_needed_bytes(d);
    lock_holders_read(d->store, claim->repository->cluster, &claim->holders);
    return 0;
}

/* If the outcome is unknown, the row may say that it runs: claim_adopt() then ends it. */
static void on_begun(void *arg, const struct change_result *result)
{
    struct claim *claim = arg;
    struct err err;
    claim->phase = CLAIM_REPORTING;
    if (result->err.code != 0) {
        log_debug("backup", "cannot claim a job: %s", result->err.msg);
    } else if (!claim->daemon->stopping) {
        claim->phase = CLAIM_RUNNING;
        claim->index = result->index;
        int rv = prepare(claim, &err);
        for (size_t i = 0; i < claim->jobs_n && rv < 0; i++)
            claim_end(&claim->jobs[i], &err);
    }
    claim->on_change(claim->arg);
}

static struct claim *claim_new(struct daemon *d, const struct offsite_target *target,
                               const struct offsite_item *items, size_t n)
{
    struct claim *claim = mem_alloc(1, sizeof(*claim));
    claim->daemon = d;
    claim->ops = ops_of(items[0].kind, items[0].item);
    claim->started_ms = daemon_now_ms(d);
    claim->clock_offset_ms = claim->started_ms - clock_boot_ms();
    record_copy(&offsite_target_type, target, &claim->target);
    claim->jobs = mem_alloc(n, sizeof(*claim->jobs));
    claim->jobs_n = n;
    for (size_t i = 0; i < n; i++) {
        record_copy(&offsite_item_type, &items[i], &claim->jobs[i].item);
        claim->jobs[i].claim = claim;
        claim->jobs[i].step = "starting";
    }
    return claim;
}

struct claim *claim_begin(struct daemon *d, const struct offsite_target *target,
                          const struct due_jobs *due, void (*on_change)(void *arg), void *arg)
{
    struct claim *claim = claim_new(d, target, due->items, due->items_n);
    cleanup_free struct offsite_job_key *keys = mem_alloc(due->items_n, sizeof(*keys));
    claim->on_change = on_change;
    claim->arg = arg;
    for (size_t i = 0; i < due->items_n; i++)
        keys[i] = (struct offsite_job_key){.kind = due->items[i].kind, .item = due->items[i].item};
    const struct change_offsite_begin change = {.target = target->name,
                                                .jobs = keys,
                                                .jobs_n = due->items_n,
                                                .node_id = d->id,
                                                .seen_index = store_index(d->store)};
    propose_change(d->member->propose, CHANGE_OFFSITE_BEGIN, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_begun, claim);
    return claim;
}

struct claim *claim_adopt(struct daemon *d, const struct offsite_target *target,
                          const struct offsite_job *job, void (*on_change)(void *arg), void *arg)
{
    const struct offsite_item item = {.kind = job->kind, .item = job->item};
    struct claim *claim = claim_new(d, target, &item, 1);
    struct err err;
    claim->on_change = on_change;
    claim->arg = arg;
    claim->phase = CLAIM_REPORTING;
    claim->index = job->running.index;
    claim->started_ms = job->running.started_ms;
    err_set_reason(&err, ERR_CANCELED, REASON_BACKUP_INTERRUPTED, NULL,
                   "node %s was restarted or cut off from the cluster while the backup job ran",
                   d->name);
    claim_end(&claim->jobs[0], &err);
    return claim;
}

void claim_free(struct claim *claim)
{
    check(claim->phase == CLAIM_REPORTING && !claim->repository);
    for (size_t i = 0; i < claim->jobs_n; i++) {
        record_release(&offsite_item_type, &claim->jobs[i].item);
        record_release(&offsite_job_type, &claim->jobs[i].row);
        record_release(&change_offsite_end_type, &claim->jobs[i].end);
    }
    record_release(&offsite_target_type, &claim->target);
    record_release(&lock_holders_type, &claim->holders);
    free(claim->jobs);
    free(claim->dir);
    free(claim);
}
