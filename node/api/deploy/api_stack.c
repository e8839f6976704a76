/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs that change stacks and services. */
#include "node/api/deploy/api_stack.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/api/deploy/backup_checks.h"
#include "node/api/deploy/deploy_checks.h"
#include "node/api/deploy/socket_access.h"
#include "node/api/deploy/stored_files.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/plan/prune.h"
#include "node/plan/sleep_plan.h"
#include "store/deploy/deploy_history.h"

bool api_stack_find(struct api_call *c, const char *name, struct stack *ret)
{
    name = str_or_empty(name);
    if (store_find(c->daemon->store, TABLE_STACK, name, ret) == 0)
        return true;
    api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_STACK, name, "no such stack: %.63s", name);
    return false;
}

/* --- deploy ----------------------------------------------------------------------------------- */

/* The search begins at @likely, since a file mostly keeps its order. */
static bool is_named(const struct deploy_request *r, const char *service, size_t likely)
{
    for (size_t i = 0; i < r->services_n; i++)
        if (str_equal(r->services[(likely + i) % r->services_n].name, service))
            return true;
    return false;
}

/* The services of the stack that the file does not name. */
static void find_left(struct daemon *d, const struct deploy_request *r, struct deploy_reply *reply)
{
    struct service *services;
    struct stack stack;
    size_t n;
    if (r->prune || store_find(d->store, TABLE_STACK, str_or_empty(r->name), &stack) < 0)
        return;
    store_list(d->store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    record_release(&stack_type, &stack);
    reply->left = mem_alloc(n, sizeof(char *));
    for (size_t i = 0; i < n; i++)
        if (!services[i].removed && !is_named(r, services[i].name, i) &&
            !prune_spares(d->store, &services[i]))
            reply->left[reply->left_n++] = str_copy(services[i].name);
    record_free_list(&service_type, services, n);
}

/* The revision that @service had at @index. A revision gets its row when the next one replaces it.
 */
static int64_t revision_at(struct store *store, const struct service *service, int64_t index)
{
    struct revision *rows;
    size_t n;
    int64_t revision = service->revision;
    if (service->modified_index <= index)
        return revision;
    store_list(store, TABLE_REVISION, BY_SERVICE_ID, service->id, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (rows[i].created_index > index && rows[i].revision < revision)
            revision = rows[i].revision;
    record_free_list(&revision_type, rows, n);
    return revision;
}

static void list_revisions(struct store *store, const struct deploy_request *request,
                           struct deploy_reply *reply)
{
    /* On a full disk this node has not applied the deploy yet, and knows only the earlier ones. */
    if (store_index(store) < reply->index)
        return;
    for (size_t i = 0; i < request->services_n; i++) {
        cleanup_of(service) struct service service = {0};
        cleanup_free char *name = str_printf("%s.%s", str_or_empty(request->name),
                                             str_or_empty(request->services[i].name));
        if (store_find(store, TABLE_SERVICE, name, &service) == 0)
            LIST_ADD(reply->services) = (struct deployed_service){
                .name = steal(&name), .revision = revision_at(store, &service, reply->index)};
    }
}

static bool has_sleeper(const struct deploy_request *request)
{
    for (size_t i = 0; i < request->services_n; i++)
        if (request->services[i].spec.sleep.after_ms > 0)
            return true;
    return false;
}

/* The number of the deploy that was current at @index, or 0. */
static int64_t number_at(struct store *store, const struct stack *stack, int64_t index)
{
    cleanup_history struct deploy_history history = {0};
    int64_t number = 0;
    store_list(store, TABLE_DEPLOY_RECORD, BY_STACK_ID, stack->id, &history.records, &history.n);
    for (size_t i = 0; i < history.n && store_index(store) >= index; i++)
        if (history.records[i].created_index <= index)
            number = history.records[i].number;
    return number;
}

/* A rollback may also have been asked for with service.act. */
static void reply_deployed(struct api_call *c, const struct deploy_reply *reply)
{
    if (c->verb->reply == &service_act_reply_type)
        api_reply(c, &(struct service_act_reply){0, reply->warnings, reply->warnings_n});
    else
        api_reply(c, reply);
}

static void on_deployed(void *arg, const struct change_result *result)
{
    struct deploying *w = arg;
    struct stack stack;
    if (result->err.code != 0) {
        api_fail(w->call, &result->err);
    } else {
        w->reply.index = result->index;
        list_revisions(w->call->daemon->store, &w->request, &w->reply);
        if (store_find(w->call->daemon->store, TABLE_STACK, str_or_empty(w->request.name),
                       &stack) == 0) {
            w->reply.revision = stack.revision;
            w->reply.number = number_at(w->call->daemon->store, &stack, result->index);
            record_release(&stack_type, &stack);
        }
        if (has_sleeper(&w->request))
            sleep_plan_note(w->call->daemon->store, str_or_empty(w->request.name), &w->reply);
        reply_deployed(w->call, &w->reply);
    }
    deploying_free(w);
}

static void deploy(struct deploying *w)
{
    struct api_call *c = w->call;
    struct change_stack_deploy change = deploying_change(w, c->daemon->store);
    change.expected_revision = w->expected_revision;
    change.backup = w->plan.backup;
    cleanup_buf struct buf text = BUF_INIT;
    stored_files_attach(c->daemon, &w->request, &text, &change);
    propose_request(c->daemon->member->propose, &c->caller, CHANGE_STACK_DEPLOY, &change,
                    c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                    on_deployed, w);
    record_release(&sealed_project_type, &change.stored);
    free(change.services);
}

static void on_added(void *arg, const struct change_result *result);

static size_t count_records(const struct deploying *w)
{
    struct store *store = w->call->daemon->store;
    cleanup_of(stack) struct stack stack = {0};
    cleanup_history struct deploy_history history = {0};
    if (w->adds.n > 0 && store_find(store, TABLE_STACK, str_or_empty(w->request.name), &stack) == 0)
        store_list(store, TABLE_DEPLOY_RECORD, BY_STACK_ID, stack.id, &history.records, &history.n);
    return history.n;
}

/* See store/apply/quota/quota_gate.c. */
static void warn_of_lost_history(struct deploying *w)
{
    if (count_records(w) < w->records_n)
        LIST_ADD(w->reply.warnings) =
            str_copy("the stack's share of configs and secrets is full, so their oldest versions "
                     "were removed, and you can no longer roll back to the deploys that had them");
}

/* What its configs and secrets are comes before what has them: alone, it is small. */
static void add_contents(struct deploying *w)
{
    struct api_call *c = w->call;
    if (w->added == w->adds.n)
        deploy(w);
    else
        propose_request(c->daemon->member->propose, &c->caller, CHANGE_CONTENT_ADD,
                        &w->adds.changes[w->added], NULL, 0, PROPOSE_TIMEOUT_MS, on_added, w);
}

static void on_added(void *arg, const struct change_result *result)
{
    struct deploying *w = arg;
    if (result->err.code != 0) {
        api_fail(w->call, &result->err);
        deploying_free(w);
        return;
    }
    if (++w->added == w->adds.n)
        warn_of_lost_history(w);
    add_contents(w);
}

static void on_deploy_checked(struct deploying *w)
{
    if (!w->rollback.change.rollback.on)
        find_left(w->call->daemon, &w->request, &w->reply);
    w->reply.findings = steal(&w->plan.findings);
    w->reply.findings_n = w->plan.findings_n;
    w->plan.findings_n = 0;
    w->records_n = count_records(w);
    add_contents(w);
}

void api_deploy(struct api_call *c, const void *request)
{
    deploy_checks_run(c, request, false, on_deploy_checked);
}

/* --- plan ------------------------------------------------------------------------------------- */

static void on_plan_checked(struct deploying *w)
{
    for (size_t i = 0; i < w->reply.warnings_n; i++)
        LIST_ADD(w->plan.warnings) = steal(&w->reply.warnings[i]);
    socket_access_describe(&w->request, &w->plan);
    api_reply(w->call, &w->plan);
    deploying_free(w);
}

void api_plan(struct api_call *c, const void *request)
{
    deploy_checks_run(c, request, true, on_plan_checked);
}

/* --- rollback --------------------------------------------------------------------------------- */

void api_rollback(struct api_call *c, const void *request)
{
    struct change_result result;
    /* Built again, a repeated request would be the next rollback. */
    if (!c->has_request_id || !store_request(c->daemon->store, c->request_id, &result))
        deploy_checks_run_rollback(c, request, false, false, on_deploy_checked);
    else if (result.err.code != 0)
        api_fail(c, &result.err);
    else
        reply_deployed(c, &(struct deploy_reply){.index = result.index});
}

/* A rollback names only what it changes, so the other services have not left any file. */
static void on_rollback_planned(struct deploying *w)
{
    size_t kept = 0;
    for (size_t i = 0; i < w->plan.items_n; i++) {
        if (str_equal(w->plan.items[i].action, "leave"))
            record_release(&plan_item_type, &w->plan.items[i]);
        else
            w->plan.items[kept++] = w->plan.items[i];
    }
    w->plan.items_n = kept;
    w->plan.changes = true;
    backup_checks_describe_restores(&w->rollback.backup, &w->plan);
    on_plan_checked(w);
}

void api_stack_plan_rollback(struct api_call *c, const struct rollback_request *request,
                             bool with_data)
{
    deploy_checks_run_rollback(c, request, with_data, true, on_rollback_planned);
}

/* --- the rest --------------------------------------------------------------------------------- */

void api_stack_remove(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    struct change_stack_remove change = {.name = r->name};
    api_propose(c, CHANGE_STACK_REMOVE, &change);
}

void api_scale(struct api_call *c, const void *request)
{
    const struct scale_request *r = request;
    struct object_name name;
    struct err err = {0};
    if (object_name_parse(r->name, &name, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (!name.service || name.slot != 0) {
        api_fail_with(c, ERR_INVALID, "invalid service name '%.60s': expected STACK.SERVICE",
                      r->name);
    } else {
        struct change_service_scale change = {
            .stack = name.stack, .service = name.service, .replicas = r->replicas};
        api_propose(c, CHANGE_SERVICE_SCALE, &change);
    }
    object_name_release(&name);
}
