/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service.halt: stop a service that has filled this node's disk.
 *
 * The node cannot store changes, so it would never learn of a stop, and the service would use up
 * any space that we freed. So the order is reversed: the tasks end first, then the node takes
 * changes again (space.h), and then the caller's stop goes through the log as usual. If that stop
 * never comes, the tasks are replaced like any that were killed.
 */
#include "base/base.h"
#include "cluster/raft/consensus.h"
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/member/space.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"

static bool is_meant(const struct api_call *c, const struct halt_request *r, const struct task *t)
{
    cleanup_free char *name = str_printf("%s.%s", str_or_empty(t->stack), str_or_empty(t->service));
    for (size_t i = 0; i < r->services_n; i++)
        if (str_equal(r->services[i], name))
            return caller_sees(&c->caller, t->stack);
    return false;
}

/* Removing a container can fail for lack of space, but it has stopped writing anyway. */
static bool has_ended(const struct agent_view *a)
{
    return a->phase == AGENT_GONE || (a->phase == AGENT_REMOVE && a->due_ms != 0);
}

static void halt_tasks(struct api_call *c, const struct halt_request *r, struct halt_reply *reply)
{
    struct reconcile *reconcile = c->daemon->task->reconcile;
    reply->done = reconcile_has_read(reconcile);
    for (const struct agent_view *a = reconcile_agents(reconcile); a; a = a->next) {
        if (!(a->halted || space_is_short(c->daemon)) || !is_meant(c, r, &a->task) ||
            spec_is_standalone(&a->spec))
            continue;
        reconcile_halt(reconcile, a->task_id, r->removing);
        reply->tasks++;
        reply->done = reply->done && has_ended(a);
    }
}

void api_service_halt(struct api_call *c, const void *request)
{
    const struct halt_request *r = request;
    struct daemon *d = c->daemon;
    struct halt_reply reply = {.done = true};
    if (call_elsewhere(c, r->node, request, 0))
        return;
    if (!d->witness)
        halt_tasks(c, r, &reply);
    /* The spare space can be used once, so a node that is not needed for this stop keeps it. */
    if (reply.done && (reply.tasks > 0 || consensus_leader(d->consensus) == d->id))
        space_allow_stop(d);
    reply.disk_full = space_is_short(d);
    api_reply(c, &reply);
}
