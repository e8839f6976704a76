/* SPDX-License-Identifier: Apache-2.0 */
/* Routes in the state: who owns a host name, weights, paused sites, the settings of the ingress. */
#include "store/apply/apply.h"
#include "store/apply/cluster/apply_token.h"
#include "store/apply/network/route_weights.h"
#include "store/network/forward_auth.h"
#include "store/network/route.h"
#include "store/network/ui_site.h"

#include "base/base.h"
#include "base/reason.h"

enum {
    SEARCHES_MAX = 16,
    FORMER_UI_HOSTS_MAX = 64,
};

/* --- what the state has ---------------------------------------------------------------------- */

void store_routed(struct store *store, struct service **ret, size_t *ret_n)
{
    struct service *services, ui;
    size_t n, kept = 0;
    rows_mentioning(store, TABLE_SERVICE, MENTION_HOST, MENTION_ANY_HOST, &services, &n);
    for (size_t i = 0; i < n; i++) {
        if (services[i].removed || services[i].spec.routes_n == 0)
            record_release(&service_type, &services[i]);
        else
            services[kept++] = services[i];
    }
    if (ui_site_read(store, &ui)) {
        services = mem_resize(services, kept + 1, sizeof(*services));
        services[kept++] = ui;
    }
    *ret = services;
    *ret_n = kept;
}

char *store_web_port_owner(struct store *store)
{
    static const int64_t ports[] = {80, 443};
    for (size_t i = 0; i < ARRAY_SIZE(ports); i++) {
        cleanup_of(service) struct service owner = {0};
        int64_t id = port_owner(store, &(struct port_spec){.published = ports[i]});
        if (id != 0 && store_get(store, TABLE_SERVICE, id, &owner) == 0)
            return service_title(&owner);
    }
    return NULL;
}

/* --- conflicts ------------------------------------------------------------------------------- */

static int check_pair(const struct service *service, const struct route_spec *ours,
                      const struct service *other, const struct route_spec *theirs, struct err *err)
{
    const char *path = str_or_empty(ours->path);
    if (other->removed || !str_equal(ours->host, theirs->host))
        return 0;
    if (other->stack_id != service->stack_id)
        return err_set_reason(
            err, ERR_EXISTS, REASON_SITE_EXISTS, ours->host,
            "%s is in use by stack %s (service %s); remove it there first, or use another name",
            ours->host, other->stack, other->name);
    if (ours->tls != theirs->tls ||
        strcmp(str_or_empty(ours->certificate), str_or_empty(theirs->certificate)) != 0)
        return err_set(
            err, ERR_INVALID,
            "host %s already has a different certificate in service %s; a host can have only one",
            ours->host, other->name);
    if (other->id == service->id || route_compare(ours, theirs) != 0)
        return 0;
    if (strcmp(str_or_empty(ours->redirect), str_or_empty(theirs->redirect)) != 0 ||
        (!*str_or_empty(ours->redirect) && ours->weight == 0 && theirs->weight == 0))
        return err_set(err, ERR_EXISTS,
                       "%s%s is also used by service %s; set path: on one of them, or weight: to "
                       "share it. If you renamed the service, add --prune",
                       ours->host, path, other->name);
    if (!record_equal(&route_rules_type, &ours->rules, &theirs->rules))
        return err_set(err, ERR_INVALID,
                       "%s%s is shared with service %s, so their settings must match; only port, "
                       "protocol and weight may differ",
                       ours->host, path, other->name);
    return 0;
}

int service_check_routes(struct apply *apply, const struct service *service, struct err *err)
{
    /* Each search reads the service's own row again: with many routes, one for all is cheaper. */
    bool at_once = service->spec.routes_n > SEARCHES_MAX;
    cleanup_of(service) struct service ui = {0};
    const bool has_ui = service->spec.routes_n > 0 && ui_site_read(apply->store, &ui);
    struct service *others = NULL;
    size_t n = 0;
    int rv = 0;
    for (size_t r = 0; r < service->spec.routes_n && rv == 0; r++) {
        const struct route_spec *route = &service->spec.routes[r];
        if (has_ui && str_equal(route->host, ui.spec.routes->host))
            rv = err_set_reason(err, ERR_EXISTS, REASON_SITE_EXISTS, route->host,
                                "%s is the address of the web UI; use another name", route->host);
        if (r == 0 || !at_once) {
            record_free_list(&service_type, others, n);
            rows_mentioning(apply->store, TABLE_SERVICE, MENTION_HOST,
                            at_once ? MENTION_ANY_HOST : route->host, &others, &n);
        }
        for (size_t i = 0; i < n; i++)
            for (size_t k = 0; k < others[i].spec.routes_n && rv == 0; k++)
                rv = check_pair(service, route, &others[i], &others[i].spec.routes[k], err);
    }
    record_free_list(&service_type, others, n);
    return rv < 0 ? err_wrap(err, "%s.%s", service->stack, service->name) : 0;
}

int web_ports_check(struct apply *apply, const char *owner_before, struct err *err)
{
    cleanup_free char *owner = owner_before ? NULL : store_web_port_owner(apply->store);
    struct service *services = NULL;
    size_t n = 0;
    int rv = 0;
    if (owner)
        store_routed(apply->store, &services, &n);
    if (n > 0)
        rv = err_set(err, ERR_EXISTS,
                     "%s: the ingress needs ports 80 and 443 for %s; publish other ports, or give "
                     "the service a host name with x-wherry.ingress",
                     owner, services[0].spec.routes[0].host);
    record_free_list(&service_type, services, n);
    return rv;
}

/* --- settings -------------------------------------------------------------------------------- */

int apply_ingress_set(struct apply *apply, const struct change_ingress_set *change, struct err *err)
{
    const struct ingress_settings *given = &change->settings;
    cleanup_of(cluster) struct cluster old = {0};
    if (apply_get(apply, TABLE_CLUSTER, 1, &old, err) < 0 ||
        route_ranges_validate(given->trust, given->trust_n, err) < 0 ||
        route_ranges_validate(given->proxy_protocol, given->proxy_protocol_n, err) < 0)
        return err->code;
    if (given->header_bytes != 0 && (given->header_bytes < INGRESS_HEADER_BYTES_MIN ||
                                     given->header_bytes > INGRESS_HEADER_BYTES_MAX))
        return err_set(err, ERR_INVALID, "the maximum header size must be from %dk to %dk",
                       INGRESS_HEADER_BYTES_MIN >> 10, INGRESS_HEADER_BYTES_MAX >> 10);
    struct cluster cluster = old; /* borrowed, like the lists below */
    if (given->header_bytes != 0)
        cluster.ingress.header_bytes = given->header_bytes;
    if (change->set_trust) {
        cluster.ingress.trust = given->trust;
        cluster.ingress.trust_n = given->trust_n;
    }
    if (change->set_proxy_protocol) {
        cluster.ingress.proxy_protocol = given->proxy_protocol;
        cluster.ingress.proxy_protocol_n = given->proxy_protocol_n;
    }
    if (change->set_syslog)
        cluster.ingress.syslog = given->syslog;
    apply_put(apply, TABLE_CLUSTER, &cluster);
    apply_event(apply, "cluster", cluster.uuid, "ingress settings changed");
    return 0;
}

static int check_ui(struct apply *apply, const struct route_spec *site, struct err *err)
{
    const struct forward_auth *auth = &site->rules.forward_auth;
    cleanup_free char *port_owner = store_web_port_owner(apply->store);
    struct service *others;
    size_t n;
    int rv = route_validate(site, err);
    if (rv < 0)
        return rv;
    if (*site->host == '*')
        return err_set(err, ERR_INVALID, "the web UI needs one host name, not a wildcard");
    if (forward_auth_is_on(site) && (!strchr(auth->service, '.') || auth->headers_n != 1))
        return err_set(err, ERR_INVALID, "invalid auth service '%.100s': expected STACK.SERVICE",
                       auth->service);
    if (port_owner)
        return err_set(err, ERR_EXISTS,
                       "the ingress needs ports 80 and 443, but %s publishes one of them",
                       port_owner);
    rows_mentioning(apply->store, TABLE_SERVICE, MENTION_HOST, site->host, &others, &n);
    const struct service ui = {.stack_id = -1};
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < others[i].spec.routes_n && rv == 0; k++)
            rv = check_pair(&ui, site, &others[i], &others[i].spec.routes[k], err);
    record_free_list(&service_type, others, n);
    return rv;
}

/* Add the present name of the web UI to its former ones, and take its next name @host out. */
static void remember_host(struct cluster *cluster, const char *host)
{
    size_t kept = 0;
    if (*str_or_empty(cluster->ui.host))
        LIST_ADD(cluster->former_ui_hosts) = steal(&cluster->ui.host);
    for (size_t i = 0; i < cluster->former_ui_hosts_n; i++) {
        char *former = cluster->former_ui_hosts[i];
        if (str_equal(former, host) || cluster->former_ui_hosts_n - i > FORMER_UI_HOSTS_MAX)
            free(former);
        else
            cluster->former_ui_hosts[kept++] = former;
    }
    cluster->former_ui_hosts_n = kept;
}

int apply_ui_set(struct apply *apply, const struct change_ui_set *change, struct err *err)
{
    const struct route_spec *site = &change->site;
    const char *host = str_or_empty(site->host);
    cleanup_of(cluster) struct cluster old = {0};
    if (apply_get(apply, TABLE_CLUSTER, 1, &old, err) < 0 ||
        (*host && check_ui(apply, site, err) < 0))
        return err->code;
    if (!*host && !*str_or_empty(old.ui.host))
        return 0;
    const bool logs_out = ui_site_strands_logins(apply->store, host);
    const char *logins = logs_out ? "; all users were logged out" : "";
    if (logs_out)
        apply_users_log_out(apply);
    remember_host(&old, host);
    struct cluster cluster = old; /* borrowed */
    cluster.ui = *host ? *site
                       : (struct route_spec){.rules.forward_auth.service =
                                                 old.ui.rules.forward_auth.service};
    apply_put(apply, TABLE_CLUSTER, &cluster);
    if (*host)
        apply_event(apply, "cluster", cluster.uuid, "web UI published at %s, %s single sign-on%s",
                    host, forward_auth_is_on(site) ? "with" : "without", logins);
    else
        apply_event(apply, "cluster", cluster.uuid, "web UI unpublished%s", logins);
    return 0;
}

/* --- pause ----------------------------------------------------------------------------------- */

static bool has_host(const struct service *service, const char *host)
{
    for (size_t i = 0; i < service->spec.routes_n; i++)
        if (str_equal(service->spec.routes[i].host, host))
            return true;
    return false;
}

static void set_pause(struct service *service, const struct change_ingress_pause *change)
{
    size_t kept = 0;
    for (size_t i = 0; i < service->paused_n; i++) {
        struct pair *pause = &service->paused[i];
        if (str_equal(pause->key, change->host) || !has_host(service, pause->key))
            record_release(&pair_type, pause);
        else
            service->paused[kept++] = *pause;
    }
    service->paused = mem_resize(service->paused, kept + 1, sizeof(*service->paused));
    if (!change->resume)
        service->paused[kept++] = (struct pair){str_copy(change->host), str_copy(change->message)};
    service->paused_n = kept;
}

int apply_ingress_pause(struct apply *apply, const struct change_ingress_pause *change,
                        struct err *err)
{
    const char *host = str_or_empty(change->host);
    struct service *services;
    size_t n, found = 0;
    if (strlen(str_or_empty(change->message)) > ROUTE_MESSAGE_MAX)
        return err_set(err, ERR_INVALID, "the maintenance message is too long (limit %d bytes)",
                       ROUTE_MESSAGE_MAX);
    rows_mentioning(apply->store, TABLE_SERVICE, MENTION_HOST, host, &services, &n);
    for (size_t i = 0; i < n; i++) {
        struct service *service = &services[i];
        if (service->removed || !str_equal(service->stack, change->stack) ||
            !has_host(service, host))
            continue;
        cleanup_free char *title = service_title(service);
        set_pause(service, change);
        apply_put(apply, TABLE_SERVICE, service);
        apply_event(apply, "service", title, "%s is %s", host,
                    change->resume ? "resumed" : "paused");
        found++;
    }
    record_free_list(&service_type, services, n);
    return found ? 0
                 : err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SITE, host,
                                  "no service uses the host name %.100s", host);
}

/* --- weights --------------------------------------------------------------------------------- */

/* The route by which @service answers at the address of @like, or NULL. */
static struct route_spec *route_at(const struct service *service, const struct route_spec *like)
{
    for (size_t i = 0; i < service->spec.routes_n && !service->removed; i++)
        if (route_compare(&service->spec.routes[i], like) == 0 && !*str_or_empty(like->redirect))
            return &service->spec.routes[i];
    return NULL;
}

/* The percentage that @change gives to @service; -1: it does not name it. */
static int64_t given_to(const struct change_ingress_weight *change, const struct service *service)
{
    for (size_t i = 0; i < change->weights_n; i++)
        if (str_equal(change->weights[i].service, service->name))
            return change->weights[i].percent;
    return -1;
}

/* Set the weights at one address. Returns 1, or 0 when the named services do not share it. */
static int weigh(struct apply *apply, const struct change_ingress_weight *change,
                 const struct route_spec *at, struct service *services, size_t n, bool *touched,
                 struct err *err)
{
    int64_t rest = 100, others = 0;
    size_t named = 0;
    for (size_t i = 0; i < n; i++) {
        int64_t given = given_to(change, &services[i]);
        if (!route_at(&services[i], at))
            continue;
        others += given < 0;
        named += given >= 0;
        rest -= given > 0 ? given : 0;
    }
    if (named != change->weights_n || named + (size_t)others < 2)
        return 0;
    if (rest < 0 || (rest > 0 && others == 0))
        return err_set(err, ERR_INVALID, "weights are percentages, but these add up to %" PRId64,
                       100 - rest);
    for (size_t i = 0; i < n; i++) {
        struct route_spec *route = route_at(&services[i], at);
        int64_t weight = given_to(change, &services[i]);
        if (!route)
            continue;
        if (weight < 0 && others > 0) {
            weight = rest / others--;
            rest -= weight;
        }
        route_weights_set(apply, &services[i], route, weight ? weight : -1);
        touched[i] = true;
    }
    return 1;
}

/* Like scaling, this makes no revision: a rollout goes on, and a rollback means what it meant. */
static int weigh_all(struct apply *apply, const struct change_ingress_weight *change,
                     const struct service *first, struct err *err)
{
    struct service *services;
    size_t n;
    int rv = 0, shared = 0;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, first->stack_id, &services, &n);
    cleanup_free bool *touched = mem_alloc(n, sizeof(*touched));
    for (size_t i = 0; i < first->spec.routes_n && rv >= 0; i++) {
        rv = weigh(apply, change, &first->spec.routes[i], services, n, touched, err);
        shared += rv;
    }
    for (size_t i = 0; i < n && rv >= 0; i++)
        if (touched[i])
            apply_put(apply, TABLE_SERVICE, &services[i]);
    record_free_list(&service_type, services, n);
    if (rv >= 0 && shared == 0)
        return err_set(err, ERR_INVALID,
                       "cannot set weights: %s.%s does not share an address (host name and path) "
                       "with %s; see 'wherry ingress ls'",
                       first->stack, first->name,
                       change->weights_n > 1 ? "all the other services" : "another service");
    return rv < 0 ? rv : 0;
}

int apply_ingress_weight(struct apply *apply, const struct change_ingress_weight *change,
                         struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (change->weights_n == 0 || change->weights_n > ROUTE_LIST_MAX)
        return err_set(err, ERR_INVALID, "specify 1 to %d services with their weights",
                       ROUTE_LIST_MAX);
    for (size_t i = 0; i < change->weights_n; i++) {
        const struct service_weight *weight = &change->weights[i];
        cleanup_free char *title =
            str_printf("%s.%s", str_or_empty(change->stack), str_or_empty(weight->service));
        record_release(&service_type, &service);
        if (store_find(apply->store, TABLE_SERVICE, title, &service) < 0)
            return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, title,
                                  "no such service: %.130s", title);
        if (weight->percent < 0 || weight->percent > 100)
            return err_set(err, ERR_INVALID, "a weight must be a percentage from 0 to 100");
        apply_event(apply, "service", title, "%sreceives %" PRId64 "%% of requests",
                    weight->percent == 100 ? "promoted: " : "", weight->percent);
    }
    return weigh_all(apply, change, &service, err);
}
