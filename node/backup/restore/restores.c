/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/restores.h"

#include "base/base.h"
#include "node/backup/offsite/offsite_repository.h"
#include "node/backup/restore/cluster_survey.h"
#include "node/backup/restore/restore_run.h"
#include "node/backup/restore/restore_work.h"
#include "node/cluster/member/controller_propose.h"
#include "node/cluster/member/heartbeat.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "runtime/image/image_store.h"
#include "scheduler/placement/filter.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/restored_cluster.h"
#include "store/storage/volume_users.h"

enum {
    FETCHES_MAX = 2, /* restic needs up to 200 MB for each */
    STEP_MS = 500,
    WAKE_MS = 20,
    UNFIT_WAIT_MS = 10000, /* for a better node to take a restore on */
};

struct names {
    char **list;
    size_t list_n;
};

struct restores {
    struct daemon *daemon;
    struct controller *controller;
    struct restore_run **runs;
    size_t runs_n;
    bool claiming;
    int64_t claim_ms; /* boot time before which nothing is claimed */
    bool sweep_due, sweeping;
    struct names in_use; /* the sweep's */
};

static void wake(struct daemon *d)
{
    if (d->task->restores)
        controller_wake(d->task->restores->controller);
}

static void names_release(struct names *names)
{
    for (size_t i = 0; i < names->list_n; i++)
        free(names->list[i]);
    free(names->list);
    *names = (struct names){0};
}

static void end(void *self)
{
    struct restores *r = self;
    r->daemon->task->restores = NULL;
    for (size_t i = 0; i < r->runs_n; i++)
        restore_run_abandon(r->runs[i]);
    free(r->runs);
    controller_end(r->controller);
}

/* --- claims ----------------------------------------------------------------------------------- */

static void on_claimed(void *arg, const struct change_result *result)
{
    struct restores *r = arg;
    r->claiming = false;
    r->claim_ms = result->err.code != 0 ? clock_boot_ms() + STEP_MS : 0;
    controller_wake(r->controller);
}

static bool suits_services(struct store *store, const struct data_operation *row,
                           const struct node *node)
{
    struct service *users;
    size_t n;
    bool suits = true;
    volume_users_list(store, row->destination, &users, &n);
    for (size_t i = 0; i < n; i++)
        suits &= filter_machine(&users[i].spec, node) == NOT_REFUSED;
    record_free_list(&service_type, users, n);
    return suits;
}

/* A node that does not fit steps in late. It can then at least report what is wrong. */
static bool volunteers(struct daemon *d, const struct data_operation *row)
{
    cleanup_of(node) struct node node = {0};
    if (store_get(d->store, TABLE_NODE, d->id, &node) < 0)
        return false;
    const int64_t faults = (image_store_room(d->runtime) < row->bytes) +
                           2 * (node.availability != AVAILABLE_ACTIVE) +
                           2 * !suits_services(d->store, row, &node);
    return faults == 0 || daemon_now_ms(d) - row->updated_ms >= faults * UNFIT_WAIT_MS;
}

static void claim(struct restores *r, const struct data_operation *row)
{
    struct daemon *d = r->daemon;
    const struct change_offsite_restore change = {.operation = RESTORE_OP_CLAIM,
                                                  .node_id = d->id,
                                                  .restores =
                                                      &(struct data_operation){.id = row->id},
                                                  .restores_n = 1};
    if (r->claiming || clock_boot_ms() < r->claim_ms)
        return;
    r->claiming = true;
    controller_propose(r->controller, CHANGE_OFFSITE_RESTORE, &change, on_claimed, r);
}

/* --- work directories that are left ----------------------------------------------------------- */

static void work_sweep(void *arg)
{
    struct restores *r = arg;
    restore_work_sweep(r->daemon->runtime, r->in_use.list, r->in_use.list_n);
}

static void done_sweep(void *arg)
{
    struct restores *r = arg;
    names_release(&r->in_use);
    r->sweeping = false;
    controller_wake(r->controller);
}

static void sweep(struct restores *r)
{
    r->sweep_due = false;
    r->sweeping = true;
    for (size_t i = 0; i < r->runs_n; i++)
        LIST_ADD(r->in_use.list) = str_copy(restore_run_name(r->runs[i]));
    controller_job(r->controller, POOL_OFFSITE, work_sweep, done_sweep, r);
}

/* --- steps ------------------------------------------------------------------------------------ */

static bool may_fetch(const struct restores *r, const struct data_operation *row)
{
    size_t fetching = 0;
    for (size_t i = 0; i < r->runs_n; i++)
        fetching += restore_run_is_fetching(r->runs[i]);
    return (fetching < FETCHES_MAX || row->origin != ORIGIN_BACKUP) && !r->sweeping;
}

static struct restore_run *get_run(struct restores *r, const struct data_operation *row)
{
    cleanup_free char *name = restore_work_name(row);
    for (size_t i = 0; i < r->runs_n; i++)
        if (str_equal(restore_run_name(r->runs[i]), name))
            return r->runs[i];
    struct restore_run *run = restore_run_new(r->daemon, row, wake);
    LIST_ADD(r->runs) = run;
    return run;
}

static bool is_in(const struct names *names, const char *name)
{
    for (size_t i = 0; i < names->list_n; i++)
        if (str_equal(names->list[i], name))
            return true;
    return false;
}

/* A run that is ending may still write to a volume that another one is about to replace. */
static bool end_runs(struct restores *r, const struct names *ours)
{
    size_t kept = 0;
    bool all_ended = true;
    for (size_t i = 0; i < r->runs_n; i++) {
        const bool ends = !is_in(ours, restore_run_name(r->runs[i]));
        if (ends && restore_run_end(r->runs[i])) {
            r->sweep_due = true;
            continue;
        }
        all_ended &= !ends;
        r->runs[kept++] = r->runs[i];
    }
    r->runs_n = kept;
    return all_ended;
}

static void step_row(struct restores *r, const struct data_operation *row)
{
    struct daemon *d = r->daemon;
    cleanup_of(restore_place) struct restore_place place;
    struct restore_run *run = row->node_id == d->id ? get_run(r, row) : NULL;
    data_operation_place(d->store, row, &place);
    const bool is_here = place.node_id == d->id;
    if (run && (place.node_id == 0 ||
                (is_here && str_equal(str_or_empty(place.storage), str_or_empty(row->storage)))))
        restore_run_step(run, row, may_fetch(r, row));
    else if (is_here || (place.anywhere && may_fetch(r, row) && volunteers(d, row)))
        claim(r, row);
}

static void add_active(void *arg, const void *row)
{
    struct change_offsite_restore *active = arg;
    const struct data_operation *restore = row;
    if (data_operation_is_active(restore) && restore->phase != RESTORE_HELD)
        record_copy(&data_operation_type, restore, &LIST_ADD(active->restores));
}

/* Returns how many restores are active in the cluster. */
static size_t step_all(struct restores *r)
{
    cleanup_of(change_offsite_restore) struct change_offsite_restore active = {0};
    struct names ours = {0};
    store_each(r->daemon->store, TABLE_OFFSITE_RESTORE, add_active, &active);
    for (size_t i = 0; i < active.restores_n; i++)
        if (active.restores[i].node_id == r->daemon->id)
            LIST_ADD(ours.list) = restore_work_name(&active.restores[i]);
    const bool all_ended = end_runs(r, &ours);
    names_release(&ours);
    for (size_t i = 0; i < active.restores_n && all_ended; i++)
        step_row(r, &active.restores[i]);
    /* The survey needs the work directories to tell which volumes are half restored. */
    if (r->sweep_due && all_ended && !r->sweeping &&
        !restored_cluster_holds_tasks(r->daemon->store))
        sweep(r);
    return active.restores_n;
}

static void step(void *self)
{
    struct restores *r = self;
    struct daemon *d = r->daemon;
    const bool may_act = daemon_is_synced(d) && reconcile_has_read(d->task->reconcile);
    if (!may_act || cluster_survey_step(r->controller) || step_all(r) > 0 || r->runs_n > 0 ||
        r->sweep_due || r->sweeping || r->claiming)
        controller_wake_in(r->controller, STEP_MS);
    else
        end(r);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_TASK), /* an exchange waits for tasks to stop */
    .gather_ms = WAKE_MS,
    .step = step,
    .stop = end,
    .release = free,
};

void restores_on_change(struct daemon *d, uint64_t tables)
{
    if (d->stopping || !(tables & TABLE_BIT(TABLE_OFFSITE_RESTORE)))
        return;
    if (!d->task->restores) {
        const bool is_left = restore_work_is_left(d->runtime);
        if (!is_left && store_count(d->store, TABLE_OFFSITE_RESTORE) == 0)
            return;
        struct restores *r = d->task->restores = mem_alloc(1, sizeof(*r));
        *r = (struct restores){.daemon = d, .sweep_due = is_left};
        r->controller = controller_new(d, &ops, r);
    }
    wake(d);
}
