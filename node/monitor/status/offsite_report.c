/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/offsite_report.h"

#include "base/base.h"
#include "base/list.h"
#include "node/security/auth/rights.h"
#include "store/offsite/offsite_advice.h"
#include "store/offsite/offsite_drill.h"
#include "store/offsite/offsite_path.h"

enum {
    HOUR_MS = 3600 * 1000,
    DAY_MS = 24 * HOUR_MS,
    /* A backup is overdue when it is late by its own interval, within these bounds. */
    GRACE_MIN_MS = 10 * 60 * 1000,
    GRACE_MAX_MS = 3 * HOUR_MS,
    FIRST_UPLOAD_MS = 2 * DAY_MS, /* that the first backups may take, while they are at work */
    DRILL_MS = 7 * DAY_MS,
};

struct reporting {
    struct store *store;
    int64_t now_ms;
    const struct offsite_target *target;
    int64_t coordinator;
    int64_t active_ms; /* when a job of the target was last at work */
    const struct caller *caller;
    struct runner *runners;
    size_t runners_n;
};

/* A job of the target that is running. */
struct runner {
    const struct offsite_item *item;
    int64_t node_id;
    int64_t index;
};

static bool is_backup(enum offsite_kind kind)
{
    return kind != OFFSITE_PRUNE && kind != OFFSITE_DRILL;
}

static void copy_runs(const struct offsite_job *job, struct offsite_job_info *info)
{
    const struct offsite_run *good = &job->good;
    info->requested = offsite_job_is_requested(job);
    info->run_index = good->index > job->failed.index ? good->index : job->failed.index;
    info->at_ms = good->started_ms;
    info->snapshot = str_copy(good->snapshot);
    info->method = good->method;
    info->files = good->files;
    info->bytes = good->bytes;
    info->added_bytes = good->added_bytes;
    info->note = str_copy(good->note);
    info->paused_ms = good->paused_ms;
    info->inconsistency = str_copy(good->inconsistency);
    info->untested = str_copy(good->untested);
    info->error = str_copy(job->failed.error);
    info->reason = str_copy(job->failed.reason);
    info->failures = job->failures;
}

static void find_node(const struct reporting *r, const struct offsite_item *item,
                      const struct offsite_job *job, struct offsite_job_info *info)
{
    cleanup_of(node) struct node node = {0};
    bool has_home = *str_or_empty(item->item);
    if (job->running.index != 0)
        store_get(r->store, TABLE_NODE, job->running.node_id, &node);
    if (node.id == 0 || node.status != NODE_UP) {
        record_release(&node_type, &node);
        store_get(r->store, TABLE_NODE, has_home ? item->node_id : r->coordinator, &node);
    }
    if (node.id != 0 || *str_or_empty(item->lost_node))
        info->node = str_copy(node.id ? node.name : item->lost_node);
    info->blocked = offsite_item_loss(item);
    if (!info->blocked && node.id != 0 && node.status != NODE_UP)
        info->blocked = str_printf("its node %s is down", node.name);
}

/* A volume has no time of creation, but it is no newer than its job, or than its stack's last
 * deploy. */
static int64_t known_since_ms(const struct reporting *r, const struct offsite_item *item,
                              const struct offsite_job *job)
{
    int64_t since_ms = job->id != 0 ? job->created_ms : r->target->created_ms;
    for (size_t i = 0; i < item->writers_n; i++) {
        cleanup_of(service) struct service writer = {0};
        store_find(r->store, TABLE_SERVICE, item->writers[i], &writer);
        since_ms = writer.updated_ms > since_ms ? writer.updated_ms : since_ms;
    }
    return since_ms;
}

static bool is_first_overdue(const struct reporting *r, const struct offsite_item *item,
                             const struct offsite_job *job)
{
    int64_t waited_ms = r->now_ms - known_since_ms(r, item, job);
    return waited_ms > (r->now_ms - r->active_ms < HOUR_MS ? FIRST_UPLOAD_MS : HOUR_MS);
}

static bool is_overdue(const struct reporting *r, const struct offsite_item *item,
                       const struct offsite_job *job, const struct offsite_job_info *info)
{
    if (str_equal(info->schedule, OFFSITE_OFF) || item->kind == OFFSITE_PRUNE ||
        offsite_drill_volume(item->kind, item->item))
        return false;
    if (item->kind == OFFSITE_DRILL)
        return r->now_ms - (info->at_ms ? info->at_ms : r->target->created_ms) > DRILL_MS + DAY_MS;
    if (info->at_ms == 0)
        return info->blocked || is_first_overdue(r, item, job);
    int64_t grace_ms = info->due_ms - info->at_ms;
    grace_ms = grace_ms < GRACE_MIN_MS ? GRACE_MIN_MS : grace_ms;
    grace_ms = grace_ms > GRACE_MAX_MS ? GRACE_MAX_MS : grace_ms;
    return info->due_ms != 0 && r->now_ms - info->due_ms > grace_ms;
}

static enum offsite_job_state state_of(const struct reporting *r, const struct offsite_item *item,
                                       const struct offsite_job *job,
                                       const struct offsite_job_info *info)
{
    bool has_run = job->good.index != 0;
    if (str_equal(item->schedule, OFFSITE_OFF) && !info->running)
        return BACKUP_OFF;
    if (job->failures > 0)
        return BACKUP_FAILED;
    if (!info->node && !has_run)
        return BACKUP_EMPTY;
    if (info->node && is_overdue(r, item, job, info))
        return BACKUP_OVERDUE;
    if (info->running)
        return BACKUP_RUNNING;
    if (has_run)
        return is_backup(item->kind) && !*str_or_empty(info->snapshot) ? BACKUP_EMPTY : BACKUP_OK;
    return str_equal(info->schedule, OFFSITE_OFF) ? BACKUP_OFF : BACKUP_PENDING;
}

/* A prune excludes everything, and a stack has one claim on a node. Else it is the newest claim
 * there that has the turn, since the older ones have stood aside for it. */
static const struct runner *find_obstacle(const struct reporting *r,
                                          const struct offsite_item *item)
{
    const int64_t node_id = item->node_id ?: r->coordinator;
    const struct runner *newest = NULL;
    for (size_t i = 0; i < r->runners_n; i++) {
        const struct runner *runner = &r->runners[i];
        if (runner->item->kind == OFFSITE_PRUNE || item->kind == OFFSITE_PRUNE)
            return runner;
        if (runner->node_id != node_id)
            continue;
        if (*str_or_empty(item->stack) && str_equal(runner->item->stack, item->stack))
            return runner;
        if (!newest || runner->index > newest->index)
            newest = runner;
    }
    return newest;
}

static char *describe_wait(const struct reporting *r, const struct offsite_item *item)
{
    const struct runner *runner = find_obstacle(r, item);
    if (!runner)
        return NULL;
    const struct offsite_item *other = runner->item;
    if (!*str_or_empty(other->item))
        return str_printf("the %s", other->kind == OFFSITE_STATE ? "backup of the state"
                                                                 : offsite_kind_names[other->kind]);
    if (!caller_sees(r->caller, str_or_empty(other->stack)))
        return str_copy("a backup of another stack");
    const char *drilled = offsite_drill_volume(other->kind, other->item);
    return str_printf("the %s of %s", drilled ? "drill" : "backup", drilled ?: other->item);
}

static void find_runners(struct reporting *r, const struct offsite_item *items, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        cleanup_of(offsite_job) struct offsite_job job = {0};
        offsite_job_find(r->store, r->target->name, items[i].kind, items[i].item, &job);
        if (job.running.index != 0)
            LIST_ADD(r->runners) =
                (struct runner){&items[i], job.running.node_id, job.running.index};
    }
}

static struct offsite_job_info describe(const struct reporting *r, const struct offsite_item *item)
{
    const struct offsite_target *target = r->target;
    cleanup_of(offsite_job) struct offsite_job job = {0};
    offsite_job_find(r->store, target->name, item->kind, item->item, &job);
    struct offsite_job_info info = {
        .target = str_copy(target->name),
        .kind = item->kind,
        .name = str_copy(*str_or_empty(item->item) ? item->item : offsite_kind_names[item->kind]),
        .storage = str_copy(item->storage),
        .stack = str_copy(item->stack),
        .schedule =
            str_copy(*str_or_empty(item->schedule) ? item->schedule : target->settings.schedule)};
    copy_runs(&job, &info);
    find_node(r, item, &job, &info);
    int64_t due_ms = is_backup(item->kind) ? offsite_due_ms(target, item, info.at_ms) : 0;
    info.due_ms = due_ms == INT64_MAX ? 0 : due_ms;
    info.running = job.running.index != 0 && !info.blocked;
    info.state = state_of(r, item, &job, &info);
    const bool is_due = is_backup(item->kind) && info.node && due_ms <= r->now_ms;
    if (!info.running && !info.blocked && (info.requested || is_due))
        info.waits_for = describe_wait(r, item);
    const char *database = *str_or_empty(item->database) ? item->database : job.good.live_database;
    if (info.state == BACKUP_OFF || item->writers_n == 0 || info.files <= 0)
        return info;
    if (str_equal(job.good.live_database, OFFSITE_WAL_FILE)) {
        info.live_database = str_copy(OFFSITE_WAL_FILE);
        info.live_advice = str_copy(OFFSITE_WAL_ADVICE);
    } else if (info.method == OFFSITE_LIVE && *str_or_empty(database)) {
        info.live_database = str_copy(database);
        if (!item->stop && !*str_or_empty(item->dump_service))
            info.live_advice = offsite_advice(r->store, item);
    }
    return info;
}

static void summarize(const struct offsite_job_info *job, struct offsite_summary *summary)
{
    summary->failed += job->state == BACKUP_FAILED;
    summary->overdue += job->state == BACKUP_OVERDUE;
    if (job->kind == OFFSITE_DRILL && !offsite_drill_volume(job->kind, job->name))
        summary->drill_ms = job->at_ms;
    if (!is_backup(job->kind) || job->state == BACKUP_EMPTY)
        return;
    summary->items++;
    summary->missing += job->at_ms == 0;
    summary->bytes += job->bytes;
    if (job->at_ms > summary->newest_ms)
        summary->newest_ms = job->at_ms;
    if (job->at_ms != 0 && (summary->oldest_ms == 0 || job->at_ms < summary->oldest_ms))
        summary->oldest_ms = job->at_ms;
}

static void note_activity(void *arg, const void *row)
{
    struct reporting *r = arg;
    const struct offsite_job *job = row;
    int64_t active_ms = job->running.index != 0 ? r->now_ms : job->good.ended_ms;
    if (str_equal(job->target, r->target->name) && active_ms > r->active_ms)
        r->active_ms = active_ms;
}

static void copy_damage(const struct offsite_damage *damage, const struct caller *caller,
                        struct offsite_damage *ret)
{
    if (caller_sees(caller, "")) {
        record_copy(&offsite_damage_type, damage, ret);
        return;
    }
    for (size_t i = 0; i < damage->backups_n; i++)
        if (caller_sees(caller, str_or_empty(damage->backups[i].stack)))
            record_copy(&offsite_affected_type, &damage->backups[i], &LIST_ADD(ret->backups));
    ret->backups_total = (int64_t)ret->backups_n;
}

static void report_target(struct reporting *r, const struct caller *caller,
                          const struct offsite_item *items, size_t n,
                          struct offsite_list_reply *reply)
{
    const struct offsite_target *t = r->target;
    bool is_admin = caller->trusted || caller->token.role == TOKEN_ADMIN;
    struct offsite_target_info info = {.name = str_copy(t->name),
                                       .url = str_copy(is_admin ? t->url : ""),
                                       .has_credentials = t->access.data.len > 0,
                                       .damaged = t->damaged,
                                       .created_ms = t->created_ms,
                                       .summary = {.target = str_copy(t->name)}};
    record_copy(&offsite_settings_type, &t->settings, &info.settings);
    info.repository_id = str_copy(t->repository_id);
    char id[SHORT_ID_SIZE];
    for (size_t i = 0; is_admin && i < RECORD_LIST_MAX && short_ids_get(&t->ledger.expired, i, id);
         i++)
        LIST_ADD(info.expired) = str_copy(id);
    copy_damage(&t->damage, caller, &info.damage);
    store_each(r->store, TABLE_OFFSITE_JOB, note_activity, r);
    if (r->active_ms >= r->now_ms)
        find_runners(r, items, n);
    for (size_t i = 0; i < n; i++) {
        if (items[i].kind == OFFSITE_IMAGE || !offsite_path_is_covered(t, &items[i]) ||
            !caller_sees(caller, str_or_empty(items[i].stack)))
            continue;
        struct offsite_job_info job = describe(r, &items[i]);
        if (!str_equal(items[i].schedule, OFFSITE_OFF))
            summarize(&job, &info.summary);
        LIST_ADD(reply->jobs) = job;
    }
    LIST_ADD(reply->targets) = info;
    free(r->runners);
}

void offsite_report(struct store *store, const struct caller *caller, int64_t now_ms,
                    struct offsite_list_reply *ret)
{
    struct offsite_target *targets;
    struct offsite_item *items;
    size_t targets_n, items_n;
    *ret = (struct offsite_list_reply){0};
    store_list(store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &targets, &targets_n);
    if (targets_n == 0)
        return;
    int64_t coordinator = offsite_coordinator(store);
    offsite_items_list(store, &items, &items_n);
    ARRAY_ADD(items, items_n) = (struct offsite_item){.kind = OFFSITE_DRILL};
    ARRAY_ADD(items, items_n) = (struct offsite_item){.kind = OFFSITE_PRUNE};
    for (size_t i = 0; i < targets_n; i++) {
        struct reporting r = {.store = store,
                              .now_ms = now_ms,
                              .target = &targets[i],
                              .coordinator = coordinator,
                              .caller = caller};
        size_t n = items_n;
        offsite_drill_add(store, &targets[i], &items, &n);
        report_target(&r, caller, items, n, ret);
        while (n > items_n)
            record_release(&offsite_item_type, &items[--n]);
        for (size_t k = 0; k < targets_n && !ret->targets[i].rescue_of; k++)
            if (offsite_is_rescue_of(&targets[i], &targets[k]))
                ret->targets[i].rescue_of = str_copy(targets[k].name);
    }
    record_free_list(&offsite_item_type, items, items_n);
    record_free_list(&offsite_target_type, targets, targets_n);
}
