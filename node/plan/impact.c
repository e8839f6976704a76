/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/impact.h"

#include "base/base.h"
#include "node/cluster/leader/leader.h"
#include "node/cluster/member/members.h"
#include "node/common/daemon.h"
#include "node/network/mesh/routing.h"
#include "scheduler/failover/patience.h"
#include "scheduler/placement/companion.h"
#include "scheduler/rollout/replace_task.h"
#include "store/network/families.h"
#include "store/replication/replication.h"
#include "store/storage/cluster_data.h"

static const char *plural(size_t n)
{
    return n == 1 ? "" : "s";
}

/* A line for each single container on @node; for those that rest only with @all. */
static void say_solos(struct daemon *d, const struct node *node, bool all, const char *fate,
                      struct buf *out)
{
    struct task *tasks;
    size_t n;
    store_list(d->store, TABLE_TASK, BY_NODE_ID, node->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(spec) struct spec spec = {0};
        if (tasks[i].desired == DESIRED_RUN && (all || !tasks[i].ready) &&
            store_task_spec(d->store, &tasks[i], &spec) == 0 && spec_is_standalone(&spec))
            buf_printf(out, "Container %s %s %s.\n", spec.solo.name, fate, node->name);
    }
    record_free_list(&task_type, tasks, n);
}

/* Returns true if @copy of the data @name is known to be on @node. If @node has only the name of
 * the machine that had it, this says so. */
static bool is_on(struct dataset_copy copy, const char *name, const struct node *node,
                  struct buf *out)
{
    if (copy.namesake && copy.namesake->id == node->id)
        buf_printf(out,
                   "The data of %s was on an earlier machine named %s: if this one has its disk, "
                   "the cluster would lose that data.\n",
                   name, node->name);
    return copy.node && copy.node->id == node->id;
}

static void say_path(const struct data_entry *data, const struct node *node, struct buf *out)
{
    if (!is_on(data->place, data->name, node, out))
        return;
    if (data->is_per_node)
        buf_printf(out,
                   "The data in %s is on %s: each node has its own, so no other has this data.\n",
                   data->name, node->name);
    else
        buf_printf(out,
                   "The data in %s is on %s: its tasks would wait until you run 'wherry volume "
                   "path %sforget'.\n",
                   data->name, node->name,
                   data->kind == DATASET_FILE ? "" : "set-home' or 'wherry volume path ");
}

/* Say it once for all volumes of a slot. Those of a global service may be empty, each by itself. */
static void say_slot(const struct data_entry *data, const struct node *node, struct buf *out)
{
    const struct slot_data *slot = data->slot;
    const struct slot_copy *copy = data->place.is_current ? &slot->current : &slot->previous;
    if ((!data->is_per_node && data->target != copy->targets[0]) ||
        (!data->place.is_current && (slot->lost_ms == 0 || data->users_n == 0)) ||
        !is_on(data->place, slot->name, node, out))
        return;
    if (!data->place.is_current)
        buf_printf(out,
                   "The data that %s started without is on %s: 'wherry volume old restore' could "
                   "no longer bring it back.\n",
                   slot->name, node->name);
    else if (data->is_per_node)
        buf_printf(out,
                   "The data of %s.%s in %s is on %s: each node has its own, so no other has this "
                   "data.\n",
                   slot->stack, slot->service, data->target, node->name);
    else if (data->users_n == 0)
        buf_printf(out, "The volumes of %s are on %s: no service uses them now.\n", slot->name,
                   node->name);
    else if (stateful_waits_for_data(&data->users->service->spec))
        buf_printf(out,
                   "The volumes of %s are on %s: it would wait until you restore or renew "
                   "them, unless a drain moves it while it runs.\n",
                   slot->name, node->name);
    else
        buf_printf(out,
                   "The anonymous volumes of %s are on %s: it would start without them, unless "
                   "a drain moves it while it runs.\n",
                   slot->name, node->name);
}

static const char *volume_fate(struct store *store, const struct data_entry *data,
                               const struct node *node)
{
    if (data->is_local)
        return "it is a local volume, as of a standalone container, and has no backup";
    if (data->is_per_node)
        return "each node has its own, so no other has this data";
    return volume_waits_for_data(store, data->volume, node->name)
               ? "its services would wait until you restore it, or run 'wherry volume abandon'"
               : "the cluster would start with an empty volume";
}

static void say_volume(struct store *store, const struct data_entry *data, const struct node *node,
                       struct buf *out)
{
    if (data->volume && !data->is_per_node && !replication_uses_directory(data->volume))
        impact_on_copies(store, data->volume, node, out);
    else if (is_on(data->place, data->name, node, out))
        buf_printf(out, "The data of volume %s is on %s: %s.\n", data->name, node->name,
                   volume_fate(store, data, node));
}

/* Data counts whether or not a task has it. */
static void say_data(struct store *store, const struct node *node, struct buf *out)
{
    cleanup_cluster_data struct cluster_data all = cluster_data_read(store);
    for (size_t i = 0; i < all.entries_n; i++) {
        const struct data_entry *data = &all.entries[i];
        if (data->is_shared || data->place.is_unwritten)
            continue;
        if (data->kind == DATASET_VOLUME)
            say_volume(store, data, node, out);
        else if (data->kind == DATASET_SLOT)
            say_slot(data, node, out);
        else
            say_path(data, node, out);
    }
}

static void say_families(struct daemon *d, const struct node *node, struct buf *out)
{
    struct node *nodes;
    size_t n;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    if (families_is_last_bridge(nodes, n, node))
        buf_printf(out,
                   "%s is the only node with both IPv4 and IPv6: without it, the nodes with only "
                   "IPv4 and those with only IPv6 cannot reach each other.\n",
                   node->name);
    record_free_list(&node_type, nodes, n);
}

static void say_relay(struct daemon *d, const struct node *node, struct buf *out)
{
    cleanup_of(node) struct node a = {0};
    cleanup_of(node) struct node b = {0};
    int64_t pair[2];
    if (routing_is_last_relay(d->mesh, node->id, pair) &&
        store_get(d->store, TABLE_NODE, pair[0], &a) == 0 &&
        store_get(d->store, TABLE_NODE, pair[1], &b) == 0)
        buf_printf(out,
                   "%s is the only relay between %s and %s: without it they cannot reach each "
                   "other, and the cluster may lose quorum. Join another public node or witness "
                   "first.\n",
                   node->name, a.name, b.name);
}

static bool is_up(struct store *store, int64_t node_id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(store, TABLE_NODE, node_id, &node) == 0 && node.status == NODE_UP;
}

void impact_on_copies(struct store *store, const struct volume *volume, const struct node *node,
                      struct buf *out)
{
    const struct replication *r = &volume->replication;
    bool is_primary = volume->home_node_id == node->id;
    bool other_serves = is_primary ? replication_has_data(r) && r->second_state == COPY_CURRENT &&
                                         is_up(store, r->second_node_id)
                                   : !r->primary.failed && is_up(store, volume->home_node_id);
    if (r->phase == REPLICATION_UNDECIDED)
        buf_printf(out, "%s may have the newest copy of volume %s: see 'wherry volume promote'.\n",
                   node->name, volume->name);
    else if (r->phase == REPLICATION_REMOVING || r->phase == REPLICATION_CREATING ||
             (!is_primary && r->second_node_id != node->id))
        return;
    else if (other_serves)
        buf_printf(out, "Volume %s would lose one of its two copies.\n", volume->name);
    else if (is_primary && r->second_state != COPY_CURRENT)
        buf_printf(out,
                   "The only current copy of volume %s is on %s: its services would wait, and its "
                   "latest writes would be lost.\n",
                   volume->name, node->name);
    else
        buf_printf(out,
                   "Volume %s would lose its copy on %s, and its other copy is not available.\n",
                   volume->name, node->name);
}

/* --- voters ------------------------------------------------------------------------------------
 */

void impact_of_loss(struct daemon *d, const struct node *node, struct buf *out)
{
    struct standings s;
    standings_read(d, &s);
    struct shape_strength now = shape_strength(s.all, s.n, d->id);
    struct shape_strength then = shape_without(s.all, s.n, d->id, node->id);
    standings_release(&s);
    bool was_lost = now.up < now.quorum;
    if (then.up < then.quorum && !was_lost)
        buf_printf(out,
                   "Without %s the cluster loses quorum and cannot accept changes: of the %zu "
                   "remaining voter%s, %zu would be up and %zu must be up.\n",
                   node->name, then.voters, plural(then.voters), then.up, then.quorum);
    else if (then.losable == 0 && (now.losable > 0 || node->status == NODE_UP))
        buf_printf(out,
                   "Without %s the cluster has %zu voter%s, of which %zu must be up: one more "
                   "failure would block all changes (it can currently lose %zu).\n",
                   node->name, then.voters, plural(then.voters), then.quorum, now.losable);
    say_families(d, node, out);
    say_relay(d, node, out);
    say_data(d->store, node, out);
    say_solos(d, node, true, "would lose its files, which are on", out);
}

void impact_of_shape(struct daemon *d, struct buf *out)
{
    struct standings s;
    size_t full = 0, voters_full = 0;
    standings_read(d, &s);
    struct shape_strength now = shape_strength(s.all, s.n, d->id);
    for (size_t i = 0; i < s.n; i++) {
        full += s.all[i].in_store && !s.all[i].witness;
        voters_full += s.all[i].in_raft && s.all[i].role == ROLE_VOTER && !s.all[i].witness;
    }
    if (now.up < now.quorum)
        buf_printf(out,
                   "No quorum: %zu of %zu voters are up and %zu must be up, so the cluster cannot "
                   "accept changes.\n",
                   now.up, now.voters, now.quorum);
    else if (now.losable == 0 && full == 2 && voters_full == 1)
        buf_puts(out,
                 "Only one of the two nodes is a voter; the other keeps a copy of the state. If "
                 "the voter is lost, the cluster cannot accept changes. Add a third node or a "
                 "witness ('wherry node run --witness') to survive the loss of any one node.\n");
    else if (now.losable == 0 && now.voters > 1)
        buf_puts(out, "If one more voter is lost, the cluster cannot accept changes.\n");
    standings_release(&s);
}

/* --- tasks -------------------------------------------------------------------------------------
 */

/* The task that the slot of @u has on that node, or NULL. */
static const struct task *task_in_slot(const struct view *view, const struct unplaced *u,
                                       int64_t node_id)
{
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *task = &view->tasks[i];
        if (task->service_id == u->service_id && task->slot == u->slot &&
            task->node_id == node_id && task->desired == DESIRED_RUN &&
            !task_is_terminal(task->state))
            return task;
    }
    return NULL;
}

static const struct service *service_of(const struct view *view, int64_t id)
{
    for (size_t i = 0; i < view->services_n; i++)
        if (view->services[i].id == id)
            return &view->services[i];
    return NULL;
}

static bool finishes_first(const struct view *view, const struct service *s,
                           const struct task *task)
{
    struct planner planner = {.view = view};
    lookup_init(&planner.lookup, view);
    const bool finishes = replace_must_finish(&planner, s, task, REPLACE_MOVE);
    lookup_release(&planner.lookup);
    return finishes;
}

/* Say what becomes of the task of @u, if that is on @node. */
static void explain(const struct view *view, const struct node *node, const struct unplaced *u,
                    bool live, struct buf *out)
{
    const struct service *s = service_of(view, u->service_id);
    const struct task *task = task_in_slot(view, u, node->id);
    if (!s || !task || spec_is_standalone(&s->spec))
        return;
    cleanup_free char *name = str_printf("%s.%s.%" PRId64, s->stack, s->name, u->slot);
    if (node->status == NODE_UP && finishes_first(view, s, task))
        buf_printf(out,
                   "The drain would wait for %s to finish, and no node could run it again: ", name);
    else
        buf_printf(out, "%s would stop and cannot be rescheduled: ", name);
    unplaced_explain(u, out);
    buf_puts(out, ".\n");
    if (node->status != NODE_UP || u->refused[REFUSED_VOLUME] == 0)
        return;
    buf_puts(out, "To keep it running, first run 'wherry volume move VOLUME NODE'.\n");
    if (live)
        buf_puts(out,
                 "To keep its memory too, run 'wherry service move --live TASK NODE' instead.\n");
}

/* Copy the host paths of @view, without the homes that @node loses because it has nothing there. */
static struct host_path *paths_after_drain(const struct view *view, const struct node *node)
{
    struct host_path *paths = mem_alloc(view->paths_n, sizeof(*paths));
    for (size_t i = 0; i < view->paths_n; i++) {
        struct host_path *row = &paths[i];
        size_t kept = 0;
        record_copy(&host_path_type, &view->paths[i], row);
        bool empty = host_path_status(row, node->id).state == PATH_EMPTY;
        for (size_t k = 0; k < row->homes_n; k++)
            if (empty && !row->homes[k].held_data && str_equal(row->homes[k].node, node->name))
                record_release(&path_home_type, &row->homes[k]);
            else
                row->homes[kept++] = row->homes[k];
        row->homes_n = kept;
    }
    return paths;
}

/* Copy the volumes of @view, with the homes that they have once @plan has switched them. */
static struct volume *volumes_after_switch(const struct view *view, const struct plan *plan)
{
    struct volume *volumes = mem_alloc(view->volumes_n, sizeof(*volumes));
    for (size_t i = 0; i < view->volumes_n; i++) {
        volumes[i] = view->volumes[i];
        for (size_t k = 0; k < plan->steps_n; k++) {
            const struct change_copy *change = &plan->steps[k].copy;
            if (change->volume_id != volumes[i].id || change->operation != COPY_OP_HANDOVER ||
                change->number != HANDOVER_PLANNED)
                continue;
            volumes[i].home_node_id = view->volumes[i].replication.second_node_id;
            volumes[i].replication.second_node_id = view->volumes[i].home_node_id;
        }
    }
    return volumes;
}

/* A shallow copy of the services of @view, whose replicas do not wait for each other. */
static struct service *services_without_order(const struct view *view)
{
    struct service *services = mem_alloc(view->services_n, sizeof(*services));
    for (size_t i = 0; i < view->services_n; i++) {
        services[i] = view->services[i];
        services[i].spec.stateful.start = START_PARALLEL;
    }
    return services;
}

/* True when @u is of a companion whose host @plan places, and so only has to wait for that. */
static bool follows_host(const struct view *view, const struct plan *plan, const struct unplaced *u)
{
    const struct service *service = service_of(view, u->service_id);
    for (size_t i = 0; service && service_is_companion(service) && i < plan->steps_n; i++) {
        const struct step *step = &plan->steps[i];
        const struct service *host = service_of(view, step->service_id);
        if (step->kind == STEP_CREATE && step->slot == u->slot && host &&
            companion_is_with(service, host))
            return true;
    }
    return false;
}

/* Nothing can be copied from @node, which is down. Stateful replicas wait either way. */
static void say_stranded_slots(const struct view *view, const struct node *node, struct buf *out)
{
    struct data_index *index = lookup_index_data(view);
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *task = &view->tasks[i];
        const struct service *s = service_of(view, task->service_id);
        if (!s || task->desired != DESIRED_RUN || task_is_terminal(task->state) ||
            spec_is_standalone(&s->spec) || stateful_waits_for_data(&s->spec) ||
            patience_for_slot_volumes(&s->spec, node) == 0)
            continue;
        cleanup_datasets struct datasets data = datasets_of_slot(index, s, &s->spec, task->slot);
        if (data.on_drain != ON_DRAIN_COPY)
            continue;
        const struct node *home = dataset_home(data.list);
        if ((home ? home->id : task->node_id) != node->id)
            continue;
        buf_printf(out, "The data of %s is on %s, which is down: ", data.list->name, node->name);
        if (data.on_loss == ON_LOSS_WAIT)
            buf_printf(out,
                       "it would wait for that node, unless you start it empty with 'wherry volume "
                       "abandon %s'.\n",
                       data.list->name);
        else
            buf_puts(out, "it would start on another node without its data.\n");
    }
    data_index_free(index);
}

void impact_of_drain(struct daemon *d, const struct node *node, bool live, struct buf *out)
{
    struct view view;
    struct plan plan = {0};
    if (node->availability == AVAILABLE_DRAIN)
        return;
    view_read(d->store, daemon_now_ms(d), &view);
    /* As it will be: the node takes nothing, and what it has is gone. */
    struct node *nodes = mem_alloc(view.nodes_n, sizeof(*nodes));
    struct task *tasks = mem_alloc(view.tasks_n, sizeof(*tasks));
    struct host_path *paths = paths_after_drain(&view, node);
    struct view then = view;
    memcpy(nodes, view.nodes, view.nodes_n * sizeof(*nodes));
    for (size_t i = 0; i < view.nodes_n; i++)
        if (nodes[i].id == node->id)
            nodes[i].availability = AVAILABLE_DRAIN;
    then.tasks_n = 0;
    for (size_t i = 0; i < view.tasks_n; i++)
        if (view.tasks[i].node_id != node->id || task_is_terminal(view.tasks[i].state))
            tasks[then.tasks_n++] = view.tasks[i];
    then.nodes = nodes;
    then.tasks = tasks;
    then.paths = paths;
    cleanup_free struct service *services = services_without_order(&view);
    then.services = services;
    scheduler_plan(&then, &plan);
    cleanup_free struct volume *volumes = volumes_after_switch(&view, &plan);
    then.volumes = volumes;
    plan_release(&plan);
    scheduler_plan(&then, &plan);
    for (size_t i = 0; i < plan.unplaced_n; i++)
        if (!follows_host(&view, &plan, &plan.unplaced[i]))
            explain(&view, node, &plan.unplaced[i], live, out);
    if (node->status != NODE_UP)
        say_stranded_slots(&view, node, out);
    say_solos(d, node, false, "will not be moved, and keeps running on", out);
    plan_release(&plan);
    record_free_list(&host_path_type, paths, view.paths_n);
    free(nodes);
    free(tasks);
    view_release(&view);
}

void impact_of_live_drain(struct daemon *d, const struct node *node, struct buf *out)
{
    struct view view;
    view_read(d->store, daemon_now_ms(d), &view);
    for (const struct task *t = view.tasks; t < view.tasks + view.tasks_n; t++) {
        const struct service *s = service_of(&view, t->service_id);
        if (!s || t->node_id != node->id || t->desired != DESIRED_RUN || t->state != TASK_RUNNING ||
            s->spec.mode != MODE_REPLICATED || spec_is_standalone(&s->spec))
            continue;
        const char *obstacle = live_move_obstacle(s, t, view.services, view.services_n);
        if (obstacle)
            buf_printf(out, "%s.%s.%" PRId64 " would restart without its memory, because %s.\n",
                       t->stack, t->service, t->slot, obstacle);
    }
    view_release(&view);
}
