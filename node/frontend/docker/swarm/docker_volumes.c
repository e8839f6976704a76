/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/swarm/docker_volumes.h"

#include "base/digest.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/swarm/docker_network.h"
#include "node/frontend/docker/swarm/swarm_spec.h"
#include "node/frontend/docker/swarm/swarm_use.h"
#include "node/security/auth/volume_rights.h"
#include "store/spec/docker_run.h"

#define ANONYMOUS "com.docker.volume.anonymous"

/* NULL: the caller does not see it. Another node's data directory is taken to be where ours is. */
static json_t *describe(struct docker_request *q, const struct volume *v)
{
    struct daemon *d = q->daemon;
    cleanup_free char *stack = swarm_stack_name(d, v->stack_id);
    char home[64] = "";
    const struct owner owner = volume_rights_owner(d->store, v->name);
    if (!volume_rights_sees(&q->caller, &owner))
        return NULL;
    if (v->home_node_id)
        daemon_node_name(d, v->home_node_id, home, sizeof(home));
    /* They may have the password of a file server. */
    const size_t options_n = caller_is_deployer(&q->caller) ? 0 : v->options_n;
    cleanup_free char *path = str_printf("%s/volumes/%s", d->data_dir, v->name);
    return json_pack(
        "{ss ss ss so so so so s{ss}}", "Name", v->name, "Driver", "local", "Scope", "local",
        "Mountpoint", docker_json_text(*str_or_empty(v->folder) ? v->folder : path), "CreatedAt",
        docker_json_time(docker_row_created_ms(d, v->labels, v->labels_n, v->stack_id)), "Labels",
        docker_row_labels(v->labels, v->labels_n, stack), "Options",
        docker_json_pairs(v->options, options_n), "Status", "Node", home);
}

static bool is_listed(const struct volume *rows, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(rows[i].name, name))
            return true;
    return false;
}

/* Append the current anonymous volumes of @data, which have no rows, as if they had. */
static void add_slot_volumes(struct docker_request *q, const struct slot_data *data,
                             struct volume **rows, size_t *n)
{
    cleanup_of(node) struct node home = {0};
    cleanup_of(stack) struct stack stack = {0};
    if (!caller_sees(&q->caller, data->stack) ||
        store_find(q->daemon->store, TABLE_NODE, data->current.node, &home) < 0)
        return;
    store_find(q->daemon->store, TABLE_STACK, data->stack, &stack);
    for (size_t i = 0; i < data->current.targets_n; i++) {
        cleanup_free char *name =
            slot_volume_name(data->stack, data->service, data->slot, data->current.generation,
                             data->current.targets[i]);
        if (data->slot == 0 &&
            is_listed(*rows, *n, name)) /* a global service has it on each node */
            continue;
        struct volume v = {.name = steal(&name), .stack_id = stack.id, .home_node_id = home.id};
        LIST_ADD(v.labels) = (struct pair){str_copy(ANONYMOUS), str_copy("")};
        *rows = mem_resize(*rows, *n + 1, sizeof(v));
        (*rows)[(*n)++] = v;
    }
}

static void list_rows(struct docker_request *q, struct volume **ret_rows, size_t *ret_n)
{
    struct slot_data *slots;
    size_t slots_n;
    store_list(q->daemon->store, TABLE_VOLUME, BY_NONE, 0, ret_rows, ret_n);
    store_list(q->daemon->store, TABLE_SLOT_DATA, BY_NONE, 0, &slots, &slots_n);
    for (size_t i = 0; i < slots_n; i++)
        add_slot_volumes(q, &slots[i], ret_rows, ret_n);
    record_free_list(&slot_data_type, slots, slots_n);
}

json_t *docker_volumes(struct docker_request *q)
{
    json_auto_t *uses = json_object_get(q->filters, "dangling") ? swarm_use_list(q->daemon) : NULL;
    json_t *all = json_array();
    struct volume *rows;
    size_t n;
    list_rows(q, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        json_auto_t *json = describe(q, &rows[i]);
        if (json && docker_filter(q->filters, "name", DOCKER_PATTERN, rows[i].name) &&
            docker_filter(q->filters, "driver", DOCKER_EXACT, "local") &&
            swarm_filter_flag(q, "dangling", swarm_use(uses, "volume", rows[i].name) == USE_NONE) &&
            docker_filter_labels(q->filters, docker_json_get(json, "Labels")))
            json_array_append(all, json);
    }
    record_free_list(&volume_type, rows, n);
    return all;
}

static void list(struct docker_request *q)
{
    if (swarm_filters_known(q, "name=REGEX driver dangling=BOOL label"))
        docker_request_answer(q, 200,
                              json_pack("{so s[]}", "Volumes", docker_volumes(q), "Warnings"));
}

/* The one called q->name, or NULL. */
static json_t *find(struct docker_request *q)
{
    cleanup_of(volume) struct volume row = {0};
    struct volume *rows = NULL;
    size_t n = 0;
    json_t *json = NULL;
    if (store_find(q->daemon->store, TABLE_VOLUME, q->name, &row) == 0)
        return describe(q, &row);
    if (slot_volume_is_name(q->name))
        list_rows(q, &rows, &n);
    for (size_t i = 0; i < n && !json; i++)
        if (str_equal(rows[i].name, q->name))
            json = describe(q, &rows[i]);
    record_free_list(&volume_type, rows, n);
    return json;
}

static void answer_one(struct docker_request *q, int status)
{
    json_t *json = find(q);
    if (json)
        docker_request_answer(q, status, json);
    else
        docker_request_refuse(q, 404, "get %.130s: no such volume", q->name);
}

static void inspect(struct docker_request *q)
{
    answer_one(q, 200);
}

/* --- create ----------------------------------------------------------------------------------- */

static void on_created(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    (void)reply, (void)arg;
    if (err && err->code != ERR_EXISTS)
        docker_request_fail(q, err);
    else
        answer_one(q, 201);
}

static void create(struct docker_request *q)
{
    struct err err = {0};
    const char *name = swarm_json_text(q->body, "Name", &err);
    json_auto_t *notes = *name ? NULL : json_pack("{ss}", ANONYMOUS, "");
    unsigned char random[DIGEST_BYTES];
    char drawn[DIGEST_HEX + 1];
    random_bytes(random, sizeof(random));
    hex_encode(random, sizeof(random), drawn);
    cleanup_of(volume_request) struct volume_request r = {.volume = str_copy(*name ? name : drawn),
                                                          .row_only = true};
    swarm_volume_options(q->body, "Driver", "DriverOpts", &r.options, &r.options_n, &err);
    docker_row_read_labels(q, notes, &r.labels, &r.labels_n, &err);
    free(q->name);
    q->name = str_copy(r.volume);
    if (err.code)
        docker_request_fail(q, &err);
    else
        docker_request_call(q, "volume.create", &r, on_created, NULL);
}

/* --- remove and prune: each is measured on its home, then removed
 * --------------------------------- */

struct removal {
    json_t *volumes;
    size_t next;
    struct volume_remove_request current;
    int64_t current_bytes;
    json_t *pruned; /* names; NULL when one volume is removed */
    int64_t pruned_bytes;
};

static void removal_release(struct docker_request *q)
{
    struct removal *r = q->state;
    json_decref(r->volumes);
    json_decref(r->pruned);
    record_release(&volume_remove_request_type, &r->current);
}

static void remove_next(struct docker_request *q);

static void on_removed(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    struct removal *r = q->state;
    if (!r->pruned || (err && err->code == ERR_DENIED)) {
        docker_request_on_done(q, err, reply, arg);
        return;
    }
    if (!err) {
        json_array_append_new(r->pruned, json_string(r->current.volume));
        r->pruned_bytes += r->current_bytes;
    }
    remove_next(q);
}

static void on_measured(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct volume_list_reply *found = reply;
    struct removal *r = q->state;
    /* The copies of a replicated volume go with its row. */
    r->current.row_only =
        !found || (found->volumes_n && *str_or_empty(found->volumes->copies.state));
    r->current_bytes = found && found->volumes_n ? found->volumes->size_bytes : 0;
    if (err && err->code != ERR_NOTFOUND)
        on_removed(q, err, NULL, arg);
    else
        docker_request_call(q, "volume.remove", &r->current, on_removed, NULL);
}

static void remove_next(struct docker_request *q)
{
    struct removal *r = q->state;
    const json_t *volume = json_array_get(r->volumes, r->next++);
    record_release(&volume_remove_request_type, &r->current);
    r->current.volume = str_copy(docker_json_string(volume, "Name"));
    r->current.node = str_copy(docker_json_string(volume, "Status.Node"));
    if (!volume)
        docker_request_answer(q, 200,
                              json_pack("{sO sI}", "VolumesDeleted", r->pruned, "SpaceReclaimed",
                                        (json_int_t)r->pruned_bytes));
    else if (!*r->current.node)
        on_measured(q, NULL, NULL, NULL);
    else
        docker_request_call(
            q, "volume.inspect",
            &(struct volume_request){.node = r->current.node, .volume = r->current.volume},
            on_measured, NULL);
}

static void remove_one(struct docker_request *q)
{
    json_auto_t *volume = find(q), *uses = swarm_use_list(q->daemon);
    if (!volume && docker_request_flag(q, "force")) {
        docker_request_answer(q, 204, NULL);
    } else if (!volume) {
        inspect(q);
    } else if (swarm_use(uses, "volume", q->name) == USE_LIVE) {
        docker_request_refuse(
            q, 409, "remove %s: volume is in use: remove its container or service first", q->name);
    } else if (!swarm_use_await_none(q, "volume", q->name)) {
        struct removal *r = docker_request_state(q, sizeof(*r), removal_release);
        r->volumes = json_pack("[O]", volume);
        remove_next(q);
    }
}

/* Docker's prune is about one machine, and older clients take named volumes without saying so. It
 * must not reach what stacks have left on all nodes, or what waits for its node's return. As in
 * Docker, a volume that mounts something stays. */
static bool may_prune(struct daemon *d, const char *name, bool named)
{
    cleanup_of(volume) struct volume row = {0};
    return (named || docker_run_volume_is_anonymous(name)) &&
           store_find(d->store, TABLE_VOLUME, name, &row) == 0 && row.stack_id == 0 &&
           !*str_or_empty(row.home_name) && !pair_get(row.options, row.options_n, "type");
}

static void prune(struct docker_request *q)
{
    if (!swarm_filters_known(q, "label label! all=BOOL"))
        return;
    /* Named volumes are spared since API 1.42. */
    const bool named = q->version < 42 ||
                       (!swarm_filter_flag(q, "all", false) && swarm_filter_flag(q, "all", true));
    struct removal *r = docker_request_state(q, sizeof(*r), removal_release);
    json_object_set_new(q->filters, "dangling", json_pack("[s]", "true"));
    r->volumes = docker_volumes(q);
    r->pruned = json_array();
    for (size_t i = json_array_size(r->volumes); i-- > 0;)
        if (!may_prune(q->daemon, docker_json_string(json_array_get(r->volumes, i), "Name"), named))
            json_array_remove(r->volumes, i);
    remove_next(q);
}

const struct docker_route docker_volumes_routes[] = {
    {"GET", "/volumes", list, "volume.list", 0},
    {"GET", "/volumes/{}", inspect, "volume.inspect", 0},
    {"POST", "/volumes/create", create, "volume.create", 0},
    {"POST", "/volumes/prune", prune, "volume.prune", 0},
    {"DELETE", "/volumes/{}", remove_one, "volume.remove", 0},
    {0},
};
