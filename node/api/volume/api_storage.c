/* SPDX-License-Identifier: Apache-2.0 */
/* The API methods of cluster/api/api_storage.h. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/api/volume/api_replication.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/storage_use.h"
#include "node/security/auth/volume_rights.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/storage/task_storage.h"
#include "node/task/storage/watch_mounts.h"
#include "runtime/volume/files_sync.h"
#include "runtime/volume/volume.h"
#include "runtime/volume/volumes_disk.h"
#include "store/level.h"
#include "store/storage/cluster_data.h"
#include "store/storage/storage.h"

enum {
    FORWARD_MS = 30000,
    CHECK_ANSWER_MS = STORAGE_REFRESH_MS + 500,
};

/* --- volume.locate ---------------------------------------------------------------------------- */

static bool mounts_volume(const struct service *service, const char *name)
{
    for (size_t i = 0; i < service->spec.mounts_n && !service->removed; i++)
        if (service->spec.mounts[i].kind == MOUNT_VOLUME &&
            str_equal(service->spec.mounts[i].source, name))
            return true;
    return false;
}

static const char *status_on(const struct node *home)
{
    return !home ? VOLUME_NODE_GONE : home->status == NODE_UP ? "" : VOLUME_NODE_DOWN;
}

static struct volume_info describe(struct store *store, const struct volume *volume,
                                   const struct service *services, size_t services_n)
{
    cleanup_of(node) struct node home = {0};
    cleanup_of(stack) struct stack stack = {0};
    store_get(store, TABLE_NODE, volume->home_node_id, &home);
    store_get(store, TABLE_STACK, volume->stack_id, &stack);
    const char *node = str_or_empty(home.id ? home.name : volume->home_name);
    struct volume_info info = {
        .name = str_copy(volume->name),
        .node = str_copy(node),
        .path = str_copy(volume->folder),
        .stack = str_copy(stack.name),
        .home = *node,
        .status = str_copy(*node ? status_on(home.id ? &home : NULL) : VOLUME_NOT_CREATED)};
    api_replication_describe(store, volume, &info.copies);
    for (size_t i = 0; i < services_n; i++)
        if (mounts_volume(&services[i], volume->name))
            LIST_ADD(info.services) = str_printf("%s.%s", services[i].stack, services[i].name);
    return info;
}

static void add_slot_volume(struct daemon *d, const char *name, struct volume_locate_reply *reply)
{
    struct data_index *index = data_index_read(d->store);
    char *current;
    const struct slot_data *row = data_index_slot_volume(index, name, d->name, &current);
    if (row) {
        const struct dataset_copy copy = data_index_locate(index, row, &row->current);
        LIST_ADD(reply->slot_volumes) =
            (struct volume_info){.name = current,
                                 .node = str_copy(copy.node_name),
                                 .stack = str_copy(row->stack),
                                 .slot = str_copy(row->name),
                                 .anonymous = true,
                                 .home = true,
                                 .status = str_copy(status_on(dataset_copy_node(&copy)))};
    }
    data_index_free(index);
}

static void on_node(void *arg, const void *row)
{
    struct volume_locate_reply *reply = arg;
    const struct node *node = row;
    if (node->status == NODE_UP && !node->witness)
        LIST_ADD(reply->nodes) = str_copy(node->name);
}

void api_volume_locate(struct api_call *c, const void *request)
{
    const struct volume_request *r = request;
    struct store *store = c->daemon->store;
    cleanup_of(volume_locate_reply) struct volume_locate_reply reply = {0};
    struct volume *volumes;
    struct service *services;
    size_t n, services_n;
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &services_n);
    for (size_t i = 0; i < n; i++)
        if (!*str_or_empty(r->volume) || str_equal(r->volume, volumes[i].name))
            LIST_ADD(reply.volumes) = describe(store, &volumes[i], services, services_n);
    record_free_list(&volume_type, volumes, n);
    record_free_list(&service_type, services, services_n);
    if (slot_volume_is_name(str_or_empty(r->volume)))
        add_slot_volume(c->daemon, r->volume, &reply);
    /* The dispatcher filters by the stack, which may be gone. */
    for (size_t i = 0; i < reply.volumes_n && caller_is_limited(&c->caller); i++) {
        const struct owner owner = volume_rights_owner(store, reply.volumes[i].name);
        free(reply.volumes[i].stack);
        reply.volumes[i].stack = str_copy(owner.stack);
    }
    store_each(store, TABLE_NODE, on_node, &reply);
    api_reply(c, &reply);
}

/* --- volume.start_empty ----------------------------------------------------------------------- */

struct giving_up {
    struct api_call *call;
    struct storage_use use;
    struct start_empty_reply reply;
    struct err err;
};

static void finish(struct giving_up *g)
{
    if (g->err.code != 0)
        api_fail(g->call, &g->err);
    else
        api_reply(g->call, &g->reply);
    record_release(&start_empty_reply_type, &g->reply);
    free(g->use.key);
    free(g);
}

/* The scheduler places no task on a node that lacks its host path. */
static int create_directory(struct runtime *rt, const char *key, struct err *err)
{
    cleanup_of(identity_record) struct identity_record record = {0};
    identity_record_load(rt, key, &record);
    return *key != '/' || record.is_file || file_exists(key) ? 0 : file_mkdirs(key, 0755, err);
}

static void work_give_up(void *arg)
{
    struct giving_up *g = arg;
    struct runtime *rt = g->call->daemon->runtime;
    struct err why = {0};
    g->reply.path = storage_identity_path(rt, g->use.key);
    if (storage_identity_check(rt, &g->use, &why) == 0) {
        err_set(&g->err, ERR_CONFLICT,
                "%.120s is not missing any data on %.63s: nothing was changed", g->reply.name,
                g->reply.node);
    } else if (why.reason != REASON_STORAGE_MISSING ||
               (volumes_disk_is_at(rt, why.object) && !volumes_disk_is_at(rt, g->use.key))) {
        g->err = why;
    } else if (*g->reply.name == '/' || files_volume_forget(rt, g->reply.name, &g->err) == 0) {
        if (create_directory(rt, g->use.key, &g->err) == 0)
            storage_identity_accept(rt, g->use.key, &g->err);
    }
}

/* The node's own record decides, and the state follows it anyway. */
static void on_event_recorded(void *arg, const struct change_result *result)
{
    (void)arg;
    (void)result;
}

static void done_give_up(void *arg)
{
    struct giving_up *g = arg;
    struct daemon *d = g->call->daemon;
    const struct change_storage_mark change = {
        .node_id = d->id, .cleared = &g->use.key, .cleared_n = 1, .by_user = true};
    if (g->err.code == 0 && !d->stopping && d->waiters &&
        store_level(d->store) >= STORAGE_MARK_LEVEL)
        propose_change_by(d->member->propose, g->call->caller.name, CHANGE_STORAGE_MARK, &change,
                          PROPOSE_TIMEOUT_MS, on_event_recorded, NULL);
    finish(g);
}

static void on_home_dropped(void *arg, const struct change_result *result)
{
    struct giving_up *g = arg;
    g->err = result->err;
    finish(g);
}

static bool mounts_key(struct daemon *d, const struct spec *spec, const char *key)
{
    struct task_storage storage;
    bool found = false;
    task_storage_read(d, spec, false, false, &storage);
    for (size_t i = 0; i < storage.mounts_n; i++)
        found |= str_equal(storage.mounts[i].use.key, key);
    task_storage_release(&storage);
    return found;
}

static bool waits_for(struct daemon *d, const struct task *task, const char *key)
{
    cleanup_of(spec) struct spec spec = {0};
    return task->state == TASK_WAITING &&
           legacy_reason_of_task(task->reason, task->message) == REASON_STORAGE_MISSING &&
           store_task_spec(d->store, task, &spec) == 0 && mounts_key(d, &spec, key);
}

/* A task that an older release started can wait for storage that has no record. */
static bool waits_here(struct daemon *d, const char *key)
{
    for (const struct agent_view *a = d->waiters ? reconcile_agents(d->task->reconcile) : NULL; a;
         a = a->next)
        if (agent_view_waits_for_storage(a) && mounts_key(d, &a->spec, key))
            return true;
    return false;
}

/* The node whose tasks wait for @key; 0 if there is none, -1 if there are several. */
static int64_t find_waiting_node(struct daemon *d, const char *key)
{
    struct task *tasks;
    size_t n;
    int64_t node_id = 0;
    store_list(d->store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        if (tasks[i].node_id != node_id && waits_for(d, &tasks[i], key))
            node_id = node_id == 0 ? tasks[i].node_id : -1;
    record_free_list(&task_type, tasks, n);
    return node_id;
}

static bool is_waited_for(struct daemon *d, const char *path)
{
    cleanup_free char *key = storage_key_of_path(path);
    return key && find_waiting_node(d, key) != 0;
}

/* The one node on which @key has held data; 0 if there is none, or several. */
static int64_t find_marked_node(struct store *store, const char *key)
{
    struct node *nodes;
    size_t n, marked = 0;
    int64_t node_id = 0;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (storage_mark_exists(store, nodes[i].name, key))
            node_id = marked++ == 0 ? nodes[i].id : 0;
    record_free_list(&node_type, nodes, n);
    return node_id;
}

/* The id of the home of host path @key if it has just one, else 0. -1 after @c was refused, because
 * that node cannot be asked. */
static int64_t find_path_home(struct api_call *c, const char *key)
{
    cleanup_of(host_path) struct host_path row = {0};
    cleanup_of(node) struct node home = {0};
    if (store_find(c->daemon->store, TABLE_HOST_PATH, key, &row) < 0 || row.homes_n == 0 ||
        host_path_shared_identity(&row) != 0)
        return 0;
    for (size_t i = 1; i < row.homes_n; i++)
        if (!str_equal(row.homes[i].node, row.homes[0].node))
            return 0;
    if (store_find(c->daemon->store, TABLE_NODE, row.homes[0].node, &home) == 0 &&
        home.status == NODE_UP)
        return home.id;
    api_fail_with(c, ERR_CONFLICT,
                  "cannot reach the path's data: its node %.50s %s; to continue without it, run "
                  "'wherry volume abandon %s'",
                  row.homes[0].node, home.id ? "is down" : "was removed",
                  strlen(key) <= 90 ? key : "PATH");
    return -1;
}

/* True when @c was answered, or sent to another node. */
static bool send_on(struct api_call *c, const struct start_empty_request *r,
                    const struct volume *volume, const char *key)
{
    struct daemon *d = c->daemon;
    cleanup_of(node) struct node node = {0};
    if (*str_or_empty(r->node) || c->from != 0 || !d->waiters)
        return call_elsewhere(c, r->node, r, FORWARD_MS);
    int64_t node_id = volume->home_node_id ? volume->home_node_id : find_waiting_node(d, key);
    if (node_id < 0) {
        api_fail_with(
            c, ERR_INVALID,
            "tasks on several nodes wait for the data of %.150s: choose a node with --node",
            r->name);
        return true;
    }
    if (node_id == 0 && (node_id = find_path_home(c, key)) < 0)
        return true;
    store_get(d->store, TABLE_NODE, node_id ? node_id : find_marked_node(d->store, key), &node);
    return call_elsewhere(c, node.name, r, FORWARD_MS);
}

/* Messages name a volume by its directory too. */
static char *key_of(struct daemon *d, const char *name, const struct volume *volume)
{
    cleanup_free char *volumes = str_printf("%s/volumes/", d->data_dir);
    if (volume->id)
        return storage_key_of_volume(volume);
    if (str_starts(name, volumes) && volume_name_ok(name + strlen(volumes)))
        return str_copy(name + strlen(volumes));
    return *name == '/' ? storage_key_of_path(name) : str_copy(name);
}

/* Fill @ret with the volume that is the directory @path of a node that is gone, if there is one. */
static void find_stranded_volume(struct store *store, const char *path, const char *node,
                                 struct volume *ret)
{
    cleanup_free char *wanted = storage_key_of_path(path);
    struct volume *volumes;
    size_t n;
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n && wanted && !ret->id; i++) {
        cleanup_free char *key = storage_key_of_volume(&volumes[i]);
        const char *gone = volumes[i].home_node_id ? "" : str_or_empty(volumes[i].home_name);
        if (*gone && str_equal(key, wanted) && (!*str_or_empty(node) || str_equal(node, gone)))
            record_copy(&volume_type, &volumes[i], ret);
    }
    record_free_list(&volume_type, volumes, n);
}

/* Returns false unless @name is data that a global service has left on the former node @node. */
static bool give_up_left_behind(struct api_call *c, const char *name, char *node)
{
    struct daemon *d = c->daemon;
    if (!d->waiters || !*str_or_empty(node) || store_level(d->store) < STORAGE_MARK_LEFT_NODE_LEVEL)
        return false;
    cleanup_cluster_data struct cluster_data all = cluster_data_read(d->store);
    for (size_t i = 0; i < all.entries_n; i++) {
        struct data_entry *data = &all.entries[i];
        if (!data_entry_is_left_behind(data) || !str_equal(data->name, name) ||
            !str_equal(data->place.node_name, node))
            continue;
        const struct change_storage_mark change = {
            .left_node = node, .cleared = &data->key, .cleared_n = 1, .by_user = true};
        struct giving_up *g = mem_alloc(1, sizeof(*g));
        *g = (struct giving_up){.call = c,
                                .reply = {.name = str_copy(name), .node = str_copy(node)}};
        propose_request(d->member->propose, &c->caller, CHANGE_STORAGE_MARK, &change, NULL, 0,
                        PROPOSE_TIMEOUT_MS, on_home_dropped, g);
        return true;
    }
    return false;
}

void api_volume_start_empty(struct api_call *c, const void *request)
{
    const struct start_empty_request *r = request;
    const char *name = str_or_empty(r->name);
    struct daemon *d = c->daemon;
    cleanup_of(volume) struct volume volume = {0};
    if (*name != '/' && !volume_name_ok(name)) {
        api_fail_with(c, ERR_INVALID, "'%.140s' is neither a volume name nor an absolute path",
                      name);
        return;
    }
    if (give_up_left_behind(c, name, r->node))
        return;
    if (d->waiters)
        store_find(d->store, TABLE_VOLUME, name, &volume);
    /* The same path on a node that is still there comes first. */
    if (d->waiters && *name == '/' && (*str_or_empty(r->node) || !is_waited_for(d, name)))
        find_stranded_volume(d->store, name, r->node, &volume);
    const char *gone = volume.home_node_id ? "" : str_or_empty(volume.home_name);
    bool is_gone = *gone && (!*str_or_empty(r->node) || str_equal(r->node, gone));
    cleanup_free char *key = key_of(d, name, &volume);
    if (!key && !is_gone) {
        api_fail_with(c, ERR_INVALID, "nothing to abandon: tasks never wait for the data of %.150s",
                      name);
        return;
    }
    if (!is_gone && send_on(c, r, &volume, key))
        return;
    if (!is_gone && !d->runtime) {
        api_fail_with(c, ERR_UNSUPPORTED, "%s is a witness and has no volumes", d->name);
        return;
    }
    struct giving_up *g = mem_alloc(1, sizeof(*g));
    g->call = c;
    g->reply.name = str_copy(name);
    g->reply.node = str_copy(is_gone ? gone : d->name);
    if (is_gone) {
        propose_request(d->member->propose, &c->caller, CHANGE_VOLUME_HOME,
                        &(struct change_volume_home){.name = volume.name}, NULL, 0,
                        PROPOSE_TIMEOUT_MS, on_home_dropped, g);
        return;
    }
    g->use = d->waiters ? storage_use_of(d, steal(&key)) : (struct storage_use){.key = steal(&key)};
    g->use.existed = waits_here(d, g->use.key);
    g->use.settle = true;
    daemon_job(d, POOL_CALLS, work_give_up, done_give_up, g);
}

/* --- storage.check ---------------------------------------------------------------------------- */

struct checking {
    struct api_call *call;
    size_t waiting;
};

static void on_checked(void *arg)
{
    struct checking *checking = arg;
    if (--checking->waiting > 0)
        return;
    api_reply(checking->call, &(struct empty){0});
    free(checking);
}

/* A node that is old or does not answer must not keep a deploy from going ahead. */
static void on_answer(void *arg, const struct err *err, const struct reply *reply)
{
    (void)err;
    (void)reply;
    on_checked(arg);
}

/* Append the nodes that run tasks of @service to @nodes, each once. */
static void add_nodes(struct store *store, const struct service *service, int64_t **nodes,
                      size_t *n)
{
    struct task *tasks;
    size_t tasks_n;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &tasks_n);
    for (size_t i = 0; i < tasks_n; i++) {
        size_t k = 0;
        while (k < *n && (*nodes)[k] != tasks[i].node_id)
            k++;
        if (k == *n && tasks[i].state == TASK_RUNNING)
            ARRAY_ADD(*nodes, *n) = tasks[i].node_id;
    }
    record_free_list(&task_type, tasks, tasks_n);
}

static void ask_nodes(struct checking *checking, const char *name)
{
    struct api_call *c = checking->call;
    struct daemon *d = c->daemon;
    cleanup_of(stack) struct stack stack = {0};
    cleanup_free int64_t *nodes = NULL;
    struct service *services;
    size_t services_n, n = 0;
    if (!caller_sees(&c->caller, name) || store_find(d->store, TABLE_STACK, name, &stack) < 0)
        return;
    store_list(d->store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &services_n);
    for (size_t i = 0; i < services_n; i++)
        if (services[i].spec.mounts_n > 0)
            add_nodes(d->store, &services[i], &nodes, &n);
    record_free_list(&service_type, services, services_n);
    for (size_t i = 0; i < n; i++) {
        const struct call call = {.verb = (char *)(uintptr_t)c->verb->name,
                                  .token = c->caller.secret};
        checking->waiting++;
        if (nodes[i] == d->id)
            watch_mounts_refresh(d, on_checked, checking);
        else
            forward_call(d->reach->forward, nodes[i], &call, CHECK_ANSWER_MS, on_answer, checking);
    }
}

void api_storage_check(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    struct checking *checking = mem_alloc(1, sizeof(*checking));
    *checking = (struct checking){.call = c, .waiting = 1};
    if (c->from != 0) {
        watch_mounts_refresh(c->daemon, on_checked, checking);
        return;
    }
    ask_nodes(checking, str_or_empty(r->name));
    on_checked(checking);
}
