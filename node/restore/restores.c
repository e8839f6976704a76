/* SPDX-License-Identifier: Apache-2.0 */
#include "node/restore/restores.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/member/daemon_parts.h"
#include "node/member/heartbeat.h"
#include "node/member/propose.h"
#include "node/offsite/offsite_repository.h"
#include "node/restore/restore_run.h"
#include "node/restore/restore_work.h"
#include "node/task/daemon_parts.h"
#include "node/task/reconcile.h"
#include "runtime/image/image_store.h"
#include "scheduler/filter.h"
#include "store/offsite_restores.h"
#include "store/volume_users.h"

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
    uv_timer_t timer;
    struct restore_run **runs;
    size_t runs_n;
    bool claiming;
    int64_t claim_ms; /* boot time before which nothing is claimed */
    bool sweep_due, sweeping;
    struct names in_use; /* the sweep's */
    bool closed;
};

static void on_timer(uv_timer_t *timer);

static void wake(struct daemon *d)
{
    struct restores *r = d->task->restores;
    if (r && (!uv_is_active((uv_handle_t *)&r->timer) || uv_timer_get_due_in(&r->timer) > WAKE_MS))
        uv_timer_start(&r->timer, on_timer, WAKE_MS, 0);
}

static void names_release(struct names *names)
{
    for (size_t i = 0; i < names->list_n; i++)
        free(names->list[i]);
    free(names->list);
    *names = (struct names){0};
}

static void go_on(struct restores *r)
{
    if (r->closed && !r->claiming && !r->sweeping)
        free(r);
    else
        wake(r->daemon);
}

static void on_closed(uv_handle_t *handle)
{
    struct restores *r = handle->data;
    r->closed = true;
    go_on(r);
}

void restores_stop(struct daemon *d)
{
    struct restores *r = steal(&d->task->restores);
    if (!r)
        return;
    for (size_t i = 0; i < r->runs_n; i++)
        restore_run_abandon(r->runs[i]);
    free(r->runs);
    uv_close((uv_handle_t *)&r->timer, on_closed);
}

/* --- claims ----------------------------------------------------------------------------------- */

static void on_claimed(void *arg, const struct change_result *result)
{
    struct restores *r = arg;
    r->claiming = false;
    r->claim_ms = result->err.code != 0 ? clock_boot_ms() + STEP_MS : 0;
    go_on(r);
}

static bool suits_services(struct store *store, const struct offsite_restore *row,
                           const struct node *node)
{
    struct service *users;
    size_t n;
    bool suits = true;
    volume_users_list(store, row->destination, &users, &n);
    for (size_t i = 0; i < n; i++)
        suits &= filter_machine(&users[i].spec, node) == REFUSED_MAX;
    record_free_list(&service_type, users, n);
    return suits;
}

/* A node that does not fit steps in late. It can then at least report what is wrong. */
static bool volunteers(struct daemon *d, const struct offsite_restore *row)
{
    cleanup_of(node) struct node node = {0};
    if (store_get(d->store, TABLE_NODE, d->id, &node) < 0)
        return false;
    const int64_t faults = (image_store_room(d->runtime) < row->bytes) +
                           2 * (node.availability != AVAILABLE_ACTIVE) +
                           2 * !suits_services(d->store, row, &node);
    return faults == 0 || daemon_now_ms(d) - row->updated_ms >= faults * UNFIT_WAIT_MS;
}

static void claim(struct restores *r, const struct offsite_restore *row)
{
    struct daemon *d = r->daemon;
    const struct change_offsite_restore change = {.operation = RESTORE_OP_CLAIM,
                                                  .node_id = d->id,
                                                  .restores =
                                                      &(struct offsite_restore){.id = row->id},
                                                  .restores_n = 1};
    if (r->claiming || clock_boot_ms() < r->claim_ms)
        return;
    r->claiming = true;
    propose_change(d->member->propose, CHANGE_OFFSITE_RESTORE, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_claimed, r);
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
    go_on(r);
}

static void sweep(struct restores *r)
{
    r->sweep_due = false;
    r->sweeping = true;
    for (size_t i = 0; i < r->runs_n; i++)
        LIST_ADD(r->in_use.list) = str_copy(restore_run_name(r->runs[i]));
    offsite_jobs_run(r->daemon, work_sweep, done_sweep, r);
}

/* --- steps ------------------------------------------------------------------------------------ */

static bool may_fetch(const struct restores *r)
{
    size_t fetching = 0;
    for (size_t i = 0; i < r->runs_n; i++)
        fetching += restore_run_is_fetching(r->runs[i]);
    return fetching < FETCHES_MAX && !r->sweeping;
}

static struct restore_run *get_run(struct restores *r, const struct offsite_restore *row)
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

/* A run that is ending may still write to a volume that another one is about to swap. */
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

static void step_row(struct restores *r, const struct offsite_restore *row)
{
    struct daemon *d = r->daemon;
    cleanup_of(restore_place) struct restore_place place;
    struct restore_run *run = row->node_id == d->id ? get_run(r, row) : NULL;
    offsite_restore_place(d->store, row, &place);
    const bool is_here = place.node_id == d->id;
    if (run && (place.node_id == 0 ||
                (is_here && str_equal(str_or_empty(place.storage), str_or_empty(row->storage)))))
        restore_run_step(run, row, may_fetch(r));
    else if (is_here || (place.anywhere && may_fetch(r) && volunteers(d, row)))
        claim(r, row);
}

static void add_active(void *arg, const void *row)
{
    struct change_offsite_restore *active = arg;
    const struct offsite_restore *restore = row;
    if (offsite_restore_is_active(restore) && restore->phase != RESTORE_HELD)
        record_copy(&offsite_restore_type, restore, &LIST_ADD(active->restores));
}

/* Returns how many restores are active in the cluster. */
static size_t step(struct restores *r)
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
    if (r->sweep_due && all_ended && !r->sweeping)
        sweep(r);
    return active.restores_n;
}

static void on_timer(uv_timer_t *timer)
{
    struct restores *r = timer->data;
    struct daemon *d = r->daemon;
    const bool may_act = daemon_is_synced(d) && reconcile_has_read(d->task->reconcile);
    if (!may_act || step(r) > 0 || r->runs_n > 0 || r->sweep_due || r->sweeping || r->claiming)
        uv_timer_start(timer, on_timer, STEP_MS, 0);
    else
        restores_stop(d);
}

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
        uv_timer_init(&d->loop, &r->timer);
        r->timer.data = r;
    }
    wake(d);
}
