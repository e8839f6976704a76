/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about containers that belong to no stack (cluster/api/api_standalone.h); what they do
 * is in standalone.c. */
#include "base/mem.h"
#include "node/api/container/docker_run.h"
#include "node/common/daemon.h"
#include "node/frontend/session/container_target.h"
#include "node/security/auth/isolation.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/docker_socket.h"
#include "node/task/reconcile.h"
#include "node/task/standalone/standalone.h"
#include "store/network/egress.h"
#include "store/spec/docker_access.h"

enum {
    FORWARD_MS = 60000,
    STOP_MAX_MS = 24 * 3600 * 1000,
};

/* False: @request does not name a standalone container of the cluster, and @c is not answered. */
static bool act_on_solo(struct api_call *c, const void *request, enum solo_action action,
                        int64_t grace_ms)
{
    struct change_solo_act change = {.action = action,
                                     .service_id = container_standalone(c->daemon, request),
                                     .spec.solo.grace_ms = grace_ms};
    if (change.service_id != 0)
        docker_run_act(c, &change);
    return change.service_id != 0;
}

static void create_here(struct api_call *c, const struct container_create_request *request)
{
    cleanup_of(container_create_request) struct container_create_request r = {0};
    struct err err;
    record_copy(&container_create_request_type, request, &r);
    if (isolation_apply_one(c->daemon->store, &c->caller, NULL, &r.spec, &err) < 0 ||
        (c->daemon->waiters &&
         egress_check_spec(c->daemon->store, SOLO_STACK, &r.spec, "the container", &err) < 0) ||
        docker_access_resolve(c->daemon->store, &r.spec, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    /* These containers mount their sources as they are written. */
    for (size_t i = 0; i < r.spec.mounts_n && r.spec.docker != DOCKER_ROLE_DEFAULT; i++)
        if (mount_is_docker_socket(&r.spec.mounts[i])) {
            char *socket = docker_socket_source(c->daemon->run_dir, &r.spec, &r.spec.mounts[i]);
            free(r.spec.mounts[i].source);
            r.spec.mounts[i].source = socket;
            r.spec.mounts[i].create_source = false;
        }
    standalone_create(c->daemon->task->standalone, c, &r);
}

void api_container_create(struct api_call *c, const void *request)
{
    const struct container_create_request *r = request;
    struct err err;
    if (r->spec.networks_n > 0)
        docker_run_create(c, r);
    else if (standalone_check_name(str_or_empty(r->container), &err) < 0)
        api_fail(c, &err); /* before a dot in it leads to a task's machine */
    else if (container_route_node(c, request, FORWARD_MS))
        create_here(c, r);
}

void api_container_start(struct api_call *c, const void *request)
{
    struct container_target target;
    if (!act_on_solo(c, request, SOLO_START, 0) && container_route(c, request, FORWARD_MS, &target))
        standalone_begin(c->daemon->task->standalone, c, target.id);
}

void api_container_stop(struct api_call *c, const void *request)
{
    const struct container_stop_request *r = request;
    struct container_target target;
    int64_t grace = r->grace_ms > 0 && r->grace_ms < STOP_MAX_MS ? r->grace_ms : 0;
    struct reconcile *reconcile = c->daemon->task->reconcile;
    if (act_on_solo(c, request, r->restart ? SOLO_RESTART : SOLO_STOP,
                    r->has_grace && grace == 0 ? -1 : grace) ||
        !container_route(c, request, FORWARD_MS + grace, &target))
        return;
    if (r->restart && reconcile && reconcile_replace(reconcile, target.id))
        api_reply(c, &(struct empty){0});
    else
        standalone_end(c->daemon->task->standalone, c, target.id, r);
}

void api_container_remove(struct api_call *c, const void *request)
{
    const struct container_remove_request *r = request;
    struct container_target target;
    if (!act_on_solo(c, request, SOLO_REMOVE, r->force ? -1 : 0) &&
        container_route(c, request, FORWARD_MS, &target))
        standalone_remove(c->daemon->task->standalone, c, target.id, r->force);
}

void api_container_idle(struct api_call *c, const void *request)
{
    const struct container_request *r = request;
    if (container_route_node(c, request, FORWARD_MS))
        standalone_idle(c->daemon->task->standalone, c, !*str_or_empty(r->node));
}
