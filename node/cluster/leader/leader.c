/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/leader/leader.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/bus/bus_link.h"
#include "node/cluster/leader/dues.h"
#include "node/cluster/leader/outages.h"
#include "node/cluster/leader/steps.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/space.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "scheduler/storage/slot_home.h"
#include "store/level.h"
#include "store/offsite/restored_cluster.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_rooms.h"
#include "store/spec/sidecars.h"
#include "store/task/run_once.h"

struct leader {
    struct daemon *daemon;
    struct dues *dues;
    struct outages *outages;
    struct controller *controller;
    bool ready;
    bool dirty;         /* something changed since the last round */
    size_t outstanding; /* steps of the last round that are not applied yet */
    bool refused;       /* one of them was refused */
    bool urgent;        /* … and not only services */
    int64_t dirty_ms;   /* since when */
    int64_t rest_ms;    /* until then a change of services alone starts no round */
    int64_t refusals;   /* rounds in a row with a refusal and no other change: each waits longer */
};

static const uint64_t RELEVANT = TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_SERVICE) |
                                 TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_NODE) |
                                 TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_HOST_PATH) |
                                 TABLE_BIT(TABLE_JOB_RUN) | TABLE_BIT(TABLE_SLOT_DATA) |
                                 TABLE_BIT(TABLE_STACK_QUOTA) | TABLE_BIT(TABLE_OFFSITE_RESTORE);

enum {
    OPTIONAL_MOVE_LEVEL = 11,
    SETTLE_MS = 5,
    SETTLE_MAX_MS = 100, /* changes that keep coming put a round off no longer */
    REST_MS = 100,       /* after a round that changed services gave nothing to do */
    RETRY_MS = 500,
    RETRY_DOUBLINGS_MAX = 5, /* 16 s */
    WAKE_MIN_MS = 20,
    OLD_REVISION_LEVEL = 11,
};

static void read_quota_caps(struct store *store, struct view *view)
{
    struct quota_cap *caps = NULL;
    for (size_t i = 0; i < view->services_n; i++) {
        const struct service *service = &view->services[i];
        cleanup_free char *title = NULL;
        const int64_t left =
            mode_is_global(service->spec.mode) ? quota_tasks_left(store, service, &title) : 0;
        if (left >= 0)
            continue;
        const int64_t fit = quota_tasks_of(store, service) + left;
        struct quota_cap *cap = &ARRAY_ADD(caps, view->quota_caps_n);
        *cap = (struct quota_cap){.service_id = service->id, .tasks = fit > 1 ? fit : 1};
        str_fill(cap->quota, sizeof(cap->quota), title);
    }
    view->quota_caps = caps;
}

void view_read(struct store *store, int64_t now_ms, struct view *ret_view)
{
    struct view view = {.now_ms = now_ms};
    struct cluster cluster;
    if (store_get(store, TABLE_CLUSTER, 1, &cluster) == 0) {
        view.no_rebalance = cluster.no_rebalance;
        view.sleep_reservation = cluster.sleep_reservation;
        view.spread = steal(&cluster.spread);
        record_release(&cluster_type, &cluster);
    }
    struct node *nodes;
    struct volume *volumes;
    struct job_run *runs;
    struct slot_data *slot_data;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &view.nodes_n);
    view.services = store_borrow(store, TABLE_SERVICE, &view.services_n);
    view.tasks = store_borrow(store, TABLE_TASK, &view.tasks_n);
    view.revisions = store_borrow(store, TABLE_REVISION, &view.revisions_n);
    view.networks = store_borrow(store, TABLE_NETWORK, &view.networks_n);
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &volumes, &view.volumes_n);
    store_list(store, TABLE_JOB_RUN, BY_NONE, 0, &runs, &view.runs_n);
    store_list(store, TABLE_SLOT_DATA, BY_NONE, 0, &slot_data, &view.slot_data_n);
    slot_home_sort(slot_data, view.slot_data_n);
    view.slot_data = slot_data;
    view.runs = runs;
    view.nodes = nodes;
    view.volumes = volumes;
    struct host_path *paths;
    store_list(store, TABLE_HOST_PATH, BY_NONE, 0, &paths, &view.paths_n);
    view.paths = paths;
    view.paths_reported = store_level(store) >= HOST_PATH_LEVEL;
    view.upgrading = store_level(store) < SLOT_DATA_LEVEL;
    view.starts_old_revisions = store_level(store) >= OLD_REVISION_LEVEL;
    view.keeps_left_sidecars = store_level(store) >= POD_LEVEL;
    view.marks_optional_moves = store_level(store) >= OPTIONAL_MOVE_LEVEL;
    read_quota_caps(store, &view);
    view.quota_rooms = quota_rooms_read(store, &view.quota_rooms_n);
    *ret_view = view;
}

static void free_rows(const struct record_type *type, const void *rows, size_t n)
{
    record_free_list(type, (void *)(uintptr_t)rows, n);
}

void view_release(struct view *view)
{
    free_rows(&node_type, view->nodes, view->nodes_n);
    store_return(view->services);
    store_return(view->tasks);
    store_return(view->revisions);
    store_return(view->networks);
    free_rows(&host_path_type, view->paths, view->paths_n);
    free_rows(&volume_type, view->volumes, view->volumes_n);
    free_rows(&slot_data_type, view->slot_data, view->slot_data_n);
    free_rows(&job_run_type, view->runs, view->runs_n);
    free((void *)(uintptr_t)view->spread);
    free((void *)(uintptr_t)view->quota_caps);
    free((void *)(uintptr_t)view->quota_rooms);
    memset(view, 0, sizeof(*view));
}

/* This can also put off a round that was asked for. */
static void ask_again(struct leader *l, int64_t in_ms)
{
    controller_rest(l->controller);
    controller_wake_in(l->controller, in_ms);
}

/* When the changes have settled. */
static void ask_soon(struct leader *l)
{
    int64_t now = clock_boot_ms(), at = now + SETTLE_MS;
    if (!l->urgent && at < l->rest_ms)
        at = l->rest_ms;
    if (at > l->dirty_ms + SETTLE_MAX_MS)
        at = l->dirty_ms + SETTLE_MAX_MS;
    ask_again(l, at - now);
}

static void mark_dirty(struct leader *l, bool urgent)
{
    if (!l->dirty)
        l->dirty_ms = clock_boot_ms();
    l->dirty = true;
    l->urgent |= urgent;
    l->refusals = 0;
}

static void on_step(void *arg, const struct change_result *result)
{
    struct leader *l = arg;
    l->outstanding--;
    int code = result->err.code;
    /* A late step is refused as it should be: the next round sees why. */
    if (code != 0 && code != ERR_CONFLICT && code != ERR_NOTFOUND && code != ERR_CANCELED &&
        code != ERR_NOTLEADER)
        log_warn("leader", "a scheduler step was rejected: %s", result->err.msg);
    if (code != 0)
        l->refused = true;
    if (l->outstanding > 0 || !l->ready)
        return;
    if (l->dirty) {
        l->dirty_ms = clock_boot_ms(); /* what the steps bring about gets its time too */
        ask_soon(l);
    } else if (l->refused) {
        ask_again(l, RETRY_MS << l->refusals);
        l->refusals += l->refusals < RETRY_DOUBLINGS_MAX;
    }
}

static void propose_step(struct leader *l, const struct step *step)
{
    struct step_change c;
    step_to_change(step, &c);
    if (c.kind == CHANGE_TASK_END && store_level(l->daemon->store) < UNLESS_WORKING_LEVEL)
        c.body.end.unless_working = false;
    l->outstanding++;
    bool rolls_back = c.kind == CHANGE_ROLLOUT_SET && c.body.rollout.state == ROLLOUT_ROLLING_BACK;
    propose_change_by(l->daemon->member->propose, rolls_back ? AUTHOR_AUTO_ROLLBACK : "", c.kind,
                      &c.body, PROPOSE_TIMEOUT_MS, on_step, l);
}

/* Returns the array that @view borrows. */
static struct node_disk *read_disks(const struct daemon *d, struct view *view)
{
    struct node_disk *disks = mem_alloc(view->nodes_n, sizeof(*disks));
    for (size_t i = 0; i < view->nodes_n; i++) {
        int64_t id = view->nodes[i].id;
        int64_t free_bytes =
            id == d->id ? space_free_bytes(d) : heartbeat_free_bytes(d->member->heartbeat, id);
        if (free_bytes > 0)
            disks[view->disks_n++] = (struct node_disk){id, free_bytes};
    }
    view->disks = disks;
    return disks;
}

/* The caller frees the list that @view borrows. */
static int64_t *read_far_nodes(const struct daemon *d, struct view *view)
{
    int64_t *ids = mem_alloc(view->nodes_n + 1, sizeof(*ids));
    view->far_nodes = ids;
    view->far_nodes_n = 0;
    for (size_t i = 0; i < view->nodes_n; i++)
        if (bus_link(d->bus, view->nodes[i].id).slack_ms > 0)
            ids[view->far_nodes_n++] = view->nodes[i].id;
    return ids;
}

static void run_round(void *self)
{
    struct leader *l = self;
    if (!l->ready || l->outstanding > 0)
        return; /* on_step() asks again */
    bool for_services = l->dirty && !l->urgent;
    l->dirty = l->urgent = false;
    l->refused = false;
    if (restored_cluster_holds_tasks(l->daemon->store))
        return;
    struct view view;
    struct plan plan = {0};
    int64_t now = daemon_now_ms(l->daemon);
    view_read(l->daemon->store, now, &view);
    dues_read(l->dues, &view, &view.dues, &view.dues_n);
    outages_read(l->outages, &view, clock_boot_ms());
    cleanup_free struct node_disk *disks = read_disks(l->daemon, &view);
    cleanup_free int64_t *far_nodes = read_far_nodes(l->daemon, &view);
    scheduler_plan(&view, &plan);
    for (size_t i = 0; i < plan.steps_n; i++)
        propose_step(l, &plan.steps[i]);
    l->rest_ms = for_services && plan.steps_n == 0 ? clock_boot_ms() + REST_MS : 0;
    if (plan.steps_n == 0 && plan.wake_ms > 0)
        ask_again(l, plan.wake_ms - now > WAKE_MIN_MS ? plan.wake_ms - now : WAKE_MIN_MS);
    plan_release(&plan);
    view_release(&view);
}

static void on_leader(void *self)
{
    struct leader *l = self;
    const bool ready = l->daemon->leads && !l->daemon->witness;
    if (ready && !l->ready)
        outages_forget(l->outages);
    l->ready = ready;
    mark_dirty(l, true); /* steps of an earlier term may still be out: then on_step() asks again */
    if (ready)
        ask_again(l, 0);
    else
        controller_rest(l->controller);
}

static void on_change(void *self, uint64_t tables)
{
    struct leader *l = self;
    mark_dirty(l, (tables & RELEVANT) != TABLE_BIT(TABLE_SERVICE));
    if (l->ready && l->outstanding == 0)
        ask_soon(l);
}

static void release(void *self)
{
    struct leader *l = self;
    dues_free(l->dues);
    outages_free(l->outages);
    free(l);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST | CONTROLLER_YIELDS,
    .tables = RELEVANT,
    .step = run_round,
    .on_change = on_change,
    .on_leader = on_leader,
    .release = release,
};

struct leader *leader_new(struct daemon *d)
{
    struct leader *l = mem_alloc(1, sizeof(*l));
    l->daemon = d;
    l->dues = dues_new();
    l->outages = outages_new();
    l->controller = controller_new(d, &ops, l);
    return l;
}
