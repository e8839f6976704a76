/* SPDX-License-Identifier: Apache-2.0 */
/* `docker commit`. */
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/image/commit_changes.h"
#include "node/frontend/docker/image/docker_catalog.h"
#include "store/level.h"

enum {
    CONFIG_LEVEL = 10, /* of container_commit_request.config */
};

/* What that field carries; the other settings have fields of their own. */
static const char *const config_keys[] = {"ExposedPorts", "Volumes", "Healthcheck", "StopSignal",
                                          "OnBuild"};

static bool is_set(const json_t *value)
{
    return json_object_size(value) > 0 || json_array_size(value) > 0 ||
           json_string_length(value) > 0 || json_integer_value(value) != 0;
}

/* Copy the config_keys that @from sets to @to. In a health check, 0 means the image's value. */
static void copy_config(const json_t *from, json_t *to)
{
    json_auto_t *copy = json_object();
    for (size_t i = 0; i < ARRAY_SIZE(config_keys); i++)
        if (is_set(docker_json_get(from, config_keys[i])))
            json_object_set_new(copy, config_keys[i],
                                json_deep_copy(docker_json_get(from, config_keys[i])));
    json_t *health = docker_json_get(copy, "Healthcheck"), *value;
    const char *key;
    void *next;
    json_object_foreach_safe(health, next, key, value) if (!is_set(value))
        json_object_del(health, key);
    if (!is_set(health))
        json_object_del(copy, "Healthcheck");
    json_object_update_recursive(to, copy);
}

/* The container's own settings, then those of the request's body. */
static json_t *config_of(const struct docker_request *q, bool whole)
{
    static const char *const keys[] = {"Cmd", "Entrypoint", "User", "WorkingDir"};
    const struct spec *spec = &q->container->spec;
    json_auto_t *shown = docker_config_show(spec);
    json_t *labels = json_object();
    json_t *config = json_pack("{so so so so}", "Env",
                               docker_json_strings(spec->environment, spec->environment_n),
                               "Labels", labels, "User", docker_json_text(spec->user), "WorkingDir",
                               docker_json_text(spec->working_dir));
    for (size_t i = 0; i < spec->labels_n; i++)
        if (!str_starts(spec->labels[i].key, "wherry."))
            json_object_set_new(labels, spec->labels[i].key,
                                docker_json_text(spec->labels[i].value));
    if (spec->entrypoint_n > 0)
        json_object_set_new(config, "Entrypoint",
                            docker_json_strings(spec->entrypoint, spec->entrypoint_n));
    if (spec->command_n > 0 || spec->entrypoint_n > 0)
        json_object_set_new(config, "Cmd", docker_json_strings(spec->command, spec->command_n));
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        json_t *value = docker_json_get(q->body, keys[i]);
        if (json_is_array(value) || json_string_length(value) > 0)
            json_object_set(config, keys[i], value);
    }
    json_array_extend(json_object_get(config, "Env"), docker_json_get(q->body, "Env"));
    json_object_update(labels, docker_json_get(q->body, "Labels"));
    if (whole) {
        copy_config(shown, config);
        copy_config(q->body, config);
    }
    return config;
}

static void read_config(json_t *config, struct container_commit_request *r)
{
    json_auto_t *rest = json_object();
    const char *key;
    json_t *value;
    docker_json_read_strings(docker_json_get(config, "Entrypoint"), &r->entrypoint,
                             &r->entrypoint_n);
    docker_json_read_strings(docker_json_get(config, "Cmd"), &r->command, &r->command_n);
    docker_json_read_strings(docker_json_get(config, "Env"), &r->env, &r->env_n);
    json_object_foreach (docker_json_get(config, "Labels"), key, value)
        LIST_ADD(r->labels) = str_printf("%s=%s", key, str_or_empty(json_string_value(value)));
    for (size_t i = 0; i < ARRAY_SIZE(config_keys); i++)
        json_object_set(rest, config_keys[i], docker_json_get(config, config_keys[i]));
    r->config = is_set(rest) ? json_dumps(rest, JSON_COMPACT) : NULL;
}

static void answer(struct docker_request *q)
{
    const struct docker_catalog *c = q->state;
    json_auto_t *actor = docker_event_actor(q);
    docker_event(q, "container", "commit", q->container->task.stack, actor);
    docker_request_answer(q, 201, json_pack("{ss}", "Id", c->transfer.digest));
}

static void committed(struct docker_request *q)
{
    docker_catalog_spread(q, answer);
}

static void commit_found(struct docker_request *q)
{
    struct docker_catalog *c = q->state;
    bool whole = store_level(q->daemon->store) >= CONFIG_LEVEL;
    json_auto_t *config = config_of(q, whole);
    struct err err;
    if (commit_changes_apply(q, config, &err) < 0)
        return docker_request_fail(q, &err);
    cleanup_of(container_commit_request) struct container_commit_request r = {
        .node = str_copy(q->container->node),
        .container = str_copy(q->container->local),
        .name = str_copy(docker_catalog_name_at(c, 0)),
        .author = str_copy(docker_request_query(q, "author")),
        .message = str_copy(docker_request_query(q, "comment")),
        .no_pause = *docker_request_query(q, "pause") && !docker_request_flag(q, "pause"),
        .entrypoint_set = docker_json_get(config, "Entrypoint") != NULL,
        .command_set = docker_json_get(config, "Cmd") != NULL,
        .working_dir = str_copy(docker_json_string(config, "WorkingDir")),
        .user = str_copy(docker_json_string(config, "User"))};
    read_config(config, &r);
    if (r.config && !whole)
        return docker_request_refuse(
            q, 501,
            "changing EXPOSE, VOLUME, HEALTHCHECK, STOPSIGNAL or ONBUILD requires "
            "version 0.10 on all nodes: run 'wherry machine upgrade'");
    str_fill(c->transfer.node, sizeof(c->transfer.node), r.node);
    docker_transfer_job(q, "container.commit", &r, committed);
}

static void commit(struct docker_request *q)
{
    const char *repository = docker_request_query(q, "repo");
    docker_catalog_new(q);
    if (docker_catalog_name(q, *repository ? repository : NULL, docker_request_query(q, "tag")))
        docker_container_find(q, docker_request_query(q, "container"), commit_found);
}

const struct docker_route docker_commit_routes[] = {
    {"POST", "/commit", commit, "container.commit", 0},
    {0},
};
