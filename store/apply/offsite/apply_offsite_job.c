/* SPDX-License-Identifier: Apache-2.0 */
/* Jobs of off-site backups: requested, claimed and ended. */
#include "store/apply/offsite/apply_offsite.h"

#include "base/base.h"
#include "base/list.h"
#include "base/reason.h"
#include "store/level.h"

enum {
    ITEM_MAX = 512,
    NAMES_IN_EVENT = 3,
};

static const char *label_of(const struct offsite_job *job)
{
    return *str_or_empty(job->item) ? job->item : offsite_kind_names[job->kind];
}

static int find_or_create(struct apply *apply, const char *target,
                          const struct offsite_job_key *key, struct offsite_job *ret,
                          struct err *err)
{
    if (strlen(str_or_empty(key->item)) > ITEM_MAX)
        return err_set(err, ERR_TOOBIG, "the name '%.64s...' is too long to back up", key->item);
    if (offsite_job_find(apply->store, target, key->kind, key->item, ret) == 0)
        return 0;
    if (store_count(apply->store, TABLE_OFFSITE_JOB) >= OFFSITE_JOBS_MAX)
        return err_set(err, ERR_TOOBIG, "too many backup jobs (limit %d)", OFFSITE_JOBS_MAX);
    *ret = (struct offsite_job){.id = apply_next_id(apply),
                                .name = offsite_job_name(target, key->kind, key->item),
                                .target = str_copy(target),
                                .kind = key->kind,
                                .item = str_copy(str_or_empty(key->item)),
                                .created_ms = apply->now_ms};
    return 0;
}

int apply_offsite_request(struct apply *apply, const struct change_offsite_request *change,
                          struct err *err)
{
    cleanup_of(offsite_target) struct offsite_target target = {0};
    if (apply_offsite_target_get(apply, change->target, &target, err) < 0)
        return err->code;
    for (size_t i = 0; i < change->jobs_n; i++) {
        cleanup_of(offsite_job) struct offsite_job job = {0};
        if (find_or_create(apply, target.name, &change->jobs[i], &job, err) < 0)
            return err->code;
        job.read_all = change->read_all || (job.read_all && offsite_job_is_requested(&job));
        job.accept_loss =
            change->accept_loss || (job.accept_loss && offsite_job_is_requested(&job));
        job.requested_index = apply->index;
        apply_put(apply, TABLE_OFFSITE_JOB, &job);
    }
    return 0;
}

int apply_offsite_cancel(struct apply *apply, const struct change_offsite_cancel *change,
                         struct err *err)
{
    (void)err;
    for (size_t i = 0; i < change->names_n; i++) {
        cleanup_of(offsite_job) struct offsite_job job = {0};
        if (store_find(apply->store, TABLE_OFFSITE_JOB, str_or_empty(change->names[i]), &job) < 0 ||
            job.running.index == 0)
            continue;
        job.running.canceled = true;
        apply_put(apply, TABLE_OFFSITE_JOB, &job);
        apply_event(apply, job.kind == OFFSITE_VOLUME ? "volume" : "cluster", label_of(&job),
                    "backup job for target %s canceled", job.target);
    }
    return 0;
}

/* --- the end of a run ------------------------------------------------------------------------- */

static void finish(struct apply *apply, struct offsite_job *job, const struct offsite_run *result)
{
    bool failed = *str_or_empty(result->error);
    struct offsite_run *last = failed ? &job->failed : &job->good;
    struct offsite_run run = *result; /* borrows */
    run.index = job->running.index;
    run.node_id = job->running.node_id;
    run.node = job->running.node;
    /* The state's time stands still after a clock was ahead, so schedules go by the node's. */
    run.started_ms = run.started_ms > 0 ? run.started_ms : job->running.started_ms;
    run.ended_ms = run.ended_ms > 0 ? run.ended_ms : apply->now_ms;
    if (failed != (job->failures > 0))
        apply_event_as(apply, failed ? EVENT_ERROR : EVENT_INFO,
                       job->kind == OFFSITE_VOLUME ? "volume" : "cluster", label_of(job),
                       "backup job for target %s %s%.300s", job->target,
                       failed ? "failed: " : "succeeded again", str_or_empty(run.error));
    record_release(&offsite_run_type, &job->failed);
    record_release(&offsite_run_type, last);
    record_copy(&offsite_run_type, &run, last);
    record_release(&offsite_run_type, &job->running);
    job->failures = failed ? job->failures + 1 : 0;
    job->successes += !failed;
    job->read_all = job->read_all && offsite_job_is_requested(job);
    job->accept_loss = job->accept_loss && offsite_job_is_requested(job);
    apply_put(apply, TABLE_OFFSITE_JOB, job);
}

static bool is_listed(char *const *list, size_t n, const char *id)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(list[i], id))
            return true;
    return false;
}

/* Only a check has details, so the failure of another job leaves them alone. */
static void record_damage(struct apply *apply, struct offsite_target *target,
                          const struct offsite_damage *found)
{
    cleanup_of(offsite_damage) struct offsite_damage before = target->damage;
    struct offsite_damage *damage = &target->damage;
    *damage = (struct offsite_damage){0};
    record_copy(&offsite_damage_type, *str_or_empty(found->error) ? found : &before, damage);
    damage->index = before.index > 0 ? before.index : apply->index;
    damage->rescued = before.rescued || offsite_has_rescue(apply->store, target);
    if (before.index > 0 && before.backups_total == damage->backups_total)
        return;
    cleanup_free char *names = offsite_damage_names(damage, NAMES_IN_EVENT);
    apply_event_as(apply, EVENT_ERROR, "cluster", target->name,
                   "backup target is damaged, so pruning has stopped; affected backups: %s", names);
}

static void end_damage(struct apply *apply, struct offsite_target *target)
{
    if (target->damage.index > 0)
        apply_event(apply, "cluster", target->name,
                    "backup target is intact again, so pruning goes on");
    record_release(&offsite_damage_type, &target->damage);
    target->damaged = false;
}

static void reject_snapshot(struct offsite_target *target, const char *id)
{
    if (*str_or_empty(id) && target->rejected_n < OFFSITE_REJECTED_MAX &&
        !is_listed(target->rejected, target->rejected_n, id))
        LIST_ADD(target->rejected) = str_copy(id);
}

static void update_target(struct apply *apply, struct offsite_target *target,
                          const struct change_offsite_end *change, bool is_current)
{
    cleanup_of(offsite_target) struct offsite_target before;
    size_t kept = 0;
    record_copy(&offsite_target_type, target, &before);
    for (size_t i = 0; i < target->rejected_n; i++) {
        if (is_listed(change->forgotten, change->forgotten_n, target->rejected[i]))
            free(target->rejected[i]);
        else
            target->rejected[kept++] = target->rejected[i];
    }
    target->rejected_n = kept;
    reject_snapshot(target, change->rejected);
    for (size_t i = 0; i < change->also_rejected_n; i++)
        reject_snapshot(target, change->also_rejected[i]);
    /* A late report may name a snapshot that a prune has forgotten since. */
    if (is_current)
        offsite_ledger_apply(&target->ledger, &change->ledger);
    /* In release 0.10.0 a prune repaired the target. Now none succeeds while it is damaged. */
    bool pruned = change->job.kind == OFFSITE_PRUNE && !*str_or_empty(change->run.error);
    if (is_current && (change->repaired || pruned))
        end_damage(apply, target);
    if (is_current && change->repaired)
        target->repaired_index = apply->index;
    target->damaged |= is_current && change->found_damage;
    if (is_current && change->found_damage && store_level(apply->store) >= OFFSITE_DAMAGE_LEVEL)
        record_damage(apply, target, &change->damage);
    if (!record_equal(&offsite_target_type, &before, target))
        apply_put(apply, TABLE_OFFSITE_TARGET, target);
}

static void delete_obsolete(struct apply *apply, const struct change_offsite_end *change)
{
    for (size_t i = 0; i < change->obsolete_n; i++) {
        const struct offsite_job_key *key = &change->obsolete[i];
        cleanup_of(offsite_job) struct offsite_job job = {0};
        if (offsite_job_find(apply->store, change->target, key->kind, key->item, &job) < 0 ||
            job.running.index != 0)
            continue;
        if (offsite_job_is_requested(&job)) { /* a user waits for this row */
            record_release(&offsite_run_type, &job.good);
            apply_put(apply, TABLE_OFFSITE_JOB, &job);
        } else {
            apply_delete(apply, TABLE_OFFSITE_JOB, job.id);
        }
    }
}

int apply_offsite_end(struct apply *apply, const struct change_offsite_end *change, struct err *err)
{
    cleanup_of(offsite_target) struct offsite_target target = {0};
    cleanup_of(offsite_job) struct offsite_job job = {0};
    if (strlen(str_or_empty(change->run.error)) > OFFSITE_ERROR_MAX ||
        strlen(str_or_empty(change->run.note)) > OFFSITE_ERROR_MAX ||
        strlen(str_or_empty(change->damage.error)) > OFFSITE_ERROR_MAX ||
        change->damage.backups_n > OFFSITE_AFFECTED_MAX)
        return err_set(err, ERR_TOOBIG, "the report of a backup job is too long to store");
    if (apply_offsite_target_get(apply, change->target, &target, err) < 0)
        return err->code;
    offsite_job_find(apply->store, target.name, change->job.kind, change->job.item, &job);
    bool is_current = job.running.index != 0 && job.running.index == change->run.index &&
                      job.running.node_id == change->run.node_id;
    if (change->interim && !is_current)
        return err_set_reason(err, ERR_CONFLICT, REASON_BACKUP_INTERRUPTED, NULL,
                              "this backup job was interrupted: the cluster no longer considers it "
                              "running on this node, and went on without it");
    if (change->interim) {
        offsite_ledger_apply(&target.ledger, &change->ledger);
        apply_put(apply, TABLE_OFFSITE_TARGET, &target);
        delete_obsolete(apply, change);
        return 0;
    }
    update_target(apply, &target, change, is_current);
    if (is_current) {
        finish(apply, &job, &change->run);
        delete_obsolete(apply, change);
    }
    return 0;
}

/* --- its beginning ---------------------------------------------------------------------------- */

static bool is_up(struct apply *apply, int64_t node_id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(apply->store, TABLE_NODE, node_id, &node) == 0 && node.status == NODE_UP;
}

static void abandon(struct apply *apply, struct offsite_job *job)
{
    cleanup_of(offsite_run) struct offsite_run run = {
        .reason = str_copy(reason_name(REASON_BACKUP_INTERRUPTED)),
        .error = str_printf("node %s went down during the run", str_or_empty(job->running.node))};
    finish(apply, job, &run);
}

/* A prune deletes data that a backup may be counting on. */
static int check_exclusion(struct apply *apply, const char *target, bool is_prune, struct err *err)
{
    struct offsite_job *jobs;
    size_t n;
    int rv = 0;
    store_list(apply->store, TABLE_OFFSITE_JOB, BY_NONE, 0, &jobs, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        if (jobs[i].running.index == 0 || !str_equal(jobs[i].target, target))
            continue;
        if (!is_up(apply, jobs[i].running.node_id))
            abandon(apply, &jobs[i]);
        else if (is_prune || jobs[i].kind == OFFSITE_PRUNE)
            rv = err_set(err, ERR_BUSY,
                         "cannot back up and prune at the same time: backup job %s is running",
                         jobs[i].name);
    }
    record_free_list(&offsite_job_type, jobs, n);
    if (rv == 0 && is_prune && apply_offsite_restore_reads(apply, target))
        return err_set(err, ERR_BUSY,
                       "cannot prune backup target %s while a restore is reading from it", target);
    return rv;
}

int apply_offsite_begin(struct apply *apply, const struct change_offsite_begin *change,
                        struct err *err)
{
    cleanup_of(offsite_target) struct offsite_target target = {0};
    cleanup_of(node) struct node node = {0};
    bool is_prune = false;
    for (size_t i = 0; i < change->jobs_n; i++)
        is_prune |= change->jobs[i].kind == OFFSITE_PRUNE;
    if (apply_offsite_target_get(apply, change->target, &target, err) < 0 ||
        apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0 ||
        check_exclusion(apply, target.name, is_prune, err) < 0)
        return err->code;
    if (node.status != NODE_UP)
        return err_set(err, ERR_UNAVAILABLE, "cannot start the backup job: node %s is down",
                       node.name);
    for (size_t i = 0; i < change->jobs_n; i++) {
        cleanup_of(offsite_job) struct offsite_job job = {0};
        if (find_or_create(apply, target.name, &change->jobs[i], &job, err) < 0)
            return err->code;
        if (job.running.index != 0)
            return err_set(err, ERR_BUSY, "backup job %s is already running", job.name);
        if (job.good.index > change->seen_index || job.failed.index > change->seen_index)
            return err_set(err, ERR_CONFLICT,
                           "backup job %s has run meanwhile, so it is not started again", job.name);
        job.running = (struct offsite_run){.index = apply->index,
                                           .node_id = node.id,
                                           .node = str_copy(node.name),
                                           .started_ms = apply->now_ms};
        apply_put(apply, TABLE_OFFSITE_JOB, &job);
    }
    return 0;
}
