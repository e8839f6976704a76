/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/compose_client.h"

#include "node/frontend/docker/container/container_internal.h"

#define COMPOSE_PREFIX "com.docker.compose."

static bool is_from_compose(const struct docker_request *q)
{
    return str_starts(str_or_empty(http_header(q->http, "User-Agent")), "compose/");
}

static bool belongs_to_service(const struct docker_container *c)
{
    return c->task.id != 0 && !spec_is_standalone(&c->spec);
}

static const char *listed_project(const struct docker_request *q)
{
    const json_t *filter;
    JSON_EACH (filter, json_object_get(q->filters, "label"))
        if (str_starts(docker_json_string(filter, ""), COMPOSE_PREFIX "project="))
            return docker_json_string(filter, "") + strlen(COMPOSE_PREFIX "project=");
    return NULL;
}

bool compose_client_sees_tasks(const struct docker_request *q, const struct docker_container *all,
                               size_t n)
{
    const char *project = is_from_compose(q) ? listed_project(q) : NULL;
    for (size_t i = 0; i < n && project; i++) {
        const struct spec *spec = &all[i].spec;
        if (str_equal(pair_get(spec->labels, spec->labels_n, COMPOSE_PREFIX "project"), project) &&
            str_equal(pair_get(spec->labels, spec->labels_n, COMPOSE_PREFIX "oneoff"), "False"))
            return false;
    }
    return project != NULL;
}

void compose_client_add_labels(const struct docker_container *container, json_t *labels)
{
    if (!belongs_to_service(container) || container->task.desired == DESIRED_END)
        return;
    json_object_set_new(labels, COMPOSE_PREFIX "oneoff", json_string("False"));
    json_object_set_new(labels, COMPOSE_PREFIX "config-hash", json_string("wherry"));
}

bool compose_client_refuse(struct docker_request *q)
{
    const char *stack = q->container->task.stack;
    if (!belongs_to_service(q->container) || !is_from_compose(q))
        return false;
    docker_request_refuse(
        q, 409,
        "%s is a Wherry stack: use 'wherry stop %s' for stop, 'wherry rm %s' for down, "
        "and 'wherry deploy' for up",
        stack, stack, stack);
    return true;
}
