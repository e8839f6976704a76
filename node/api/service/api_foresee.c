/* SPDX-License-Identifier: Apache-2.0 */
/* service.foresee: what scaling, restarting or rolling back a service, or a drain would do. */
#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/api/deploy/api_stack.h"
#include "node/api/deploy/storage_survey.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/plan/dangers.h"
#include "node/plan/foresee.h"
#include "node/plan/layer_plan.h"
#include "node/plan/storage_changes.h"
#include "node/security/auth/scope.h"
#include "store/level.h"

struct foreseeing {
    struct api_call *call;
    struct store *before;
    struct store *copy; /* the change is made in it */
    struct plan_reply reply;
    bool rests;
    char *stack;        /* of a rollback, of which only the dangers are told */
    int64_t drained_id; /* the node of a drain */
    struct plan_facts facts;
};

static void work(void *arg)
{
    struct foreseeing *f = arg;
    if (f->stack)
        dangers_compare(&(struct plan_states){f->before, f->copy}, NULL, f->stack, &f->reply);
    f->rests = f->stack || foresee_tasks(f->before, f->copy, NULL, &f->reply);
    f->reply.changes = f->reply.items_n > 0;
    layer_plan_drain(f->before, f->drained_id, false, &f->facts, &f->reply);
}

/* A caller who sees some stacks only is told of those. */
static void hide_others(struct foreseeing *f)
{
    size_t kept = 0;
    for (size_t i = 0; i < f->reply.items_n; i++) {
        struct plan_item *item = &f->reply.items[i];
        cleanup_free char *stack =
            str_printf("%.*s", (int)strcspn(item->object, "."), item->object);
        if (caller_sees(&f->call->caller, stack))
            f->reply.items[kept++] = *item;
        else
            record_release(&plan_item_type, item);
    }
    f->reply.items_n = kept;
}

static void done(void *arg)
{
    struct foreseeing *f = arg;
    hide_others(f);
    if (f->rests)
        api_reply(f->call, &f->reply);
    else if (f->call->daemon->stopping)
        api_fail_with(f->call, ERR_UNAVAILABLE, "this node is shutting down");
    else
        api_fail_with(f->call, ERR_UNSUPPORTED,
                      "the change has too many steps to preview; nothing was changed");
    record_release(&plan_reply_type, &f->reply);
    store_free(f->before);
    store_free(f->copy);
    free(f->stack);
    plan_facts_release(&f->facts);
    free(f);
}

static void on_surveyed(void *arg)
{
    struct foreseeing *f = arg;
    if (f->call->daemon->stopping)
        done(f);
    else
        daemon_job(f->call->daemon, POOL_CALLS, work, done, f);
}

static int scale(struct store *copy, const struct dry_run_request *r, struct err *err)
{
    struct object_name name;
    if (object_name_parse(r->name, &name, err) < 0)
        return err->code;
    struct change_service_scale change = {
        .stack = name.stack, .service = name.service, .replicas = r->replicas};
    int rv = 0;
    if (!name.service || name.slot)
        rv = err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, r->name,
                            "no such service: %.130s (see 'wherry ls')", r->name);
    if (rv == 0)
        rv = foresee_apply(copy, clock_wall_ms(), CHANGE_SERVICE_SCALE, &change, err);
    object_name_release(&name);
    return rv;
}

static int find_service(struct api_call *c, const char *name, struct service *ret, struct err *err)
{
    if (store_find(c->daemon->store, TABLE_SERVICE, name, ret) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, name,
                              "no such service: %.130s (see 'wherry ls')", name);
    return 0;
}

static void answer_stack_restart(struct api_call *c, const char *name)
{
    cleanup_of(stack) struct stack stack = {0};
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    struct service *services;
    size_t n;
    if (!api_stack_find(c, name, &stack))
        return;
    store_list(c->daemon->store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        if (!services[i].removed && !mode_is_job(services[i].spec.mode))
            layer_plan_restart(c->daemon->store, &services[i], &reply);
    record_free_list(&service_type, services, n);
    api_reply(c, &reply);
}

static void answer_restart(struct api_call *c, const struct dry_run_request *r)
{
    cleanup_of(service) struct service s = {0};
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    struct err err;
    if (!strchr(str_or_empty(r->name), '.')) {
        answer_stack_restart(c, r->name);
        return;
    }
    if (find_service(c, str_or_empty(r->name), &s, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    layer_plan_restart(c->daemon->store, &s, &reply);
    api_reply(c, &reply);
}

/* Below feature level 12. */
static int roll_back(struct api_call *c, struct store *copy, const struct dry_run_request *r,
                     char **ret_stack, struct err *err)
{
    cleanup_of(service) struct service s = {0};
    if (find_service(c, str_or_empty(r->name), &s, err) < 0)
        return err->code;
    const struct change_service_rollback change = {s.stack, s.name, s.revision, r->revision};
    if (foresee_apply(copy, clock_wall_ms(), CHANGE_SERVICE_ROLLBACK, &change, err) < 0)
        return err->code;
    *ret_stack = str_copy(s.stack);
    return 0;
}

static int drain(struct store *copy, const struct dry_run_request *r, int64_t *ret_node_id,
                 struct err *err)
{
    struct node node;
    if (store_find(copy, TABLE_NODE, str_or_empty(r->name), &node) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, str_or_empty(r->name),
                              "no such node: %.60s (see 'wherry node ls')", str_or_empty(r->name));
    struct change_node_update change = {
        .node_id = node.id, .set_availability = true, .node = {.availability = AVAILABLE_DRAIN}};
    *ret_node_id = node.id;
    record_release(&node_type, &node);
    return foresee_apply(copy, clock_wall_ms(), CHANGE_NODE_UPDATE, &change, err);
}

/* The name has no mark, because that of a drain is a node's. */
static int check_name(const struct api_call *c, const struct dry_run_request *r, struct err *err)
{
    static const struct scope of_scale = {.form = FORM_OBJECT, .missing = REASON_NO_SUCH_SERVICE};
    if (str_equal(r->action, "drain"))
        return 0;
    return scope_check_name(&c->caller, str_equal(r->action, "scale") ? &of_scale : c->verb->scope,
                            str_or_empty(r->name), err);
}

void api_service_foresee(struct api_call *c, const void *request)
{
    const struct dry_run_request *r = request;
    struct store *before = NULL, *copy = NULL;
    char *stack = NULL;
    int64_t node_id = 0;
    struct err err = {0};
    if (check_name(c, r, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (str_equal(r->action, "restart")) {
        answer_restart(c, r);
        return;
    }
    if (str_equal(r->action, "rollback") &&
        (r->with_data || store_level(c->daemon->store) >= DEPLOY_RECORD_LEVEL)) {
        api_stack_plan_rollback(c, &(struct rollback_request){.name = r->name, .to = r->revision},
                                r->with_data);
        return;
    }
    int rv = foresee_copy(c->daemon->store, &before, &err);
    if (rv == 0)
        rv = foresee_copy(c->daemon->store, &copy, &err);
    if (rv == 0 && str_equal(r->action, "scale"))
        rv = scale(copy, r, &err);
    else if (rv == 0 && str_equal(r->action, "rollback"))
        rv = roll_back(c, copy, r, &stack, &err);
    else if (rv == 0 && str_equal(r->action, "drain"))
        rv = drain(copy, r, &node_id, &err);
    else if (rv == 0)
        rv = err_set(&err, ERR_INVALID, "cannot preview action '%.40s'", str_or_empty(r->action));
    if (rv < 0) {
        api_fail(c, &err);
        if (before)
            store_free(before);
        if (copy)
            store_free(copy);
        return;
    }
    struct foreseeing *f = mem_alloc(1, sizeof(*f));
    *f = (struct foreseeing){
        .call = c, .before = before, .copy = copy, .stack = stack, .drained_id = node_id};
    storage_survey_layers(c->daemon, node_id, &f->facts, on_surveyed, f);
}
