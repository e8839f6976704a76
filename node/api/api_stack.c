/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs that change stacks and services. */
#include "base/base.h"
#include "node/acme/sites.h"
#include "node/api/address_limit.h"
#include "node/api/api.h"
#include "node/api/bind_homes.h"
#include "node/api/compose_conflict.h"
#include "node/api/default_network.h"
#include "node/api/ipv6_note.h"
#include "node/api/joined_namespaces.h"
#include "node/api/network_container.h"
#include "node/api/path_survey.h"
#include "node/api/portcheck.h"
#include "node/api/socket_access.h"
#include "node/api/storage_survey.h"
#include "node/api/stored_files.h"
#include "node/api/subnet_check.h"
#include "node/api/subnet_routes.h"
#include "node/auth/cluster_network_rights.h"
#include "node/auth/egress_rights.h"
#include "node/auth/isolation.h"
#include "node/auth/shared_access.h"
#include "node/auth/stack_access.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/ingress/route_report.h"
#include "node/leader/backup_plan.h"
#include "node/leader/copies_check.h"
#include "node/leader/foresee.h"
#include "node/leader/kept_behaviour.h"
#include "node/leader/pins.h"
#include "node/leader/port_allocation.h"
#include "node/leader/sleep_plan.h"
#include "node/leader/speccheck.h"
#include "node/leader/stable_order.h"
#include "node/leader/stackplan.h"
#include "node/member/daemon_parts.h"
#include "node/member/feature_level.h"
#include "node/member/propose.h"
#include "node/trust/contents.h"
#include "node/trust/kept_secrets.h"
#include "store/level.h"

/* Borrows everything from @r but the array of services, which the caller frees. */
static struct change_stack_deploy change_of(struct store *store, const struct deploy_request *r)
{
    struct change_stack_deploy change = {
        .name = r->name,
        .project = r->project,
        .adopt = r->adopt,
        .prune = r->prune,
        .keep = r->keep,
        .keep_n = r->keep_n,
        .renew_volumes = r->renew_volumes,
        .services_n = r->services_n,
        .networks = r->networks,
        .networks_n = r->networks_n,
        .volumes = r->volumes,
        .volumes_n = r->volumes_n,
        .own_networks = r->own_networks,
        .own_networks_n = r->own_networks_n,
        .own_volumes = r->own_volumes,
        .own_volumes_n = r->own_volumes_n,
    };
    if (store_level(store) > LEVEL_FIRST)
        change.source = r->source;
    struct stack stack;
    if (store_find(store, TABLE_STACK, str_or_empty(r->name), &stack) == 0) {
        change.expected_revision = stack.revision;
        record_release(&stack_type, &stack);
    }
    change.services = mem_alloc(r->services_n, sizeof(*change.services));
    for (size_t i = 0; i < r->services_n; i++)
        change.services[i] =
            (struct deploy_service){.name = r->services[i].name, .spec = r->services[i].spec};
    return change;
}

/* A deploy or a plan, while its images' digests are found out. */
struct deploying {
    struct api_call *call;
    struct deploy_request request; /* owned */
    int64_t expected_revision;     /* of the stack, when it was asked for */
    struct deploy_reply reply;     /* only what stays, and warnings, are filled in yet */
    struct content_adds adds;      /* versions of configs and secrets that it brings */
    size_t added;                  /* of them, so far */
    struct path_survey survey;     /* what the nodes have at its host paths */
    struct plan_facts facts;       /* and on their disks */
};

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
        if (!services[i].removed && !is_named(r, services[i].name, i))
            reply->left[reply->left_n++] = str_copy(services[i].name);
    record_free_list(&service_type, services, n);
}

/* Older releases deployed such a file with a warning, so it must not be refused now. */
static void drop_macs(struct store *store, struct deploy_request *r, struct deploy_reply *reply)
{
    const int mac_level = 10;
    for (size_t i = 0; i < r->services_n && store_level(store) < mac_level; i++)
        for (size_t k = 0; k < r->services[i].spec.networks_n; k++) {
            cleanup_free char *mac = steal(&r->services[i].spec.networks[k].mac);
            if (*str_or_empty(mac))
                LIST_ADD(reply->warnings) = str_printf(
                    "%s: 'mac_address' is ignored: it requires version 0.10 on all nodes",
                    str_or_empty(r->services[i].name));
        }
}

/* Takes over what is in @r. */
static struct deploying *deploying_new(struct api_call *c, struct deploy_request *r,
                                       int64_t expected_revision)
{
    struct deploying *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->expected_revision = expected_revision;
    w->request = *r;
    *r = (struct deploy_request){0};
    drop_macs(c->daemon->store, &w->request, &w->reply);
    stable_order(c->daemon->store, &w->request);
    kept_behaviour_apply(c->daemon->store, &w->request, &w->reply);
    return w;
}

static void deploying_free(struct deploying *w)
{
    record_release(&deploy_request_type, &w->request);
    record_release(&deploy_reply_type, &w->reply);
    content_adds_release(&w->adds);
    path_survey_release(&w->survey);
    plan_facts_release(&w->facts);
    free(w);
}

static char **copy_strings(char *const *strings, size_t n)
{
    char **copy = mem_alloc(n, sizeof(char *));
    for (size_t i = 0; i < n; i++)
        copy[i] = str_copy(strings[i]);
    return copy;
}

static void add_warning(struct deploy_reply *reply, const char *text)
{
    LIST_ADD(reply->warnings) = str_copy(text);
}

/* The leader refuses this too, but only after the configs and secrets were stored. */
static int check_level(struct deploying *w, struct err *err)
{
    struct daemon *d = w->call->daemon;
    if (store_level(d->store) >= LEVEL_KNOWN)
        return 0;
    struct change_stack_deploy body = change_of(d->store, &w->request);
    int rv =
        feature_level_check(d, &(struct change){.kind = CHANGE_STACK_DEPLOY, .body = &body}, err);
    free(body.services);
    return rv;
}

/* Find the versions of configs and secrets, and check who may use them before one is opened. */
static int resolve_contents(struct deploying *w, struct err *err)
{
    struct api_call *c = w->call;
    int rv = kept_secrets_apply(c->daemon, &w->request, &w->reply, err);
    if (rv == 0)
        rv = contents_resolve(c->daemon, &w->request, &w->adds, err);
    for (size_t i = 0; i < w->request.services_n && rv == 0; i++)
        rv = rights_check_secrets(c->daemon->store, &c->caller, w->request.services[i].name,
                                  &w->request.services[i].spec, err);
    if (rv == 0)
        rv = sites_check_deploy(c->daemon, &w->request, &w->adds, err);
    return rv < 0 ? rv : check_level(w, err);
}

/* Warn about the access that the services give or get. @of_isolation may be NULL. */
static void warn_of_access(struct deploying *w, const char *of_isolation)
{
    struct api_call *c = w->call;
    if (of_isolation)
        add_warning(&w->reply, of_isolation);
    socket_access_warn(&w->request, &w->reply);
    ipv6_note_warn(c->daemon->store, &w->request, &w->reply);
    egress_rights_warn(c->daemon->store, &c->caller, &w->request, &w->reply);
    if (c->caller.token.stacks_n > 0) /* the other warnings name other stacks */
        return;
    shared_access_warn(c->daemon->store, &w->request, &w->reply.warnings, &w->reply.warnings_n);
    cluster_network_warn_of_names(c->daemon->store, &w->request, &w->reply);
}

/* Add what the deploy brings, and what the nodes have said, to @state, a copy. Then check that its
 * volumes can get their copies, which may amend the request and add warnings. Blocks. */
static int try_out(struct deploying *w, struct store *state, struct err *err)
{
    cleanup_of(copies_outcome) struct copies_outcome outcome = {0};
    for (size_t i = 0; i < w->adds.n; i++)
        if (foresee_apply(state, store_time_ms(state), CHANGE_CONTENT_ADD, &w->adds.changes[i],
                          err) < 0)
            return err->code;
    path_survey_apply(&w->survey, state);
    if (!copies_check_is_needed(state, &w->request))
        return 0;
    struct change_stack_deploy change = change_of(state, &w->request);
    int rv = copies_check(state, &change, &w->facts, &outcome, err);
    free(change.services);
    copies_check_amend(&outcome, &w->request);
    for (size_t i = 0; i < outcome.warnings_n; i++)
        add_warning(&w->reply, outcome.warnings[i]);
    return rv;
}

/* --- deploy ----------------------------------------------------------------------------------- */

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
    for (size_t i = 0; i < request->services_n; i++) {
        cleanup_of(service) struct service service = {0};
        cleanup_free char *name = str_printf("%s.%s", str_or_empty(request->name),
                                             str_or_empty(request->services[i].name));
        if (store_find(store, TABLE_SERVICE, name, &service) == 0)
            LIST_ADD(reply->services) = (struct deployed_service){
                .name = steal(&name), .revision = revision_at(store, &service, reply->index)};
    }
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
            record_release(&stack_type, &stack);
        }
        sleep_plan_note(w->call->daemon->store, str_or_empty(w->request.name), &w->reply);
        api_reply(w->call, &w->reply);
    }
    deploying_free(w);
}

static void deploy(struct deploying *w)
{
    struct api_call *c = w->call;
    struct change_stack_deploy change = change_of(c->daemon->store, &w->request);
    change.expected_revision = w->expected_revision;
    change.by_deployer = egress_rights_marks(c->daemon->store, &c->caller);
    stored_files_seal(c->daemon, &w->request, &change.stored);
    propose_request(c->daemon->member->propose, &c->caller, CHANGE_STACK_DEPLOY, &change,
                    c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                    on_deployed, w);
    record_release(&sealed_project_type, &change.stored);
    free(change.services);
}

static void on_added(void *arg, const struct change_result *result);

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
    w->added++;
    add_contents(w);
}

/* A deploy that is being tried out on a thread of its own. */
struct trying {
    struct deploying *deploying;
    struct store *state;
    struct err err;
};

static void work_try(void *arg)
{
    struct trying *t = arg;
    try_out(t->deploying, t->state, &t->err);
}

static void done_try(void *arg)
{
    cleanup_free struct trying *t = arg;
    struct deploying *w = t->deploying;
    store_free(t->state);
    if (t->err.code == 0 && w->call->daemon->stopping)
        err_set(&t->err, ERR_UNAVAILABLE, "this node is shutting down");
    if (t->err.code == 0) {
        add_contents(w);
        return;
    }
    api_fail(w->call, &t->err);
    deploying_free(w);
}

static void on_disks_surveyed(void *arg)
{
    struct trying *t = arg;
    struct daemon *d = t->deploying->call->daemon;
    if (d->stopping)
        done_try(t);
    else
        daemon_job(d, POOL_CALLS, work_try, done_try, t);
}

static void check_copies(struct deploying *w)
{
    struct daemon *d = w->call->daemon;
    if (d->stopping || !copies_check_is_needed(d->store, &w->request)) {
        add_contents(w);
        return;
    }
    struct trying *t = mem_alloc(1, sizeof(*t));
    *t = (struct trying){.deploying = w, .state = store_copy(d->store)};
    storage_survey_run(d, &w->request, &w->facts, on_disks_surveyed, t);
}

static void on_binds_surveyed(void *arg)
{
    struct deploying *w = arg;
    struct daemon *d = w->call->daemon;
    if (d->stopping) {
        api_fail_with(w->call, ERR_UNAVAILABLE, "this node is shutting down");
        deploying_free(w);
        return;
    }
    bind_homes_choose(d->store, &w->survey, &w->request);
    check_copies(w);
}

/* The images' digests are known: make it so. */
static void on_pinned(void *arg, const struct err *failed, char *const *warnings, size_t n)
{
    struct deploying *w = arg;
    struct api_call *c = w->call;
    struct err err = *failed;
    if (err.code == 0 && c->over)
        err_set(&err, ERR_CANCELED, "the request was canceled");
    if (err.code != 0 || resolve_contents(w, &err) < 0) {
        api_fail(c, &err);
        deploying_free(w);
        return;
    }
    for (size_t i = 0; i < n; i++)
        add_warning(&w->reply, warnings[i]);
    if (!c->daemon->stopping && bind_homes_are_needed(c->daemon->store, &w->request))
        path_survey_run(c->daemon, &w->request, &w->survey, on_binds_surveyed, w);
    else
        check_copies(w);
}

/* False after the call failed for what no node could run. */
static bool may_run(struct api_call *c, const struct deploy_request *r)
{
    struct err err = {0};
    if (speccheck(r, &err) == 0 && route_report_check(r, &err) == 0 &&
        address_limit_check_deploy(c->daemon->store, r, &err) == 0 &&
        subnet_check_deploy(c->daemon, r, &err) == 0 &&
        compose_conflict_check_deploy(c->daemon->store, r, &err) == 0 &&
        (c->caller.token.stacks_n > 0 ||
         shared_access_check_new_types(c->daemon->store, r, &err) == 0))
        return true;
    api_fail(c, &err);
    return false;
}

static void on_ports(void *arg, const struct err *failed, const char *warning)
{
    struct deploying *w = arg;
    if (warning)
        add_warning(&w->reply, warning);
    if (failed->code == 0) {
        pins_resolve(w->call->daemon, &w->request, true, on_pinned, w);
        return;
    }
    api_fail(w->call, failed);
    deploying_free(w);
}

static void on_routes(void *arg, const struct err *failed)
{
    struct deploying *w = arg;
    if (failed->code == 0 && !w->call->daemon->stopping) {
        portcheck(w->call->daemon, &w->request, on_ports, w);
        return;
    }
    if (failed->code == 0)
        api_fail_with(w->call, ERR_UNAVAILABLE, "this node is shutting down");
    else
        api_fail(w->call, failed);
    deploying_free(w);
}

/* Copy @request to @ret under the cluster's rules for isolation and for the Docker socket. False
 * after the call failed. The caller frees *@ret_warning. */
static bool isolate(struct api_call *c, const void *request, struct deploy_request *ret,
                    char **ret_warning)
{
    struct err err = {0};
    record_copy(&deploy_request_type, request, ret);
    cluster_network_leave_out(c->daemon->store, ret, ret_warning);
    cleanup_free char *unjoined = joined_namespaces_leave_out(c->daemon->store, &c->caller, ret);
    if (unjoined) {
        cleanup_free char *first = *ret_warning;
        *ret_warning = str_printf("%s%s%s", str_or_empty(first), first ? "; " : "", unjoined);
    }
    default_network_add(c->daemon->store, ret);
    if (isolation_apply(c->daemon->store, &c->caller, ret, &err) == 0 &&
        network_container_resolve(c->daemon->store, &c->caller, ret, &err) == 0 &&
        socket_access_resolve(c->daemon->store, ret, &err) == 0)
        return true;
    api_fail(c, &err);
    return false;
}

/* Have every change of the call record @commit, if there is one. False after the call failed. */
static bool take_commit(struct api_call *c, const char *commit)
{
    if (*str_or_empty(commit) && !author_commit_is_valid(commit)) {
        api_fail_with(c, ERR_INVALID,
                      "invalid commit: expected a full git hash of 40 or 64 lower-case "
                      "hexadecimal digits");
        return false;
    }
    str_fill(c->caller.commit, sizeof(c->caller.commit), str_or_empty(commit));
    return true;
}

void api_deploy(struct api_call *c, const void *request)
{
    cleanup_of(deploy_request) struct deploy_request isolated = {0};
    cleanup_free char *warning = NULL;
    if (!take_commit(c, ((const struct deploy_request *)request)->commit) ||
        !isolate(c, request, &isolated, &warning))
        return;
    const struct deploy_request *r = &isolated;
    struct change_stack_deploy change = change_of(c->daemon->store, r);
    int64_t revision = r->next_revision > 0 ? r->next_revision - 1 : change.expected_revision;
    bool may = api_may_change(c, CHANGE_STACK_DEPLOY, &change);
    free(change.services);
    if (!may || !may_run(c, r))
        return;
    struct deploying *w = deploying_new(c, &isolated, revision);
    find_left(c->daemon, &w->request, &w->reply);
    warn_of_access(w, warning);
    copies_check_warn_of_kept(c->daemon->store, &w->request, &w->reply);
    subnet_routes_check(c, w->request.name, w->request.own_networks, w->request.own_networks_n,
                        on_routes, w);
}

/* --- plan ------------------------------------------------------------------------------------- */

/* A plan that is being made on a thread of its own, of a copy of the state. */
struct planning {
    struct deploying *deploying;
    struct store *state;
    struct plan_reply reply;
    struct err err;
};

static void work_plan(void *arg)
{
    struct planning *p = arg;
    struct deploying *w = p->deploying;
    if (try_out(w, p->state, &p->err) < 0)
        return;
    struct change_stack_deploy change = change_of(p->state, &w->request);
    change.by_deployer = egress_rights_marks(p->state, &w->call->caller);
    p->reply.warnings = copy_strings(w->reply.warnings, w->reply.warnings_n);
    p->reply.warnings_n = w->reply.warnings_n;
    if (w->request.brief)
        stack_plan(p->state, &change, true, &p->reply, &p->err);
    else
        stack_plan_surveyed(p->state, &change, &w->facts, &p->reply, &p->err);
    if (p->err.code == 0)
        backup_plan(p->state, &change, &w->facts, &p->reply);
    free(change.services);
    socket_access_describe(&p->deploying->request, &p->reply);
}

static void done_plan(void *arg)
{
    struct planning *p = arg;
    struct api_call *c = p->deploying->call;
    if (p->err.code == 0)
        api_reply(c, &p->reply);
    else
        api_fail(c, &p->err);
    record_release(&plan_reply_type, &p->reply);
    store_free(p->state);
    deploying_free(p->deploying);
    free(p);
}

static void on_surveyed(void *arg)
{
    struct planning *p = arg;
    struct daemon *d = p->deploying->call->daemon;
    if (!d->stopping) {
        bind_homes_choose(d->store, &p->deploying->survey, &p->deploying->request);
        daemon_job(d, POOL_CALLS, work_plan, done_plan, p);
        return;
    }
    err_set(&p->err, ERR_UNAVAILABLE, "this node is shutting down");
    done_plan(p);
}

/* A brief plan precedes a deploy, and must not announce one that is then refused. */
static void survey_disks(void *arg)
{
    struct planning *p = arg;
    struct deploying *w = p->deploying;
    struct daemon *d = w->call->daemon;
    if (!d->stopping && (!w->request.brief || copies_check_is_needed(p->state, &w->request) ||
                         store_count(p->state, TABLE_OFFSITE_TARGET) > 0))
        storage_survey_run(d, &w->request, &w->facts, on_surveyed, p);
    else
        on_surveyed(p);
}

static void on_plan_pinned(void *arg, const struct err *failed, char *const *warnings, size_t n)
{
    struct deploying *w = arg;
    struct api_call *c = w->call;
    struct err err = *failed;
    struct store *state = NULL;
    if (err.code != 0 || resolve_contents(w, &err) < 0 ||
        port_allocation(c->daemon->store, &w->request, NULL, 0, &err) < 0 ||
        foresee_copy(c->daemon->store, &state, &err) < 0) {
        api_fail(c, &err);
        deploying_free(w);
        return;
    }
    for (size_t i = 0; i < n; i++)
        add_warning(&w->reply, warnings[i]);
    struct planning *p = mem_alloc(1, sizeof(*p));
    *p = (struct planning){.deploying = w, .state = state};
    /* Only those who may mount any path may find out what is there. */
    if (!w->request.brief && !c->daemon->stopping &&
        (c->caller.trusted || c->caller.token.role == TOKEN_ADMIN))
        path_survey_run(c->daemon, &w->request, &p->deploying->survey, survey_disks, p);
    else
        survey_disks(p);
}

/* A deployer may plan a file that only an admin can deploy, so a refusal is only a warning. */
static void on_plan_routes(void *arg, const struct err *failed)
{
    struct deploying *w = arg;
    struct api_call *c = w->call;
    struct err err = *failed;
    if (c->daemon->stopping) {
        api_fail_with(c, ERR_UNAVAILABLE, "this node is shutting down");
        deploying_free(w);
        return;
    }
    struct change_stack_deploy change = change_of(c->daemon->store, &w->request);
    if (caller_is_deployer(&c->caller))
        rights_check_change(c->daemon->store, &c->caller, CHANGE_STACK_DEPLOY, &change, &err);
    free(change.services);
    if (err.code != 0)
        LIST_ADD(w->reply.warnings) = str_printf("the deploy would be refused: %s", err.msg);
    /* Viewers have no member call whatever host they name. */
    bool ask = c->caller.trusted || c->caller.token.role != TOKEN_VIEWER;
    pins_resolve(c->daemon, &w->request, ask, on_plan_pinned, w);
}

void api_plan(struct api_call *c, const void *request)
{
    const struct deploy_request *r = request;
    struct err err;
    if (stack_access_check(&c->caller, str_or_empty(r->name), &err) < 0) {
        api_fail(c, &err);
        return;
    }
    cleanup_of(deploy_request) struct deploy_request isolated = {0};
    cleanup_free char *warning = NULL;
    if (!take_commit(c, r->commit) || !may_run(c, r) || !isolate(c, r, &isolated, &warning))
        return;
    struct deploying *w = deploying_new(c, &isolated, 0);
    warn_of_access(w, warning);
    copies_check_warn_of_kept(c->daemon->store, &w->request, &w->reply);
    subnet_routes_check(c, w->request.name, w->request.own_networks, w->request.own_networks_n,
                        on_plan_routes, w);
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
