/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/due_jobs.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/network/certificate.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/offsite_drill.h"
#include "store/offsite/offsite_path.h"
#include "store/replication/replication.h"
#include "store/storage/storage.h"
#include "store/storage/storage_mark.h"
#include "store/store.h"

#include <sys/param.h>

enum {
    MINUTE_MS = 60000,
    HOUR_MS = 60 * MINUTE_MS,
    DAY_MS = 24 * HOUR_MS,
    WEEK_MS = 7 * DAY_MS,
    CLOCK_SKEW_MS = 5 * MINUTE_MS,
    STARTUP_MS = 5 * MINUTE_MS, /* that a first backup waits for new tasks */
    POLL_MS = 2000,             /* for what no change of the watched tables announces */
    GROUP_MAX = 64,
    RECENT_MS = 10 * MINUTE_MS, /* after its turn, the requests of a stack get no precedence */
};

#define NEVER     INT64_MAX
#define REQUESTED ((int64_t)-1)

struct survey {
    const struct due_query *q;
    struct offsite_item *items;
    size_t items_n;
    struct offsite_job *jobs; /* of the target, sorted */
    size_t jobs_n;
    int64_t coordinator;
};

static int compare_jobs(const void *a, const void *b)
{
    const struct offsite_job *x = a, *y = b;
    return x->kind != y->kind ? (int)x->kind - (int)y->kind
                              : strcmp(str_or_empty(x->item), str_or_empty(y->item));
}

/* A zeroed row if there is none. */
static const struct offsite_job *job_of(const struct survey *s, const struct offsite_item *item)
{
    static const struct offsite_job none;
    const struct offsite_job key = {.kind = item->kind, .item = item->item};
    const struct offsite_job *job =
        s->jobs_n > 0 ? bsearch(&key, s->jobs, s->jobs_n, sizeof(key), compare_jobs) : NULL;
    return job ? job : &none;
}

static bool is_running(const struct survey *s, const struct offsite_job *job)
{
    cleanup_of(node) struct node node = {0};
    return job->running.index != 0 &&
           store_get(s->q->store, TABLE_NODE, job->running.node_id, &node) == 0 &&
           node.status == NODE_UP;
}

/* A time that a wrong clock put in the future must not keep backups from being made. */
static int64_t past(const struct survey *s, int64_t time_ms)
{
    return time_ms > s->q->now_ms + CLOCK_SKEW_MS ? 0 : time_ms;
}

static int64_t retry_ms(const struct survey *s, const struct offsite_job *job)
{
    bool stopped = job->failed.method == OFFSITE_STOP;
    int64_t max = stopped || job->kind == OFFSITE_DRILL ? 6 * HOUR_MS : HOUR_MS;
    int64_t delay = (int64_t)(stopped ? DUE_RETRY_STOP_MS : DUE_RETRY_MS)
                    << MIN(job->failures - 1, 16);
    if (job->failed.index < MAX(s->q->retry_index, s->q->target->repaired_index))
        return 0;
    return past(s, job->failed.ended_ms) + MIN(delay, max);
}

/* --- obstacles -------------------------------------------------------------------------------- */

struct restores {
    const char *target;
    bool held; /* or an image is on its way, which a backup of the state would miss */
    bool reading;
};

static void note_restore(void *arg, const void *row)
{
    struct restores *r = arg;
    const struct data_operation *restore = row;
    r->held |= restore->phase == RESTORE_HELD ||
               (restore->kind == OFFSITE_IMAGE && data_operation_is_active(restore) &&
                restore->failures == 0);
    r->reading |= restore->phase <= RESTORE_FETCHING && str_equal(restore->target, r->target);
}

static struct restores read_restores(const struct due_query *q)
{
    struct restores restores = {.target = q->target->name};
    store_each(q->store, TABLE_OFFSITE_RESTORE, note_restore, &restores);
    return restores;
}

int due_jobs_check(const struct due_query *q, const struct offsite_item *item, struct err *err)
{
    cleanup_free char *name =
        str_printf("%s/%s", offsite_kind_names[item->kind], str_or_empty(item->item));
    cleanup_of(data_operation) struct data_operation restore = {0};
    cleanup_of(volume) struct volume volume = {0};
    if (item->kind == OFFSITE_STATE && read_restores(q).held)
        return err_set_reason(
            err, ERR_BUSY, REASON_RESTORING, NULL,
            "cannot back up the cluster's state while the cluster is still being restored");
    if (store_find(q->store, TABLE_OFFSITE_RESTORE, name, &restore) == 0 &&
        data_operation_data_is_incomplete(&restore))
        return err_set_reason(err, ERR_BUSY, REASON_RESTORING, item->item,
                              "cannot back up data while it is being restored");
    if (item->kind != OFFSITE_VOLUME || item->node_id == 0 ||
        store_find(q->store, TABLE_VOLUME, str_or_empty(item->storage), &volume) < 0 ||
        replication_uses_directory(&volume))
        return 0;
    if (replication_holds_tasks(&volume) || !q->is_mounted(q->arg, &volume))
        return err_set_reason(
            err, ERR_UNAVAILABLE, REASON_VOLUME_UNAVAILABLE, item->item,
            "cannot back up the volume while it is being moved, converted or mounted");
    return 0;
}

/* --- backups ---------------------------------------------------------------------------------- */

static bool is_writer(const struct offsite_item *item, const char *service)
{
    for (size_t i = 0; i < item->writers_n; i++)
        if (str_equal(item->writers[i], service))
            return true;
    return false;
}

static bool has_new_writer(const struct survey *s, const struct offsite_item *item)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(s->q->store, TABLE_TASK, BY_NODE_ID, s->q->node_id, &tasks, &n);
    for (const struct task *t = tasks; t && t < tasks + n && !found; t++) {
        cleanup_free char *service = str_printf("%s.%s", t->stack, t->service);
        found = t->desired == DESIRED_RUN && !task_is_healthy(t) && !task_is_terminal(t->state) &&
                t->attempts == 0 && !t->ready && is_writer(item, service) &&
                s->q->now_ms - past(s, t->created_ms) < STARTUP_MS;
    }
    record_free_list(&task_type, tasks, n);
    return found;
}

/* The last run found it empty, and it has got its first data since. */
static bool has_first_data(const struct survey *s, const struct offsite_item *item,
                           const struct offsite_job *job)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(storage_mark) struct storage_mark mark = {0};
    if (*str_or_empty(job->good.snapshot) ||
        store_find(s->q->store, TABLE_VOLUME, str_or_empty(item->storage), &volume) < 0)
        return false;
    cleanup_free char *key = storage_key_of_volume(&volume);
    cleanup_free char *name = storage_mark_name(str_or_empty(job->good.node), str_or_empty(key));
    return store_find(s->q->store, TABLE_STORAGE_MARK, name, &mark) == 0 &&
           mark.created_index > job->good.index;
}

static bool was_canceled(const struct offsite_job *job)
{
    return reason_parse(job->failed.reason) == REASON_BACKUP_CANCELED;
}

static int64_t scheduled_ms(const struct survey *s, const struct offsite_item *item,
                            const struct offsite_job *job)
{
    const struct offsite_target *target = s->q->target;
    const struct offsite_run *last = job->failures > 0 ? &job->failed : &job->good;
    if (was_canceled(job))
        return offsite_due_ms(target, item, past(s, last->ended_ms));
    int64_t due_ms = offsite_due_ms(target, item, past(s, last->started_ms));
    if (job->failures > 0 && !str_equal(item->schedule, OFFSITE_OFF))
        return MIN(due_ms, retry_ms(s, job));
    if (due_ms == NEVER)
        return NEVER;
    if (job->good.index < offsite_resave_index(target) || has_first_data(s, item, job))
        return 0;
    if (item->kind == OFFSITE_STATE && s->q->state_changed_ms != 0)
        return MIN(due_ms, s->q->state_changed_ms + DUE_STATE_DELAY_MS);
    return due_ms;
}

/* Loading a dump is costly, and one that did not load will not in a minute. */
static int64_t database_drill_due_ms(const struct survey *s, const struct offsite_item *item,
                                     const struct offsite_job *job)
{
    cleanup_free char *name = str_copy(offsite_drill_volume(item->kind, item->item));
    const struct offsite_item volume = {.kind = OFFSITE_VOLUME, .item = name};
    if (s->q->target->damaged)
        return NEVER;
    if (reason_parse(job->failed.reason) == REASON_DRILL_FAILED || was_canceled(job))
        return past(s, job->failed.ended_ms) + DAY_MS;
    if (job->failures > 0)
        return retry_ms(s, job);
    return job->good.index != 0 ? past(s, job->good.started_ms) + WEEK_MS
                                : past(s, job_of(s, &volume)->created_ms) + DUE_FIRST_DRILL_MS;
}

/* The coordinator answers requests for what no node has. */
static int64_t backup_due_ms(const struct survey *s, const struct offsite_item *item)
{
    int64_t node_id = item->node_id ? item->node_id : s->coordinator;
    const struct offsite_job *job = job_of(s, item);
    struct err err;
    if (item->kind == OFFSITE_IMAGE || node_id != s->q->node_id || is_running(s, job))
        return NEVER;
    if (offsite_job_is_requested(job))
        return REQUESTED;
    if (!offsite_path_is_covered(s->q->target, item))
        return NEVER;
    if (item->kind == OFFSITE_DRILL)
        return database_drill_due_ms(s, item, job);
    int64_t due_ms = item->node_id ? scheduled_ms(s, item, job) : NEVER;
    if (due_ms > s->q->now_ms)
        return due_ms;
    if (due_jobs_check(s->q, item, &err) < 0)
        return err.reason == REASON_RESTORING ? NEVER : s->q->now_ms + POLL_MS;
    bool is_first = job->good.index == 0 && job->failures == 0;
    return is_first && has_new_writer(s, item) ? s->q->now_ms + POLL_MS : due_ms;
}

/* --- the prune and the drill ------------------------------------------------------------------ */

static bool is_saved_since(const struct survey *s, int64_t index)
{
    for (size_t i = 0; i < s->jobs_n; i++)
        if (*str_or_empty(s->jobs[i].good.snapshot) && s->jobs[i].good.index > index)
            return true;
    return false;
}

/* Such a backup leaves data that no snapshot needs, on a disk that the node needs. */
static bool has_filled_disk_since(const struct survey *s, int64_t index)
{
    for (size_t i = 0; i < s->jobs_n; i++)
        if (s->jobs[i].failed.index > index &&
            reason_parse(s->jobs[i].failed.reason) == REASON_DISK_FULL)
            return true;
    return false;
}

/* What a failed run has saved must go soon, because a restored cluster could take it for a backup.
 * The draft of a good run is older than that run's backup, so it can wait. */
static bool has_urgent_rejects(const struct survey *s, int64_t pruned_ms)
{
    const size_t rejected_n = s->q->target->rejected_n;
    for (size_t i = 0; i < s->jobs_n && rejected_n > 0; i++)
        if (s->jobs[i].failed.index != 0 && s->jobs[i].failed.ended_ms >= pruned_ms)
            return true;
    return rejected_n > OFFSITE_REJECTED_MAX / 2;
}

static int64_t prune_due_ms(const struct survey *s, const struct offsite_job *job)
{
    const struct offsite_target *target = s->q->target;
    const struct offsite_run *last = job->failures > 0 ? &job->failed : &job->good;
    int64_t last_ms = past(s, last->index != 0 ? last->ended_ms : target->created_ms);
    if (s->coordinator != s->q->node_id || read_restores(s->q).reading)
        return NEVER;
    for (size_t i = 0; i < s->jobs_n; i++)
        if (is_running(s, &s->jobs[i]))
            return NEVER;
    if (offsite_job_is_requested(job))
        return REQUESTED;
    if (target->damaged)
        return NEVER;
    if (job->failures > 0)
        return retry_ms(s, job);
    if (has_filled_disk_since(s, job->good.index))
        return 0;
    if (has_urgent_rejects(s, job->good.started_ms) && !target->settings.append_only)
        return last_ms + MINUTE_MS;
    return is_saved_since(s, job->good.index) ? last_ms + DAY_MS : NEVER;
}

/* Nodes take turns, also after a failure. Those whose backups a drill could not restore on another
 * node are passed over while there is a choice. */
static int64_t drill_node(const struct survey *s, const struct offsite_job *job)
{
    struct node *nodes;
    size_t n;
    cleanup_free int64_t *ids = NULL;
    size_t ids_n = 0;
    store_list(s->q->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (const struct node *node = nodes; node && node < nodes + n; node++) {
        bool is_away = false;
        for (const struct offsite_item *item = s->items; item && item < s->items + s->items_n;
             item++)
            is_away = is_away || (item->kind == OFFSITE_VOLUME && item->node_id != node->id &&
                                  *str_or_empty(job_of(s, item)->good.snapshot));
        if (is_away && node->status == NODE_UP && !node->witness)
            ARRAY_ADD(ids, ids_n) = node->id;
    }
    record_free_list(&node_type, nodes, n);
    return ids_n > 0 ? ids[(size_t)(job->successes + job->failures) % ids_n] : s->coordinator;
}

/* A disk may be back in a moment, but a drill may have to download everything. */
static int64_t recheck_ms(const struct survey *s, const struct offsite_job *job)
{
    if (job->failures == 0)
        return 0;
    if (reason_parse(job->failed.reason) != REASON_BACKUP_DAMAGED)
        return retry_ms(s, job);
    int64_t delay = (int64_t)DUE_RECHECK_MS << 3 * MIN(job->failures - 1, 8);
    return past(s, job->failed.ended_ms) + MIN(delay, WEEK_MS);
}

static int64_t drill_due_ms(const struct survey *s, const struct offsite_job *job,
                            const struct offsite_job *prune)
{
    const struct offsite_target *target = s->q->target;
    if (is_running(s, job) || drill_node(s, job) != s->q->node_id)
        return NEVER;
    if (offsite_job_is_requested(job))
        return REQUESTED;
    if (target->damaged)
        return recheck_ms(s, job);
    if (!is_saved_since(s, 0))
        return NEVER;
    if (job->failures > 0)
        return job->failed.index < prune->good.index ? 0 : retry_ms(s, job);
    return job->good.index != 0 ? past(s, job->good.started_ms) + WEEK_MS
                                : past(s, target->created_ms) + DUE_FIRST_DRILL_MS;
}

/* --- the choice ------------------------------------------------------------------------------- */

static void add_job(void *arg, const void *row)
{
    struct survey *s = arg;
    const struct offsite_job *job = row;
    if (str_equal(job->target, s->q->target->name))
        record_copy(&offsite_job_type, job, &LIST_ADD(s->jobs));
}

/* Something that was removed after the request still needs an answer. */
static void add_requested_items(struct survey *s)
{
    for (const struct offsite_job *job = s->jobs; job && job < s->jobs + s->jobs_n; job++) {
        bool known = !offsite_job_is_requested(job) ||
                     (job->kind >= OFFSITE_IMAGE && !offsite_drill_volume(job->kind, job->item));
        for (size_t i = 0; i < s->items_n && !known; i++)
            known = job_of(s, &s->items[i]) == job;
        if (!known)
            LIST_ADD(s->items) =
                (struct offsite_item){.kind = job->kind, .item = str_copy(job->item)};
    }
}

static bool shares_writer(const struct due_jobs *group, const struct offsite_item *item)
{
    for (size_t i = 0; i < group->items_n; i++)
        for (size_t k = 0; k < item->writers_n; k++)
            if (is_writer(&group->items[i], item->writers[k]))
                return true;
    return false;
}

static void take_group(const struct survey *s, int64_t *due_ms, size_t first, struct due_jobs *ret)
{
    for (size_t i = first; i < s->items_n && ret->items_n < GROUP_MAX;) {
        record_copy(&offsite_item_type, &s->items[i], &LIST_ADD(ret->items));
        due_ms[i] = NEVER;
        for (i = 0; i < s->items_n; i++)
            if (due_ms[i] <= s->q->now_ms && shares_writer(ret, &s->items[i]))
                break;
    }
}

/* What a stack has had of this node's time at the target. */
struct turn {
    const char *stack;
    bool is_running;
    int64_t index; /* of its last run */
    int64_t ended_ms;
};

/* Items that belong to no stack are unrelated, so each one gets its own turn. */
static struct turn *turn_of(struct turn *turns, size_t *n, const struct offsite_item *item)
{
    const char *stack = str_or_empty(item->stack);
    for (size_t i = *n; i > 0 && *stack; i--)
        if (str_equal(turns[i - 1].stack, stack))
            return &turns[i - 1];
    turns[*n].stack = stack;
    return &turns[(*n)++];
}

static void note_turn(const struct survey *s, const struct offsite_job *job, struct turn *turn)
{
    const struct offsite_run *last = job->failures > 0 ? &job->failed : &job->good;
    turn->is_running |= job->running.index != 0 && job->running.node_id == s->q->node_id;
    if (last->node_id == s->q->node_id && last->index > turn->index) {
        turn->index = last->index;
        turn->ended_ms = past(s, last->ended_ms);
    }
}

struct candidate {
    struct turn *turn;
    bool is_urgent;
};

/* Fill in @due_ms for each item. Returns the due item that is next, or else the first to be due. */
static size_t find_next(const struct survey *s, int64_t *due_ms)
{
    cleanup_free struct turn *turns = mem_alloc(s->items_n, sizeof(*turns));
    cleanup_free struct candidate *all = mem_alloc(s->items_n, sizeof(*all));
    const int64_t now_ms = s->q->now_ms;
    size_t turns_n = 0, next = 0;
    for (size_t i = 0; i < s->items_n; i++) {
        all[i].turn = turn_of(turns, &turns_n, &s->items[i]);
        note_turn(s, job_of(s, &s->items[i]), all[i].turn);
    }
    for (size_t i = 0; i < s->items_n; i++) {
        const struct turn *turn = all[i].turn;
        due_ms[i] = turn->is_running ? NEVER : backup_due_ms(s, &s->items[i]);
        all[i].is_urgent =
            due_ms[i] == REQUESTED && (turn->index == 0 || now_ms - turn->ended_ms >= RECENT_MS);
        const bool are_due = due_ms[i] <= now_ms && due_ms[next] <= now_ms;
        if (are_due && all[i].is_urgent != all[next].is_urgent)
            next = all[i].is_urgent ? i : next;
        else if (are_due && turn->index != all[next].turn->index)
            next = turn->index < all[next].turn->index ? i : next;
        else if (due_ms[i] < due_ms[next])
            next = i;
    }
    return next;
}

static void choose(const struct survey *s, struct due_jobs *ret)
{
    const struct offsite_item prune = {.kind = OFFSITE_PRUNE}, drill = {.kind = OFFSITE_DRILL};
    cleanup_free int64_t *due_ms = mem_alloc(s->items_n, sizeof(*due_ms));
    if (is_running(s, job_of(s, &prune)))
        return;
    const size_t next = find_next(s, due_ms);
    int64_t backup_ms = NEVER;
    for (size_t i = 0; i < s->items_n; i++)
        backup_ms = MIN(backup_ms, due_ms[i]);
    int64_t prune_ms = prune_due_ms(s, job_of(s, &prune));
    int64_t drill_ms = drill_due_ms(s, job_of(s, &drill), job_of(s, &prune));
    ret->wake_ms = MIN(backup_ms, MIN(prune_ms, drill_ms));
    /* Backups that are always due again must not starve the others. */
    int64_t limit_ms = ret->wake_ms == REQUESTED ? REQUESTED : s->q->now_ms;
    bool starved = MIN(prune_ms, drill_ms) < backup_ms - HOUR_MS;
    if (backup_ms <= limit_ms && !starved)
        take_group(s, due_ms, next, ret);
    else if (prune_ms <= limit_ms)
        LIST_ADD(ret->items) = prune;
    else if (drill_ms <= limit_ms)
        LIST_ADD(ret->items) = drill;
}

void due_jobs_find(const struct due_query *query, struct due_jobs *ret)
{
    struct survey s = {.q = query, .coordinator = offsite_coordinator(query->store)};
    *ret = (struct due_jobs){.wake_ms = NEVER};
    offsite_items_list(query->store, &s.items, &s.items_n);
    offsite_drill_add(query->store, query->target, &s.items, &s.items_n);
    store_each(query->store, TABLE_OFFSITE_JOB, add_job, &s);
    if (s.jobs_n > 0)
        qsort(s.jobs, s.jobs_n, sizeof(*s.jobs), compare_jobs);
    add_requested_items(&s);
    choose(&s, ret);
    record_free_list(&offsite_item_type, s.items, s.items_n);
    record_free_list(&offsite_job_type, s.jobs, s.jobs_n);
}

/* --- changes of the state --------------------------------------------------------------------- */

static void note_stack(void *arg, const void *row)
{
    int64_t *index = arg;
    *index = MAX(*index, ((const struct stack *)row)->modified_index);
}

/* Not each step of an order. */
static void note_certificate(void *arg, const void *row)
{
    const struct certificate *certificate = row;
    int64_t *index = arg;
    if (*str_or_empty(certificate->chain) && certificate->next_key.data.len == 0)
        *index = MAX(*index, certificate->modified_index);
}

int64_t due_jobs_state_index(struct store *store)
{
    struct content *contents;
    size_t n;
    int64_t index = 0;
    store_each(store, TABLE_STACK, note_stack, &index);
    store_each(store, TABLE_CERTIFICATE, note_certificate, &index);
    store_list(store, TABLE_CONTENT, BY_NONE, 0, &contents, &n);
    for (size_t i = 0; i < n; i++)
        index = MAX(index, contents[i].modified_index);
    record_free_list(&content_type, contents, n);
    return index;
}
