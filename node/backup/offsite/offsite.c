/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/offsite.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/list.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/backup/offsite/claim.h"
#include "node/backup/state/daemon_state_for_backup.h"
#include "node/backup/state/offsite_state.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "runtime/volume/volume_capture.h"

#include <sys/param.h>

static const uint64_t STATE_TABLES =
    TABLE_BIT(TABLE_STACK) | TABLE_BIT(TABLE_CONTENT) | TABLE_BIT(TABLE_CERTIFICATE);
static const uint64_t TABLES = STATE_TABLES | TABLE_BIT(TABLE_OFFSITE_TARGET) |
                               TABLE_BIT(TABLE_OFFSITE_JOB) | TABLE_BIT(TABLE_OFFSITE_RESTORE) |
                               TABLE_BIT(TABLE_NODE) | TABLE_BIT(TABLE_SERVICE) |
                               TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_SLOT_DATA) |
                               TABLE_BIT(TABLE_HOST_PATH) | TABLE_BIT(TABLE_STORAGE_MARK);

enum {
    GAP_MS = 200,    /* the least time between two searches for due jobs */
    GAP_FACTOR = 20, /* ... and as a multiple of how long the last one took */
    GAP_MAX_MS = 2000,
    RETRY_MS = 1000,
    SLEEP_MAX_MS = 10 * 60000, /* the clock may be set, or the machine suspended */
    LEADERLESS_MS = 30000,
    /* How long a claim that waits for a service keeps the turn. It doubles with each claim that
     * stands aside already, so that not all databases of a node are dumped at once. */
    PATIENCE_MS = 5000,
    PATIENCE_DOUBLINGS_MAX = 7,
};

/* The work for one target. */
struct lane {
    int64_t target_id;     /* 0: the lane is free */
    struct claim **claims; /* the oldest first; all but one at most stand aside */
    size_t claims_n;
    int64_t search_ms;     /* boot time of the next search for due jobs */
    int64_t not_before_ms; /* ... however much changes */
    struct sealed access;  /* as last seen */
    int64_t retry_index;   /* these two as in struct due_query */
    int64_t state_changed_ms;
    int64_t state_saved_index; /* of the backup that state_changed_ms is relative to */
};

struct offsite {
    struct daemon *daemon;
    struct controller *controller;
    bool sweeping;
    bool has_swept;    /* the files of an earlier daemon are gone */
    bool has_new_urls; /* there may be caches of other targets */
    char **urls;       /* of the targets, as of the last sweep */
    size_t urls_n;
    int64_t synced_ms;   /* boot time at which there last was a leader */
    int64_t state_index; /* due_jobs_state_index(); -1: not known */
    /* A removed target keeps its lane until its claims are done. */
    struct lane lanes[2 * OFFSITE_TARGETS_MAX];
};

static void poll_all(void *self);

/* Once the daemon stops there are no steps, but claims must still end. */
static void wake(void *arg)
{
    struct offsite *o = arg;
    if (o->daemon->stopping)
        poll_all(o);
    else
        controller_wake(o->controller);
}

/* --- one target ------------------------------------------------------------------------------- */

struct orphan_search {
    int64_t node_id;
    const char *target;
    const struct lane *lane;
    struct offsite_job job;
};

static bool has_claim(const struct lane *lane, int64_t index)
{
    for (size_t i = 0; i < lane->claims_n; i++)
        if (lane->claims[i]->index == index)
            return true;
    return false;
}

static void note_orphan(void *arg, const void *row)
{
    struct orphan_search *search = arg;
    const struct offsite_job *job = row;
    if (search->job.id == 0 && job->running.index != 0 && job->running.node_id == search->node_id &&
        str_equal(job->target, search->target) && !has_claim(search->lane, job->running.index))
        record_copy(&offsite_job_type, job, &search->job);
}

static struct claim *adopt_orphan(struct offsite *o, const struct lane *lane,
                                  const struct offsite_target *target)
{
    struct daemon *d = o->daemon;
    struct orphan_search search = {.node_id = d->id, .target = target->name, .lane = lane};
    store_each(d->store, TABLE_OFFSITE_JOB, note_orphan, &search);
    struct claim *claim = search.job.id ? claim_adopt(d, target, &search.job, wake, o) : NULL;
    record_release(&offsite_job_type, &search.job);
    return claim;
}

static void note_changes(struct offsite *o, struct lane *lane, const struct offsite_target *target)
{
    struct daemon *d = o->daemon;
    cleanup_of(offsite_job) struct offsite_job state = {0};
    if (!record_equal(&sealed_type, &lane->access, &target->access)) {
        if (lane->access.generation != 0)
            lane->retry_index = store_index(d->store);
        record_release(&sealed_type, &lane->access);
        record_copy(&sealed_type, &target->access, &lane->access);
    }
    if (offsite_coordinator(d->store) != d->id)
        return;
    if (o->state_index < 0)
        o->state_index = due_jobs_state_index(d->store);
    offsite_job_find(d->store, target->name, OFFSITE_STATE, "", &state);
    if (state.good.index != lane->state_saved_index)
        lane->state_changed_ms = 0;
    lane->state_saved_index = state.good.index;
    if (o->state_index > state.good.index && lane->state_changed_ms == 0)
        lane->state_changed_ms = daemon_now_ms(d);
}

static void search(struct offsite *o, struct lane *lane, const struct offsite_target *target)
{
    cleanup_of(due_jobs) struct due_jobs due = {0};
    int64_t began_ms = clock_boot_ms();
    struct claim *orphan = adopt_orphan(o, lane, target);
    if (orphan) {
        LIST_ADD(lane->claims) = orphan;
        return;
    }
    note_changes(o, lane, target);
    struct due_query query = claim_query(o->daemon, target);
    query.retry_index = lane->retry_index;
    query.state_changed_ms = lane->state_changed_ms;
    due_jobs_find(&query, &due);
    if (due.items_n > 0)
        LIST_ADD(lane->claims) = claim_begin(o->daemon, target, &due, wake, o);
    int64_t gap_ms = MIN(GAP_FACTOR * (clock_boot_ms() - began_ms), GAP_MAX_MS);
    lane->not_before_ms = clock_boot_ms() + MAX(GAP_MS, gap_ms);
    lane->search_ms = clock_boot_ms() + MIN(due.wake_ms - query.now_ms, SLEEP_MAX_MS);
}

/* A node without a leader may count as down, and another may be doing its jobs by now. */
static void cancel_if_cut_off(const struct offsite *o, struct claim *claim)
{
    const struct daemon *d = o->daemon;
    struct err err;
    if (clock_boot_ms() - o->synced_ms < LEADERLESS_MS && !d->removed && !d->is_copy)
        return;
    err_set_reason(&err, ERR_CANCELED, REASON_BACKUP_INTERRUPTED, NULL,
                   "node %s lost contact with the cluster during the run", d->name);
    claim_cancel(claim, &err);
}

/* Poll the claims, and free those that are done. Returns the boot time of the next poll. */
static int64_t poll_claims(struct offsite *o, struct lane *lane, int64_t now_ms)
{
    int64_t next_ms = INT64_MAX;
    size_t kept = 0;
    for (size_t i = 0; i < lane->claims_n; i++) {
        struct claim *claim = lane->claims[i];
        cancel_if_cut_off(o, claim);
        const int64_t delay_ms = claim_poll(claim);
        if (delay_ms >= 0) {
            next_ms = MIN(next_ms, now_ms + delay_ms);
            lane->claims[kept++] = claim;
            continue;
        }
        if (claim->index == 0)
            lane->not_before_ms = MAX(lane->not_before_ms, now_ms + RETRY_MS);
        lane->search_ms = 0;
        claim_free(claim);
    }
    lane->claims_n = kept;
    if (kept == 0)
        free(steal(&lane->claims));
    return next_ms;
}

/* Take the turn from a claim whose service is slow, and give it to one that waits for it. Returns
 * true if a claim has it then. */
static bool pass_turn(struct lane *lane, int64_t now_ms)
{
    for (size_t i = 0; i < lane->claims_n; i++) {
        struct claim *claim = lane->claims[i];
        const int64_t since_ms = claim->service_wait_ms;
        const int64_t patience_ms = (int64_t)PATIENCE_MS
                                    << MIN(lane->claims_n - 1, (size_t)PATIENCE_DOUBLINGS_MAX);
        if (!claim->is_aside && (since_ms == 0 || now_ms - since_ms < patience_ms))
            return true;
        if (!claim->is_aside)
            lane->search_ms = 0;
        claim->is_aside = true;
    }
    for (size_t i = 0; i < lane->claims_n; i++) {
        if (lane->claims[i]->service_wait_ms == 0) {
            lane->claims[i]->is_aside = false;
            return true;
        }
    }
    return false;
}

/* Returns the boot time of its next poll; INT64_MAX: none. */
static int64_t poll_lane(struct offsite *o, struct lane *lane, bool synced)
{
    struct daemon *d = o->daemon;
    cleanup_of(offsite_target) struct offsite_target target = {0};
    const int64_t now_ms = clock_boot_ms(), poll_ms = poll_claims(o, lane, now_ms);
    const size_t claims_n = lane->claims_n;
    if (pass_turn(lane, now_ms))
        return poll_ms;
    if (d->stopping || d->removed || d->is_copy ||
        store_get(d->store, TABLE_OFFSITE_TARGET, lane->target_id, &target) < 0) {
        if (claims_n == 0) {
            record_release(&sealed_type, &lane->access);
            *lane = (struct lane){0};
        }
        return poll_ms;
    }
    if (now_ms >= MAX(lane->search_ms, lane->not_before_ms)) {
        if (!synced)
            return MIN(poll_ms, now_ms + RETRY_MS);
        search(o, lane, &target);
    }
    return MIN(poll_ms, lane->claims_n > claims_n ? now_ms + RETRY_MS
                                                  : MAX(lane->search_ms, lane->not_before_ms));
}

/* --- all targets ------------------------------------------------------------------------------ */

static void add_lane(void *arg, const void *row)
{
    struct offsite *o = arg;
    const struct offsite_target *target = row;
    struct lane *unused = NULL;
    for (struct lane *lane = o->lanes; lane < o->lanes + ARRAY_SIZE(o->lanes); lane++) {
        /* A target that was removed and added again has the same jobs. */
        if (lane->target_id == target->id ||
            (lane->claims_n > 0 && str_equal(lane->claims[0]->target.name, target->name)))
            return;
        if (lane->target_id == 0 && !unused)
            unused = lane;
    }
    if (unused)
        unused->target_id = target->id;
}

/* The target of a killed daemon's files may be gone by now, so this runs once without any. */
static void do_sweep(void *arg)
{
    const struct offsite *o = arg;
    const struct daemon *d = o->daemon;
    struct err err;
    restic_drop_caches(d->runtime, (const char *const *)o->urls, o->urls_n);
    if (o->has_swept)
        return;
    offsite_state_sweep(d);
    if (volume_capture_remove_dirs(d->runtime, &err) < 0)
        log_warn("backup", "%s", err.msg);
}

static void on_swept(void *arg)
{
    struct offsite *o = arg;
    for (size_t i = 0; i < o->urls_n; i++)
        free(o->urls[i]);
    free(steal(&o->urls));
    o->urls_n = 0;
    o->sweeping = false;
    o->has_swept = true;
    wake(o);
}

static void add_url(void *arg, const void *row)
{
    struct offsite *o = arg;
    LIST_ADD(o->urls) = str_copy(((const struct offsite_target *)row)->url);
}

/* Not while a claim may be using a cache. */
static void sweep_if_due(struct offsite *o)
{
    for (size_t i = 0; i < ARRAY_SIZE(o->lanes); i++)
        if (o->lanes[i].claims_n > 0)
            return;
    o->has_new_urls = false;
    o->sweeping = true;
    store_each(o->daemon->store, TABLE_OFFSITE_TARGET, add_url, o);
    controller_job(o->controller, POOL_GENERAL, do_sweep, on_swept, o);
}

static void poll_all(void *self)
{
    struct offsite *o = self;
    struct daemon *d = o->daemon;
    bool synced = !d->stopping && daemon_is_synced(d), in_use = false;
    int64_t next_ms = INT64_MAX;
    if (synced)
        o->synced_ms = clock_boot_ms();
    if (synced && o->has_new_urls && !o->sweeping)
        sweep_if_due(o);
    if (o->sweeping)
        return;
    store_each(d->store, TABLE_OFFSITE_TARGET, add_lane, o);
    for (struct lane *lane = o->lanes; lane < o->lanes + ARRAY_SIZE(o->lanes); lane++) {
        if (lane->target_id == 0)
            continue;
        int64_t at_ms = poll_lane(o, lane, synced);
        bool freed = lane->target_id == 0;
        if (freed && !d->stopping && !d->removed && !d->is_copy)
            at_ms = 0; /* another target may be waiting for the lane */
        next_ms = MIN(next_ms, at_ms);
        in_use |= at_ms != INT64_MAX;
    }
    if (o->has_new_urls && !d->stopping && !d->removed && !d->is_copy) {
        next_ms = MIN(next_ms, clock_boot_ms() + RETRY_MS);
        in_use = true;
    }
    if (!in_use) {
        d->backup->offsite = NULL;
        controller_end(o->controller);
    } else {
        uv_update_time(&d->loop);
        controller_wake_in(o->controller, MAX(next_ms - clock_boot_ms(), 1));
    }
}

static const struct controller_ops ops = {
    .step = poll_all,
    .release = free,
};

static void start(struct daemon *d)
{
    struct offsite *o = mem_alloc(1, sizeof(*o));
    *o = (struct offsite){.daemon = d, .has_new_urls = true, .state_index = -1};
    o->controller = controller_new(d, &ops, o);
    d->backup->offsite = o;
    wake(o);
}

void offsite_start(struct daemon *d)
{
    if (!d->witness)
        start(d);
}

void offsite_on_change(struct daemon *d, uint64_t tables)
{
    struct offsite *o = d->backup->offsite;
    if (d->witness || d->stopping || !(tables & TABLES))
        return;
    if (!o) {
        if (tables & TABLE_BIT(TABLE_OFFSITE_TARGET) &&
            store_count(d->store, TABLE_OFFSITE_TARGET) > 0)
            start(d);
        return;
    }
    o->has_new_urls |= (tables & TABLE_BIT(TABLE_OFFSITE_TARGET)) != 0;
    if (tables & STATE_TABLES)
        o->state_index = -1;
    for (size_t i = 0; i < ARRAY_SIZE(o->lanes); i++)
        o->lanes[i].search_ms = 0;
    wake(o);
}

void offsite_stop(struct daemon *d)
{
    offsite_repositories_cancel(d);
    if (d->backup->offsite)
        poll_all(d->backup->offsite);
}

static bool get_progress(const struct claim *claim, enum offsite_kind kind, const char *item,
                         struct offsite_progress *ret)
{
    for (const struct claim_job *job = claim->jobs; job < claim->jobs + claim->jobs_n; job++) {
        if (job->ended || job->item.kind != kind ||
            !str_equal(str_or_empty(job->item.item), str_or_empty(item)))
            continue;
        bool current = claim->current == job;
        *ret =
            (struct offsite_progress){.step = job->step,
                                      .done_bytes = current ? claim->repository->done_bytes : 0,
                                      .total_bytes = current ? claim->repository->total_bytes : 0};
        return true;
    }
    return false;
}

bool offsite_progress_get(const struct daemon *d, const char *target, enum offsite_kind kind,
                          const char *item, struct offsite_progress *ret)
{
    const struct offsite *o = d->backup->offsite;
    for (size_t i = 0; o && i < ARRAY_SIZE(o->lanes); i++) {
        for (size_t k = 0; k < o->lanes[i].claims_n; k++) {
            const struct claim *claim = o->lanes[i].claims[k];
            if (claim->repository && str_equal(claim->target.name, target) &&
                get_progress(claim, kind, item, ret))
                return true;
        }
    }
    return false;
}
