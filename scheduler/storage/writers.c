/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/storage/writers.h"

#include "base/base.h"
#include "scheduler/failover/single.h"
#include "store/storage/storage.h"

bool writers_evict(const struct lookup *lookup, const struct service *service,
                   const struct task *task, struct write_answer *ret)
{
    const struct write_claim claim = {
        .task = task, .spec = lookup_spec(lookup, service, task), .service = service};
    if (task_is_terminal(task->state))
        return false;
    *ret = write_rule_ask(lookup->data, &claim, NULL, 0);
    return ret->refusal != WRITE_ALLOWED && (ret->is_replicated || task->run == 0);
}

static struct write_claim claim_in(const struct view *view, const struct service *service,
                                   const struct task *task)
{
    struct write_claim claim = {task, &service->spec, service, view->revisions, view->revisions_n};
    for (size_t i = 0; i < view->revisions_n && task->revision != service->revision; i++)
        if (view->revisions[i].service_id == service->id &&
            view->revisions[i].revision == task->revision)
            claim.spec = &view->revisions[i].spec;
    return claim;
}

struct write_answer writers_ask(const struct view *view, const struct data_index *index,
                                const struct service *service, const struct task *task,
                                enum task_state state)
{
    const struct write_claim claim = claim_in(view, service, task);
    const bool may_pass = claim.spec != &service->spec && spec_writes_storage(claim.spec);
    cleanup_free struct write_claim *others = NULL;
    size_t n = 0;
    for (size_t i = 0; i < view->services_n && may_pass; i++) {
        const struct service *other = &view->services[i];
        cleanup_free char *storage =
            other->id == service->id
                ? NULL
                : storage_written_by_both(volume_finder_of_index(index), claim.spec, &other->spec);
        for (size_t k = 0; k < view->tasks_n && storage; k++) {
            const struct task *t = &view->tasks[k];
            if (t->service_id == other->id && t->desired == DESIRED_RUN && t->state == state)
                ARRAY_ADD(others, n) = claim_in(view, other, t);
        }
    }
    return write_rule_ask(index, &claim, others, n);
}

/* Only the leader's view has outages, which include those of removed nodes. */
static bool has_lost_node(const struct view *view)
{
    for (size_t i = 0; i < view->nodes_n; i++)
        if (view->nodes[i].status != NODE_UP)
            return true;
    return view->outages_n > 0;
}

const struct service *writers_find_lease(struct planner *planner, const struct service *service)
{
    const struct lookup *lookup = &planner->lookup;
    const struct view *view = planner->view;
    const struct task next = {.service_id = service->id,
                              .stack = service->stack, /* borrowed, like the next */
                              .service = service->name,
                              .slot = 1,
                              .revision = service->revision};
    const struct write_claim claim = claim_in(view, service, &next);
    if (!spec_writes_storage(&service->spec) || !has_lost_node(view))
        return NULL;
    cleanup_datasets struct datasets data =
        datasets_of(lookup->data, service, &service->spec, next.slot);
    if (!datasets_have_shared(&data))
        return NULL;
    for (const struct service_tasks *other = lookup->services;
         other < lookup->services + view->services_n; other++)
        for (size_t i = 0; i < other->n; i++) {
            if (!single_holds(planner, other->service, other->tasks[i]))
                continue;
            struct task theirs = *other->tasks[i]; /* shallow */
            theirs.state = TASK_RUNNING;           /* whatever its node has last reported */
            const struct write_claim held = claim_in(view, other->service, &theirs);
            if (write_rule_follows(lookup->data, &claim, &held))
                return other->service;
        }
    return NULL;
}
