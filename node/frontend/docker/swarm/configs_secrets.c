/* SPDX-License-Identifier: Apache-2.0 */
/* Configs and secrets: the newest version of each. Unlike Swarm's they can be given a new content,
 * which rolls out to their services. */
#include "base/text/base64.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/common/swarm_json.h"
#include "node/frontend/docker/swarm/docker_network.h"
#include "node/frontend/docker/swarm/swarm_use.h"
#include "node/security/auth/visible_rows.h"
#include "node/security/trust/contents.h"

static enum content_kind kind_of(const struct docker_request *q)
{
    return str_starts(q->route->path, "/secrets") ? CONTENT_SECRET : CONTENT_CONFIG;
}

static struct swarm_id id_of(struct docker_request *q, const char *name)
{
    return swarm_named_id(q->daemon, content_kind_names[kind_of(q)], name);
}

static const char *stack_of(const struct content *c)
{
    return *str_or_empty(c->stack) ? c->stack : NULL;
}

static bool is_seen(struct docker_request *q, const struct content *c)
{
    return c->kind == kind_of(q) && !*str_or_empty(c->recipient) &&
           visible_rows_include(q->daemon->store, &q->caller, TABLE_CONTENT, c);
}

static json_t *describe(struct docker_request *q, const struct content *c)
{
    json_t *json = swarm_object(id_of(q, c->base).text, c->created_index, c->created_ms, 0);
    swarm_json_put(json, "Spec.Name", json_string(c->base));
    swarm_json_put(json, "Spec.Labels", docker_row_labels(c->labels, c->labels_n, stack_of(c)));
    if (c->kind == CONTENT_CONFIG)
        swarm_json_put(json, "Spec.Data", swarm_json_of_bytes(c->data.data, c->data.len));
    return json;
}

static void list(struct docker_request *q)
{
    if (!swarm_filters_known(q, "id name names label"))
        return;
    const json_t *f = q->filters;
    json_auto_t *newer = json_object();
    json_t *all = json_array();
    struct content *rows;
    size_t n;
    store_list(q->daemon->store, TABLE_CONTENT, BY_NONE, 0, &rows, &n);
    for (size_t i = n; i-- > 0;) {
        const struct content *c = &rows[i];
        if (!is_seen(q, c) || json_object_get(newer, c->base))
            continue;
        json_t *labels = docker_row_labels(c->labels, c->labels_n, stack_of(c));
        json_object_set_new(newer, c->base, labels);
        if (!docker_filter(f, "id", DOCKER_PREFIX, id_of(q, c->base).text) ||
            !docker_filter(f, "name", DOCKER_PREFIX, c->base) ||
            !docker_filter(f, "names", DOCKER_EXACT, c->base) || !docker_filter_labels(f, labels))
            continue;
        if (stack_of(c))
            swarm_use_note_owned(id_of(q, c->base).text);
        json_array_append_new(all, describe(q, c));
    }
    record_free_list(&content_type, rows, n);
    docker_request_answer(q, 200, all);
}

/* The name of the only one whose id begins with q->name, as a new string, or NULL. */
static char *name_by_id(struct docker_request *q)
{
    struct content *rows;
    size_t n, found = 0;
    const char *name = NULL;
    store_list(q->daemon->store, TABLE_CONTENT, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n && strlen(q->name) >= SWARM_PREFIX_MIN; i++)
        if (is_seen(q, &rows[i]) && !str_equal(name, rows[i].base) &&
            str_starts(id_of(q, rows[i].base).text, q->name)) {
            name = rows[i].base;
            found++;
        }
    char *copy = found == 1 ? str_copy(name) : NULL;
    record_free_list(&content_type, rows, n);
    return copy;
}

/* Fill the zeroed @ret, which the caller releases in any case. False: @q was answered. */
static bool find(struct docker_request *q, struct content *ret)
{
    if (store_newest_content(q->daemon->store, kind_of(q), q->name, ret) < 0) {
        cleanup_free char *name = name_by_id(q);
        if (name)
            store_newest_content(q->daemon->store, kind_of(q), name, ret);
    }
    if (ret->base && is_seen(q, ret))
        return true;
    if (!ret->base && str_equal(q->route->method, "DELETE") && swarm_use_was_owned(q->name))
        docker_request_answer(q, 204, NULL);
    else
        docker_request_refuse(q, 404, "%s %.130s not found", content_kind_names[kind_of(q)],
                              q->name);
    return false;
}

static void inspect(struct docker_request *q)
{
    cleanup_of(content) struct content row = {0};
    if (find(q, &row))
        docker_request_answer(q, 200, describe(q, &row));
}

static int read_spec(struct docker_request *q, struct content_set_request *r, struct err *err)
{
    struct buf data = BUF_INIT;
    *err = (struct err){0};
    r->kind = kind_of(q);
    r->name = str_copy(swarm_json_text(q->body, "Name", err));
    swarm_json_pairs(q->body, "Labels", &r->labels, &r->labels_n, err);
    if (!base64_decode(swarm_json_text(q->body, "Data", err), &data))
        swarm_json_refuse(err, "Data must be base64-encoded");
    r->data = (struct bytes){(unsigned char *)data.data, data.len};
    if (*swarm_json_text(q->body, "Driver.Name", err) ||
        *swarm_json_text(q->body, "Templating.Name", err))
        swarm_json_refuse(err, "%s drivers and templates are not supported: send the final content",
                          content_kind_names[r->kind]);
    return err->code;
}

static void on_set(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    (void)reply, (void)arg;
    if (err)
        docker_request_fail(q, err);
    else if (str_ends(q->route->path, "/update"))
        docker_request_answer(q, 200, NULL);
    else
        docker_request_answer(
            q, 201, json_pack("{ss}", "ID", id_of(q, swarm_json_text(q->body, "Name", NULL)).text));
}

static void create(struct docker_request *q)
{
    cleanup_of(content_set_request) struct content_set_request r = {0};
    struct err err;
    if (read_spec(q, &r, &err) < 0)
        docker_request_fail(q, &err);
    else if (r.data.len == 0)
        docker_request_refuse(q, 400, "a %s must not be empty", content_kind_names[r.kind]);
    else
        docker_request_call(q, "content.set", &r, on_set, NULL);
}

/* `docker stack deploy` sends every content again, also to a stack that wherry deployed. */
static bool is_unchanged(struct daemon *d, const struct content *row, const struct bytes *data)
{
    const struct content given = {.kind = row->kind,
                                  .base = row->base,
                                  .data = *data,
                                  .labels = row->labels,
                                  .labels_n = row->labels_n};
    cleanup_of(change_content_add) struct change_content_add add = {0};
    struct err err;
    bool same = false;
    return content_next(d, &given, row->stack, &add, &same, &err) == 0 && same;
}

static void update(struct docker_request *q)
{
    cleanup_of(content_set_request) struct content_set_request r = {.update = true};
    cleanup_of(content) struct content row = {0};
    struct err err;
    if (!find(q, &row) || !swarm_in_sequence(q, row.created_index))
        return;
    if (read_spec(q, &r, &err) < 0)
        docker_request_fail(q, &err);
    else if (!str_equal(r.name, row.base))
        docker_request_refuse(q, 400, "a %s cannot be renamed", content_kind_names[r.kind]);
    else if (r.data.len == 0)
        docker_request_refuse(
            q, 400, "labels can only be changed together with the content: send Data too");
    else if (stack_of(&row) && is_unchanged(q->daemon, &row, &r.data))
        docker_request_answer(q, 200, NULL);
    else
        docker_request_call(q, "content.set", &r, on_set, NULL);
}

static void remove_one(struct docker_request *q)
{
    cleanup_of(content) struct content row = {0};
    if (!find(q, &row))
        return;
    if (stack_of(&row))
        swarm_use_remove_owned(q, content_kind_names[row.kind], row.base, row.stack);
    else if (!swarm_use_await_none(q, content_kind_names[row.kind], row.base))
        docker_request_call(q, "content.remove", &(struct content_request){row.kind, row.base},
                            docker_request_on_done, NULL);
}

const struct docker_route docker_contents_routes[] = {
    {"GET", "/configs", list, "content.list", 0},
    {"GET", "/configs/{}", inspect, "content.list", 0},
    {"POST", "/configs/create", create, "content.set", 0},
    {"POST", "/configs/{}/update", update, "content.set", 0},
    {"DELETE", "/configs/{}", remove_one, "content.remove", 0},
    {"GET", "/secrets", list, "content.list", 0},
    {"GET", "/secrets/{}", inspect, "content.list", 0},
    {"POST", "/secrets/create", create, "content.set", 0},
    {"POST", "/secrets/{}/update", update, "content.set", 0},
    {"DELETE", "/secrets/{}", remove_one, "content.remove", 0},
    {0},
};
