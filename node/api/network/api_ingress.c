/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about the web addresses of services. */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/network/acme/sites.h"
#include "node/network/ingress/ingress.h"
#include "node/network/ingress/route_report.h"
#include "node/network/ingress/routes.h"
#include "node/network/ingress/traffic_log.h"
#include "store/network/route.h"
#include "store/task/task_serving.h"

/* --- list ------------------------------------------------------------------------------------ */

static char *problem_of(struct daemon *d, const struct route *route)
{
    char *blocked = route_report_blocked(d->store);
    if (blocked)
        return blocked;
    if (!ingress_serves(d->ingress) && *ingress_problem(d->ingress))
        return str_printf("not served by %s: %s", d->name, ingress_problem(d->ingress));
    return str_copy(route->problem.msg);
}

/* Why no task of @share answers on its port; NULL if one may. */
static char *port_problem_of(struct daemon *d, const struct route_share *share)
{
    cleanup_free char *message = NULL;
    for (size_t i = 0; i < share->tasks_n; i++) {
        cleanup_of(task) struct task task = {0};
        if (store_get(d->store, TABLE_TASK, share->tasks[i].id, &task) < 0 ||
            task.problem.port == 0 || task.problem.port != share->tasks[i].port)
            return NULL;
        free(message);
        message = steal(&task.problem.message);
    }
    return steal(&message);
}

/* The proxy also leads to tasks that are starting, if there are no others. */
static bool has_serving_task(struct daemon *d, const struct route_share *share)
{
    bool found = false;
    for (size_t i = 0; i < share->tasks_n && !found; i++) {
        cleanup_of(task) struct task task = {0};
        found = store_get(d->store, TABLE_TASK, share->tasks[i].id, &task) == 0 &&
                task_works(&task) && task_serving_is_possible(&task);
    }
    return found;
}

static void describe(struct daemon *d, const struct route *route, const struct route_share *share,
                     struct route_info *info)
{
    const struct route_spec *spec = share->spec;
    cleanup_of(certificate) struct certificate row = {0};
    *info = (struct route_info){
        .url = route_url(spec),
        .host = str_copy(spec->host),
        .path = str_copy(spec->path),
        .service = str_printf("%s.%s", share->service->stack, share->service->name),
        .port = spec->port,
        .redirect = str_copy(spec->redirect),
        .weight = share->percent,
        .tasks = (int64_t)share->tasks_n,
        .serves = has_serving_task(d, share),
        .paused = route->paused != NULL,
        .certificate = spec->tls,
        .problem = problem_of(d, route)};
    if (!*str_or_empty(info->problem)) {
        free(info->problem);
        info->problem = port_problem_of(d, share);
    }
    if (spec->tls == ROUTE_TLS_NONE)
        return;
    cleanup_free char *name = sites_certificate_name(d, spec);
    info->certificate_state = sites_state(d, name);
    if (store_find(d->store, TABLE_CERTIFICATE, name, &row) == 0) {
        info->certificate_until_ms = row.until_ms;
        info->has_cluster_ca = row.origin == ORIGIN_CLUSTER;
        info->has_certificate = row.origin != ORIGIN_STAND_IN && sites_is_valid_now(d, &row);
    }
    info->dns_unchecked = spec->tls == ROUTE_TLS_ACME && row.origin == ORIGIN_STAND_IN &&
                          !row.problem && row.next_key.data.len == 0;
}

void api_ingress_list(struct api_call *c, const void *request)
{
    const char *stack = str_or_empty(((const struct name_request *)request)->name);
    cleanup_of(ingress_list_reply) struct ingress_list_reply reply = {0};
    cleanup_routes struct routes routes;
    routes_init(&routes, c->daemon);
    reply.routes = mem_alloc(routes.shares_n, sizeof(*reply.routes));
    for (size_t i = 0; i < routes.n; i++) {
        const struct route *route = &routes.items[i];
        const char *owner = route->shares->service->stack;
        if (*stack && !str_equal(stack, owner))
            continue;
        for (size_t k = 0; k < route->shares_n; k++)
            describe(c->daemon, route, &route->shares[k], &reply.routes[reply.routes_n++]);
    }
    api_reply(c, &reply);
}

/* --- changes --------------------------------------------------------------------------------- */

void api_ingress_inspect(struct api_call *c, const void *request)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    (void)request;
    if (store_get(c->daemon->store, TABLE_CLUSTER, 1, &cluster) < 0)
        api_fail_with(
            c, ERR_UNAVAILABLE,
            "this node has no cluster state yet: it is starting, or has not joined a cluster");
    else
        api_reply(c, &cluster.ingress);
}

void api_ingress_set(struct api_call *c, const void *request)
{
    const struct ingress_set_request *r = request;
    api_propose(c, CHANGE_INGRESS_SET,
                &(struct change_ingress_set){.set_trust = r->set_trust,
                                             .set_proxy_protocol = r->set_proxy_protocol,
                                             .set_syslog = r->set_syslog,
                                             .settings = r->settings});
}

/* The stack that has @host, if the caller may know; else NULL. Borrowed. */
static char *stack_of(const struct api_call *c, const struct routes *routes, const char *host)
{
    for (size_t i = 0; i < routes->n; i++) {
        char *stack = routes->items[i].shares->service->stack;
        if (str_equal(routes->items[i].spec->host, host) && caller_sees(&c->caller, stack))
            return stack;
    }
    return NULL;
}

static void fail_unknown(struct api_call *c, const char *host)
{
    api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_SITE, str_or_empty(host),
                    "no service uses host name '%.100s'; see 'wherry ingress ls'",
                    str_or_empty(host));
}

void api_ingress_pause(struct api_call *c, const void *request)
{
    const struct ingress_pause_request *r = request;
    cleanup_routes struct routes routes;
    routes_init(&routes, c->daemon);
    struct change_ingress_pause change = {.stack = stack_of(c, &routes, r->host),
                                          .host = r->host,
                                          .message = r->message,
                                          .resume = r->resume};
    if (change.stack)
        api_propose(c, CHANGE_INGRESS_PAUSE, &change);
    else
        fail_unknown(c, r->host);
}

void api_ingress_weight(struct api_call *c, const void *request)
{
    const struct ingress_weight_request *r = request;
    cleanup_of(change_ingress_weight) struct change_ingress_weight change = {
        .weights = mem_alloc(r->weights_n, sizeof(*change.weights))};
    for (size_t i = 0; i < r->weights_n; i++) {
        const char *name = str_or_empty(r->weights[i].service), *dot = strchr(name, '.');
        cleanup_free char *stack = str_printf("%.*s", (int)strcspn(name, "."), name);
        if (!dot || (change.stack && !str_equal(change.stack, stack))) {
            api_fail_with(c, ERR_INVALID,
                          "'%.100s': expected services of a single stack, as STACK.SERVICE", name);
            return;
        }
        if (!change.stack)
            change.stack = steal(&stack);
        change.weights[change.weights_n++] =
            (struct service_weight){str_copy(dot + 1), r->weights[i].percent};
    }
    api_propose(c, CHANGE_INGRESS_WEIGHT, &change);
}

/* --- log ------------------------------------------------------------------------------------- */

struct reading {
    struct api_call *call;
    const struct runtime *runtime;
    struct ingress_log_request request;
    struct routes routes;
    struct ingress_log_reply reply;
    struct err err;
};

static void work_log(void *arg)
{
    struct reading *r = arg;
    if (r->runtime)
        traffic_log(r->runtime, str_or_empty(r->request.after), &r->reply, &r->err);
}

static bool is_shown(const struct reading *r, const struct access_info *access)
{
    const struct caller *caller = &r->call->caller;
    if (*str_or_empty(r->request.host))
        return str_equal(r->request.host, access->site);
    return caller->trusted || caller->token.stacks_n == 0 ||
           stack_of(r->call, &r->routes, access->site);
}

static void done_log(void *arg)
{
    struct reading *r = arg;
    size_t kept = 0;
    for (size_t i = 0; i < r->reply.requests_n; i++) {
        struct access_info *access = &r->reply.requests[i];
        access->node = str_copy(r->call->daemon->name);
        if (is_shown(r, access))
            r->reply.requests[kept++] = *access;
        else
            record_release(&access_info_type, access);
    }
    r->reply.requests_n = kept;
    if (*str_or_empty(r->request.host) && !stack_of(r->call, &r->routes, r->request.host))
        fail_unknown(r->call, r->request.host);
    else if (r->err.code != 0)
        api_fail(r->call, &r->err);
    else
        api_reply(r->call, &r->reply);
    record_release(&ingress_log_request_type, &r->request);
    record_release(&ingress_log_reply_type, &r->reply);
    routes_release(&r->routes);
    free(r);
}

void api_ingress_log(struct api_call *c, const void *request)
{
    if (call_elsewhere(c, ((const struct ingress_log_request *)request)->node, request, 0))
        return;
    struct reading *r = mem_alloc(1, sizeof(*r));
    *r = (struct reading){.call = c, .runtime = c->daemon->runtime};
    record_copy(&ingress_log_request_type, request, &r->request);
    routes_init(&r->routes, c->daemon);
    daemon_job(c->daemon, POOL_CALLS, work_log, done_log, r);
}
