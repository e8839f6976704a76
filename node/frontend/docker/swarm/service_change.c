/* SPDX-License-Identifier: Apache-2.0 */
/* Services, created, updated and removed. A write is a deploy of that one service to its stack. */
#include "base/digest.h"
#include "base/text/base64.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/swarm/swarm_spec.h"
#include "runtime/image/format/image_name.h"
#include "store/spec/docker_access.h"
#include "store/spec/spec_change.h"

#include <ctype.h>

enum {
    TRIES_MAX = 50, /* others may deploy to the same stack meanwhile */
};

struct writing {
    char stack[64];
    char title[130]; /* "shop.web" */
    int64_t stack_revision;
    bool created;
    bool restart; /* after the deploy */
    int tries;
    json_t *warnings;
};

static void writing_release(struct docker_request *q)
{
    json_decref(((struct writing *)q->state)->warnings);
}

static struct writing *writing_begin(struct docker_request *q, const char *stack,
                                     const char *service)
{
    struct writing *w = q->state ? q->state : docker_request_state(q, sizeof(*w), writing_release);
    json_decref(w->warnings);
    w->warnings = json_array();
    str_fill(w->stack, sizeof(w->stack), stack);
    snprintf(w->title, sizeof(w->title), "%.63s.%.63s", stack, service);
    return w;
}

static void on_written(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct writing *w = q->state;
    cleanup_of(service) struct service row = {0};
    (void)reply, (void)arg;
    store_find(q->daemon->store, TABLE_SERVICE, w->title, &row);
    if (err)
        docker_request_fail(q, err);
    else
        docker_request_answer(q, w->created ? 201 : 200,
                              json_pack("{ss sO}", "ID",
                                        swarm_id(q->daemon, TABLE_SERVICE, row.id).text, "Warnings",
                                        w->warnings));
}

static void act(struct docker_request *q, const char *action)
{
    struct writing *w = q->state;
    cleanup_free char *word = str_copy(action);
    docker_request_call(q, "service.act",
                        &(struct service_act_request){.name = w->title, .action = word}, on_written,
                        NULL);
}

/* If the rollback cannot be foreseen, it says why itself. */
static void on_foreseen(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct plan_reply *plan = reply;
    struct writing *w = q->state;
    (void)arg;
    for (size_t i = 0; !err && i < plan->findings_n; i++)
        json_array_append_new(w->warnings, docker_json_text(plan->findings[i].message));
    act(q, "back");
}

static void on_deployed(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct deploy_reply *done = reply;
    struct writing *w = q->state;
    cleanup_of(stack) struct stack stack = {0};
    store_find(q->daemon->store, TABLE_STACK, w->stack, &stack);
    for (size_t i = 0; !err && i < done->warnings_n; i++)
        json_array_append_new(w->warnings, docker_json_text(done->warnings[i]));
    if (err && err->code == ERR_CONFLICT && stack.revision != w->stack_revision &&
        ++w->tries < TRIES_MAX)
        q->route->handler(q);
    else if (!err && w->restart)
        act(q, "restart");
    else
        on_written(q, err, NULL, arg);
}

/* Tasks are pulled long after the request, by any node, so only the cluster's login serves. */
static void check_login(struct docker_request *q, const char *image, json_t *warnings)
{
    cleanup_of(registry) struct registry row = {0};
    cleanup_buf struct buf text = BUF_INIT;
    struct image_ref ref;
    base64_decode(str_or_empty(http_header(q->http, "X-Registry-Auth")), &text);
    json_auto_t *sent = json_loads(str_or_empty(text.data), 0, NULL);
    if (!*docker_json_string(sent, "password") || image_ref_parse(image, &ref, NULL) < 0)
        return;
    store_find(q->daemon->store, TABLE_REGISTRY, ref.registry, &row);
    if (!*str_or_empty(row.username))
        json_array_append_new(warnings,
                              json_sprintf("the client's credentials are not stored; for private "
                                           "images, run 'wherry image registry login %s' once",
                                           ref.registry));
}

/* The label may be on the service or on its containers, and replaces what was chosen before. */
static int read_docker_access(const json_t *body, struct spec *spec, struct err *err)
{
    const json_t *label = json_object_get(docker_json_get(body, "Labels"), DOCKER_ACCESS_LABEL);
    if (label)
        return docker_access_parse(json_string_value(label), &spec->docker, err);
    if (pair_get(spec->labels, spec->labels_n, DOCKER_ACCESS_LABEL))
        spec->docker = DOCKER_ROLE_DEFAULT;
    return 0;
}

static void deploy(struct docker_request *q, const char *stack_name, const char *service,
                   const struct spec *stored)
{
    const struct swarm_scope scope = {q->daemon, stack_name, service, q->version, &q->caller};
    struct writing *w = writing_begin(q, stack_name, service);
    cleanup_of(deploy_request) struct deploy_request r = {0};
    cleanup_of(stack) struct stack stack = {0};
    struct err err;
    if (swarm_spec_take(&scope, q->body, stored, &r, w->warnings, &err) < 0 ||
        read_docker_access(q->body, &r.services->spec, &err) < 0) {
        docker_request_fail(q, &err);
        return;
    }
    const bool exists = store_find(q->daemon->store, TABLE_STACK, stack_name, &stack) == 0;
    r.project = str_copy(exists ? stack.project : "docker stack");
    bytes_set(&r.source, stack.source.data, stack.source.len);
    r.next_revision = stack.revision + 1;
    w->stack_revision = stack.revision;
    w->created = !stored;
    check_login(q, r.services->spec.image, w->warnings);
    /* A deploy never counts a restart, so --force is a step of its own unless tasks are replaced
     * anyway. */
    struct spec *spec = &r.services->spec, compared = *spec; /* borrowed */
    if (stored && spec->restarts != 0 && spec->restarts != stored->restarts) {
        compared.restarts = stored->restarts;
        compared.configs = stored->configs, compared.configs_n = stored->configs_n;
        compared.secrets = stored->secrets, compared.secrets_n = stored->secrets_n;
        w->restart = spec_change(stored, &compared) != SPEC_REPLACE;
        if (!w->restart && !pair_get(spec->swarm, spec->swarm_n, SWARM_FORCE_UPDATE))
            LIST_ADD(spec->swarm) =
                (struct pair){str_copy(SWARM_FORCE_UPDATE), str_printf("%" PRId64, spec->restarts)};
    }
    spec->restarts = 0;
    if (stored && spec->autoscale.max > 0 && spec->replicas != stored->replicas)
        json_array_append_new(w->warnings,
                              json_sprintf("the service is autoscaled and keeps its %" PRId64
                                           " replicas; use 'wherry scale' to set the count",
                                           stored->replicas));
    if (stored && spec->sidecar && spec->replicas != stored->replicas)
        json_array_append_new(
            w->warnings,
            json_sprintf("the service is a sidecar and keeps its count; scale %s instead",
                         str_or_empty(spec->network_of)));
    /* A deploy keeps an automatic update when it names the image of the file. */
    if (*str_or_empty(spec->auto_update.base)) {
        free(spec->image);
        spec->image = steal(&spec->auto_update.base);
    }
    docker_request_call(q, "stack.deploy", &r, on_deployed, NULL);
}

static char *lower(const char *text)
{
    char *copy = str_copy(text);
    for (char *c = copy; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return copy;
}

static bool is_taken(struct daemon *d, const char *name, const char *stack, const char *service)
{
    struct service *rows;
    size_t n;
    bool taken = false;
    store_list(d->store, TABLE_SERVICE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n && !taken; i++) {
        const struct service *s = &rows[i];
        cleanup_free char *other = swarm_service_name(s->stack, s->name, &s->spec);
        taken = !s->removed && (strcasecmp(other, name) == 0 ||
                                (str_equal(s->stack, stack) && str_equal(s->name, service)));
    }
    record_free_list(&service_type, rows, n);
    return taken;
}

static void create(struct docker_request *q)
{
    struct err err = {0};
    if (!*swarm_json_text(q->body, "Name", &err)) {
        uint32_t number;
        random_bytes(&number, sizeof(number));
        swarm_json_put(q->body, "Name", json_sprintf("service-%08x", number));
    }
    const char *name = swarm_json_text(q->body, "Name", &err);
    const char *label =
        json_string_value(json_object_get(docker_json_get(q->body, "Labels"), SWARM_STACK_LABEL));
    cleanup_free char *stack = lower(label ? label : SWARM_LOOSE_STACK);
    cleanup_free char *prefix = str_printf("%s_", str_or_empty(label));
    cleanup_free char *service =
        lower(label && str_starts(name, prefix) ? name + strlen(prefix) : name);
    if (!name_is_valid(stack) || !name_is_valid(service))
        swarm_json_refuse(
            &err,
            "name must be valid as a DNS name component: at most 63 letters, digits, '_' and '-'");
    if (err.code)
        docker_request_fail(q, &err);
    else if (is_taken(q->daemon, name, stack, service))
        docker_request_refuse(
            q, 409, "name conflicts with an existing object: service %s already exists", name);
    else
        deploy(q, stack, service, NULL);
}

static void update(struct docker_request *q)
{
    cleanup_of(service) struct service row = {0};
    if (!swarm_get(q, TABLE_SERVICE, &row) || !swarm_in_sequence(q, swarm_service_version(&row)))
        return;
    cleanup_free char *name = swarm_service_name(row.stack, row.name, &row.spec);
    if (!swarm_json_at(q->body, "Name", NULL))
        swarm_json_put(q->body, "Name", json_string(name));
    if (str_equal(docker_request_query(q, "rollback"), "previous")) {
        struct writing *w = writing_begin(q, row.stack, row.name);
        docker_request_call(
            q, "service.foresee",
            &(struct dry_run_request){.action = (char[]){"rollback"}, .name = w->title},
            on_foreseen, NULL);
    } else if (!str_equal(swarm_json_text(q->body, "Name", NULL), name)) {
        docker_request_refuse(q, 501, "renaming services is not supported");
    } else {
        deploy(q, row.stack, row.name, &row.spec);
    }
}

static void remove_one(struct docker_request *q)
{
    cleanup_of(service) struct service row = {0};
    if (!swarm_get(q, TABLE_SERVICE, &row))
        return;
    writing_begin(q, row.stack, row.name);
    act(q, "remove");
}

const struct docker_route docker_service_change_routes[] = {
    {"POST", "/services/create", create, "stack.deploy", 0},
    {"POST", "/services/{}/update", update, "stack.deploy", 0},
    {"DELETE", "/services/{}", remove_one, "service.act", 0},
    {0},
};
