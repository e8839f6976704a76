/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/write_gate.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "store/storage/share.h"
#include "store/storage/storage.h"
#include "store/storage/volume_users.h"
#include "store/storage/write_rule.h"

/* Copies of what the rule needs to know about some tasks. The one that asks comes first. */
struct claimants {
    struct claimant {
        struct task task;
        struct spec spec;
        struct service service;
        struct revision *revisions;
        size_t revisions_n;
    } * list;
    size_t list_n;
};

static struct claimant *add_claimant(struct claimants *all, struct store *store,
                                     const struct task *task, const struct spec *spec)
{
    struct claimant *c = &LIST_ADD(all->list);
    *c = (struct claimant){0};
    record_copy(&task_type, task, &c->task);
    record_copy(&spec_type, spec, &c->spec);
    if (store_get(store, TABLE_SERVICE, task->service_id, &c->service) < 0)
        c->service = (struct service){.stack = str_copy(str_or_empty(task->stack)),
                                      .name = str_copy(str_or_empty(task->service)),
                                      .removed = true};
    return c;
}

/* Asks the rule, and frees @all. */
static struct write_answer ask_for_first(struct claimants *all, struct store *store)
{
    cleanup_free struct write_claim *claims = mem_alloc(all->list_n, sizeof(*claims));
    for (size_t i = 0; i < all->list_n; i++) {
        struct claimant *c = &all->list[i];
        if (all->list_n > 1)
            store_list(store, TABLE_REVISION, BY_SERVICE_ID, c->task.service_id, &c->revisions,
                       &c->revisions_n);
        claims[i] =
            (struct write_claim){&c->task, &c->spec, &c->service, c->revisions, c->revisions_n};
    }
    const struct write_answer answer =
        write_rule_ask_store(store, claims, claims + 1, all->list_n - 1);
    for (struct claimant *c = all->list; c < all->list + all->list_n; c++) {
        record_release(&task_type, &c->task);
        record_release(&spec_type, &c->spec);
        record_release(&service_type, &c->service);
        record_free_list(&revision_type, c->revisions, c->revisions_n);
    }
    free(steal(&all->list));
    return answer;
}

/* The agents here know better than the rows whether their tasks run. */
static void add_neighbours(struct claimants *all, const struct agent_view *a)
{
    for (const struct agent_view *b = reconcile_agents(a->daemon->task->reconcile); b;
         b = b->next) {
        if (b->task.service_id == a->task.service_id || b->spec.mounts_n == 0)
            continue;
        const bool runs = b->run > 0 && agent_view_may_run(b);
        const bool will_run =
            b->task.desired == DESIRED_RUN && !b->row_gone && !task_is_terminal(b->state);
        cleanup_free char *storage =
            runs || will_run
                ? storage_written_by_both(volume_finder_of(a->daemon->store), &a->spec, &b->spec)
                : NULL;
        if (storage)
            add_claimant(all, a->daemon->store, &b->task, &b->spec)->task.state =
                runs ? TASK_RUNNING : TASK_WAITING;
    }
}

/* Adds the other tasks in the slot of @a, or those of another service that are on other nodes. */
static void add_tasks_of(struct claimants *all, const struct agent_view *a, int64_t service_id)
{
    struct store *store = a->daemon->store;
    struct task *tasks;
    size_t n;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service_id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct task *t = &tasks[i];
        cleanup_of(node) struct node node = {0};
        cleanup_of(spec) struct spec spec = {0};
        const bool is_wanted = service_id == a->task.service_id
                                   ? t->slot == a->task.slot && t->id != a->task_id
                                   : t->node_id != a->daemon->id;
        if (!is_wanted || t->desired == DESIRED_READY || task_is_terminal(t->state) ||
            store_get(store, TABLE_NODE, t->node_id, &node) < 0 || node.status != NODE_UP)
            continue;
        store_task_spec(store, t, &spec);
        add_claimant(all, store, t, &spec);
    }
    record_free_list(&task_type, tasks, n);
}

static void add_users_of(struct claimants *all, const struct agent_view *a, const char *volume)
{
    struct service *users;
    size_t n;
    volume_users_list(a->daemon->store, volume, &users, &n);
    for (size_t i = 0; i < n; i++)
        if (users[i].id != a->task.service_id)
            add_tasks_of(all, a, users[i].id);
    record_free_list(&service_type, users, n);
}

/* A volume on a file server can have a writer on any node, and under any name. */
static void add_remote_users(struct claimants *all, const struct agent_view *a,
                             const struct mount_spec *mount)
{
    cleanup_of(volume) struct volume volume = {0};
    struct volume *volumes;
    size_t n;
    if (mount->kind != MOUNT_VOLUME ||
        store_find(a->daemon->store, TABLE_VOLUME, str_or_empty(mount->source), &volume) < 0 ||
        storage_of_volume(&volume) != STORAGE_REMOTE)
        return;
    cleanup_free char *share = share_of_volume(&volume);
    store_list(a->daemon->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *other = share_of_volume(&volumes[i]);
        if (volumes[i].id == volume.id || share_has_same_server(share, other))
            add_users_of(all, a, volumes[i].name);
    }
    record_free_list(&volume_type, volumes, n);
}

static bool writes_shared_path(const struct agent_view *a)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(&a->spec);
    for (size_t i = 0; i < uses.n; i++) {
        cleanup_of(host_path) struct host_path row = {0};
        if (uses.list[i].writable &&
            store_find(a->daemon->store, TABLE_HOST_PATH, uses.list[i].path, &row) == 0 &&
            host_path_shared_identity(&row) != 0)
            return true;
    }
    return false;
}

/* So can a host path at which several nodes see the same files. */
static void add_remote_siblings(struct claimants *all, const struct agent_view *a)
{
    struct service *services;
    size_t n;
    store_list(a->daemon->store, TABLE_SERVICE, BY_STACK_ID, all->list->service.stack_id, &services,
               &n);
    for (size_t i = 0; i < n; i++)
        if (services[i].id != a->task.service_id)
            add_tasks_of(all, a, services[i].id);
    record_free_list(&service_type, services, n);
}

/* An outdated task must not slip in while the service that has its storage now is without a task.
 * So that service counts as if it had one here that waits. */
static void add_heirs(struct claimants *all, const struct agent_view *a)
{
    struct store *store = a->daemon->store;
    struct service *services;
    size_t n;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, all->list->service.stack_id, &services, &n);
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        if (s->id == a->task.service_id || s->removed || spec_shares_storage(&s->spec))
            continue;
        cleanup_free char *storage =
            storage_same_written_by_both(volume_finder_of(store), &a->spec, &s->spec);
        const struct task next = {.service_id = s->id,
                                  .stack = s->stack, /* borrowed, like the next */
                                  .service = s->name,
                                  .revision = s->revision,
                                  .node_id = a->task.node_id,
                                  .desired = DESIRED_RUN,
                                  .state = TASK_WAITING};
        if (storage)
            add_claimant(all, store, &next, &s->spec);
    }
    record_free_list(&service_type, services, n);
}

bool write_gate_awaits_predecessor(const struct agent_view *a)
{
    struct claimants all = {0};
    add_claimant(&all, a->daemon->store, &a->task, &a->spec);
    add_tasks_of(&all, a, a->task.service_id);
    const bool has_others = all.list_n > 1;
    return ask_for_first(&all, a->daemon->store).refusal >= WRITE_PREDECESSOR && has_others;
}

/* The rule is asked before the container is created too, because that creates its volumes. */
static struct ruling check_write_rule(const struct agent_view *a, const void *state,
                                      enum gate_stage stage)
{
    struct claimants all = {0};
    (void)state;
    if ((stage != STAGE_CREATE && stage != STAGE_START) || a->spec.mounts_n == 0)
        return RULING_GO;
    add_claimant(&all, a->daemon->store, &a->task, &a->spec)->task.run = a->run;
    if (stage == STAGE_START && spec_writes_storage(&a->spec)) {
        if (a->task.revision != all.list->service.revision)
            add_heirs(&all, a);
        add_neighbours(&all, a);
        for (size_t i = 0; i < a->spec.mounts_n; i++)
            add_remote_users(&all, a, &a->spec.mounts[i]);
        if (writes_shared_path(a))
            add_remote_siblings(&all, a);
    }
    const struct write_answer answer = ask_for_first(&all, a->daemon->store);
    return answer.refusal == WRITE_ALLOWED
               ? RULING_GO
               : ruling_of(GATE_WAIT, REASON_WAITING_FOR_DATA, "%s", answer.cause);
}

const struct gate write_gate = {.ask = check_write_rule};
