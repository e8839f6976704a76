/* SPDX-License-Identifier: Apache-2.0 */
/* Rename, update, and connect to or disconnect from a network. */
#include "node/api/container/docker_run.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/container/docker_mac.h"
#include "node/frontend/docker/container/removed_network.h"
#include "node/frontend/docker/swarm/docker_network.h"
#include "runtime/container/lifecycle/update.h"

static void act(struct docker_request *q, enum solo_action action, const struct spec *spec,
                docker_reply_cb cb)
{
    const struct docker_container *c = q->container;
    if (spec_is_standalone(&c->spec))
        docker_request_call(q, "container.act",
                            &(struct change_solo_act){action, c->task.service_id, *spec}, cb, NULL);
    else if (c->task.id != 0)
        docker_request_refuse(
            q, 409,
            "cannot change container %s, because it is a task: change service %s.%s in "
            "its Compose file",
            c->name, c->task.stack, c->task.service);
    else
        docker_request_refuse(
            q, 409,
            "cannot change %s, because it is a standalone container local to node %s: "
            "recreate it with 'docker run'",
            c->name, c->node);
}

static void rename_it(struct docker_request *q)
{
    cleanup_free char *name = str_copy(docker_request_query(q, "name"));
    act(q, SOLO_RENAME, &(struct spec){.solo.name = name + (*name == '/')}, docker_request_on_done);
}

static void on_changed(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    (void)reply;
    (void)arg;
    if (err)
        docker_request_fail(q, err);
    else
        docker_request_answer(q, 200, json_pack("{s[]}", "Warnings"));
}

/* The node has the new limits; now the state gets them, with the restart policy. */
static void on_limited(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct spec *had = &q->container->spec;
    bool policy = *docker_json_string(q->body, "RestartPolicy.Name");
    if (err || (!policy && !spec_is_standalone(had))) {
        on_changed(q, err, reply, arg);
        return;
    }
    json_auto_t *given =
        json_loads(*str_or_empty(had->solo.given) ? had->solo.given : "{}", 0, NULL);
    json_t *host = json_object();
    json_auto_t *news = json_pack("{so}", "HostConfig", host);
    for (void *at = json_object_iter(q->body); at; at = json_object_iter_next(q->body, at)) {
        json_t *value = json_object_iter_value(at);
        if (json_integer_value(value) || json_string_length(value) ||
            (policy && json_is_object(value)))
            json_object_set(host, json_object_iter_key(at), value);
    }
    json_object_update_recursive(given, news);
    cleanup_free char *text = json_dumps(given, JSON_COMPACT);
    act(q, SOLO_UPDATE,
        &(struct spec){.restart = had->restart,
                       .limits = had->limits,
                       .options = had->options,
                       .solo.given = text},
        on_changed);
}

static void update(struct docker_request *q)
{
    struct docker_container *c = q->container;
    struct err err = {0};
    const char *policy = swarm_json_text(q->body, "RestartPolicy.Name", &err);
    cleanup_free char *cpuset = str_copy(swarm_json_text(q->body, "CpusetCpus", &err));
    struct resources limits = {0};
    docker_limits_read(q->body, &limits, &err);
    docker_limits_read(q->body, &c->spec.limits, &err);
    struct container_update_request r = {
        .node = c->node,
        .container = c->local,
        .cpu_milli = limits.cpu_milli,
        .cpu_shares = swarm_json_number(q->body, "CpuShares", &err),
        .cpuset = cpuset,
        .memory_bytes = limits.memory_bytes,
        .memswap_bytes = swarm_json_number(q->body, "MemorySwap", &err),
        .reserved_bytes = swarm_json_number(q->body, "MemoryReservation", &err),
        .pids_max = limits.pids,
        .io_weight = swarm_json_number(q->body, "BlkioWeight", &err)};
    r.set =
        (r.cpu_milli ? CONTAINER_UPDATE_CPU : 0) |
        (r.cpu_shares ? CONTAINER_UPDATE_CPU_SHARES : 0) | (*cpuset ? CONTAINER_UPDATE_CPUSET : 0) |
        (r.memory_bytes ? CONTAINER_UPDATE_MEMORY : 0) |
        (r.memswap_bytes ? CONTAINER_UPDATE_MEMSWAP : 0) |
        (r.reserved_bytes ? CONTAINER_UPDATE_RESERVED : 0) |
        (r.pids_max ? CONTAINER_UPDATE_PIDS : 0) | (r.io_weight ? CONTAINER_UPDATE_IO_WEIGHT : 0);
    if (r.memswap_bytes)
        c->spec.options.memswap_bytes = r.memswap_bytes;
    if (r.reserved_bytes)
        c->spec.options.reserved_bytes = r.reserved_bytes;
    if (*policy)
        docker_run_restart_policy(
            policy, swarm_json_number(q->body, "RestartPolicy.MaximumRetryCount", &err),
            &c->spec.restart, &err);
    if (err.code)
        docker_request_fail(q, &err);
    else if (r.set)
        docker_request_call(q, "container.update", &r, on_limited, NULL);
    else
        on_limited(q, NULL, NULL, NULL);
}

static bool is_connect(const struct docker_request *q)
{
    return str_ends(q->route->path, "/connect");
}

static bool is_stopped(const struct docker_container *c)
{
    return spec_is_standalone(&c->spec) && c->spec.solo.run == 0;
}

static void on_rewired(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    if (err) {
        on_changed(q, err, reply, arg);
        return;
    }
    json_t *warnings = json_array();
    const json_t *endpoint = docker_json_get(q->body, "EndpointConfig");
    cleanup_of(service) struct service service = {0};
    docker_endpoint_warn(endpoint, warnings);
    if (store_get(q->daemon->store, TABLE_SERVICE, q->container->task.service_id, &service) == 0)
        docker_mac_warn(q->daemon, endpoint, &service.spec, warnings);
    docker_request_answer(q, 200, json_pack("{so}", "Warnings", warnings));
}

/* Portainer disconnects a stopped container from all its networks before it recreates it. */
static void rewire_builtin(struct docker_request *q, const char *name)
{
    const struct docker_container *c = q->container;
    bool in_it = str_equal(docker_network_mode(c), name);
    if (in_it && (is_stopped(c) || (str_equal(name, "none") && !is_connect(q))))
        on_rewired(q, NULL, NULL, NULL);
    else if (!in_it && !is_connect(q))
        docker_request_refuse(q, 409, "container %s is not connected to network %s", c->name, name);
    else
        docker_request_refuse(q, 403,
                              "cannot %s network %s: recreate the container with another --network",
                              is_connect(q) ? "connect to" : "disconnect from", name);
}

/* q->state is the spec with the endpoint that the client asks for. */
static void on_replaced(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct docker_container *c = q->container;
    const struct spec *wanted = q->state;
    struct spec old = {.networks = docker_attachment(&c->spec, wanted->networks->network),
                       .networks_n = 1};
    if (err)
        act(q, SOLO_CONNECT, &old, NULL);
    on_rewired(q, err, reply, arg);
}

static void on_detached(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    if (err)
        on_rewired(q, err, reply, arg);
    else
        act(q, SOLO_CONNECT, q->state, on_replaced);
}

/* Docker replaces the endpoint of a stopped container. Clients tell its refusals by their status.
 */
static void connect_again(struct docker_request *q, const struct attachment *old)
{
    const struct spec *wanted = q->state;
    cleanup_of(network) struct network row = {0};
    store_find(q->daemon->store, TABLE_NETWORK, old->network, &row);
    if (!is_stopped(q->container) && str_equal(docker_network_driver(&row), "overlay"))
        docker_request_refuse(q, 409, "container %s is already attached to network %s",
                              q->container->name, old->network);
    else if (!is_stopped(q->container))
        docker_request_refuse(q, 403, "endpoint with name %s already exists in network %s",
                              q->container->name, old->network);
    else if (record_equal(&attachment_type, old, wanted->networks))
        on_rewired(q, NULL, NULL, NULL);
    else
        act(q, SOLO_DISCONNECT, wanted, on_detached);
}

static void release_spec(struct docker_request *q)
{
    record_release(&spec_type, q->state);
}

static void rewire_found(struct docker_request *q)
{
    const char *builtin = docker_network_builtin(q->daemon, q->name);
    const struct spec *had = &q->container->spec;
    struct spec *wanted = docker_request_state(q, sizeof(*wanted), release_spec);
    struct err err = {0};
    if (builtin && !str_equal(builtin, SOLO_NETWORK))
        return rewire_builtin(q, builtin);
    if (!is_connect(q) && !docker_attachment(had, q->name) &&
        removed_network_forget(q, q->name, on_rewired))
        return;
    if (docker_endpoint_read(q, q->name, docker_json_get(q->body, "EndpointConfig"), wanted, &err) <
            0 ||
        err.code)
        return docker_request_fail(q, &err);
    const struct attachment *old = docker_attachment(had, wanted->networks->network);
    if (is_connect(q) && old)
        connect_again(q, old);
    else
        act(q, is_connect(q) ? SOLO_CONNECT : SOLO_DISCONNECT, wanted, on_rewired);
}

static void rewire(struct docker_request *q)
{
    docker_container_find(q, docker_json_string(q->body, "Container"), rewire_found);
}

const struct docker_route docker_container_change_routes[] = {
    {"POST", "/containers/{}/rename", rename_it, "container.act", DOCKER_CONTAINER},
    {"POST", "/containers/{}/update", update, "container.update", DOCKER_CONTAINER},
    {"POST", "/networks/{}/connect", rewire, "container.act", 0},
    {"POST", "/networks/{}/disconnect", rewire, "container.act", 0},
    {0},
};
