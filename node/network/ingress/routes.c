/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/routes.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/text/text_decode.h"
#include "node/common/daemon.h"
#include "node/network/ingress/auth_routes.h"
#include "node/network/mesh/mesh.h"
#include "node/network/mesh/routing.h"
#include "node/security/trust/contents.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/restore_gate.h"
#include "node/task/network/netsync.h"
#include "node/task/network/own_site.h"
#include "node/task/network/task_specs.h"
#include "runtime/net/netname.h"
#include "store/network/forward_auth.h"
#include "store/network/route.h"
#include "store/network/ui_site.h"
#include "store/offsite/data_operation.h"
#include "store/task/task_serving.h"

/* --- weights --------------------------------------------------------------------------------- */

static void set_percents(struct route *route)
{
    int64_t given = 0, sum = 0;
    for (size_t i = 0; i < route->shares_n; i++)
        given += route->shares[i].weight > 0 ? route->shares[i].weight : 0;
    for (size_t i = 0; i < route->shares_n; i++) {
        struct route_share *share = &route->shares[i];
        int64_t weight = share->weight ? share->weight : 100 - given;
        share->percent = weight > 0 ? weight : 0;
        sum += share->percent;
    }
    /* Weights need not add up, as when a canary was removed. If all are 0, all serve alike. */
    for (size_t i = 0; i < route->shares_n; i++) {
        struct route_share *share = &route->shares[i];
        share->percent =
            sum ? (share->percent * 100 + sum / 2) / sum : 100 / (int64_t)route->shares_n;
    }
}

/* A healthy service of the same route, as beside a canary, is better than an unhealthy one. */
static void leave_out_unhealthy(struct route *route)
{
    struct route_share *const end = route->shares + route->shares_n;
    bool others = false;
    for (const struct route_share *share = route->shares; share < end; share++)
        others |= share->percent > 0 && share->tasks_n > 0 && !share->is_unhealthy;
    for (struct route_share *share = route->shares; others && share < end; share++)
        if (share->is_unhealthy)
            share->tasks_n = 0;
}

static void leave_out_silent(struct route *route)
{
    bool others = false;
    for (size_t i = 0; i < route->shares_n; i++)
        for (size_t k = 0; k < route->shares[i].tasks_n; k++)
            others |= route->shares[i].percent > 0 && !route->shares[i].tasks[k].silent;
    for (size_t i = 0; i < route->shares_n && others; i++) {
        struct route_share *share = &route->shares[i];
        size_t kept = 0;
        for (size_t k = 0; k < share->tasks_n; k++)
            if (!share->tasks[k].silent)
                share->tasks[kept++] = share->tasks[k];
        share->tasks_n = kept;
    }
}

/* Mark the backups of @share. Returns how many other tasks it has. */
static size_t choose_backups(struct route_share *share)
{
    size_t near = 0;
    for (size_t k = 0; k < share->tasks_n; k++)
        near += share->tasks[k].near;
    for (size_t k = 0; k < share->tasks_n; k++)
        share->tasks[k].backup = near > 0 && share->percent > 0 && !share->tasks[k].near;
    return near > 0 && share->percent > 0 ? near : share->tasks_n;
}

void route_weigh(struct route *route)
{
    double scale = 0; /* weight for each percent, as much as the busiest task allows */
    set_percents(route);
    leave_out_unhealthy(route);
    leave_out_silent(route);
    for (size_t i = 0; i < route->shares_n; i++) {
        struct route_share *share = &route->shares[i];
        const size_t active = choose_backups(share);
        if (share->percent == 0 || active == 0)
            continue;
        double most = ROUTES_WEIGHT_MAX * (double)active / (double)share->percent;
        scale = scale == 0 || most < scale ? most : scale;
    }
    for (size_t i = 0; i < route->shares_n; i++) {
        struct route_share *share = &route->shares[i];
        const size_t active = choose_backups(share);
        size_t total = ((size_t)(2 * scale * (double)share->percent) + 1) / 2, seen = 0;
        for (size_t k = 0; k < share->tasks_n && active > 0; k++)
            share->tasks[k].weight =
                share->tasks[k].backup ? 0 : (int)(total / active + (seen++ < total % active));
    }
}

/* --- users and pages ------------------------------------------------------------------------- */

int route_read_users(const char *text, size_t len, struct buf *out, struct err *err)
{
    cleanup_buf struct buf plain = BUF_INIT;
    text_decode(str_or_empty(text), len, &plain);
    char *rest = plain.data;
    int rv = 0, users = 0;
    for (int number = 1; rest; number++) {
        char *line = strsep(&rest, "\n");
        struct err why;
        line += strspn(line, " \t");
        line[strcspn(line, " \t")] = '\0';
        if (*line == '\0' || *line == '#')
            continue;
        if (++users > ROUTE_LIST_MAX)
            return err_set(err, ERR_INVALID, "too many users in the htpasswd file (limit %d)",
                           ROUTE_LIST_MAX);
        if (route_user_validate(line, &why) == 0)
            buf_printf(out, "%s\n", line);
        else if (rv == 0)
            rv = err_set(err, ERR_INVALID, "line %d: %s", number, why.msg);
    }
    return users ? rv : err_set(err, ERR_INVALID, "no USER:HASH line found");
}

static void open_users(struct daemon *d, struct route *route)
{
    const struct route_rules *rules = &route->spec->rules;
    struct content_ref ref = {.source = rules->auth};
    struct content_files files;
    for (size_t i = 0; i < rules->users_n; i++)
        buf_printf(&route->users, "%s\n", rules->users[i]);
    if (!*str_or_empty(ref.source))
        return;
    if (contents_of(d, &(struct spec){.secrets = &ref, .secrets_n = 1}, &files, &route->problem) ==
            0 &&
        route_read_users(files.files->data.data, files.files->data.len, &route->users,
                         &route->problem) < 0)
        err_wrap(&route->problem, "secret %s", ref.source);
    content_files_release(&files);
}

static void open_page(struct daemon *d, struct route *route)
{
    struct content_ref ref = {.source = route->spec->rules.page};
    struct content_files files;
    if (!*str_or_empty(ref.source))
        return;
    int rv =
        contents_of(d, &(struct spec){.configs = &ref, .configs_n = 1}, &files, &route->problem);
    if (rv == 0 && files.files->data.len > ROUTE_PAGE_MAX)
        err_set(&route->problem, ERR_TOOBIG, "maintenance page %s is too large (limit %d bytes)",
                ref.source, ROUTE_PAGE_MAX);
    else if (rv == 0)
        buf_append(&route->page, files.files->data.data, files.files->data.len);
    content_files_release(&files);
}

/* --- tasks ----------------------------------------------------------------------------------- */

static enum reachability reachability(struct daemon *d, const struct node *node)
{
    if (d->witness)
        return node->status == NODE_UP ? PEER_REACHABLE : PEER_LOST;
    return netsync_reachability(d->task->netsync, node);
}

static int compare_id(const void *id, const void *row)
{
    const int64_t a = *(const int64_t *)id, b = *(const int64_t *)row;
    return (a > b) - (a < b);
}

static_assert(offsetof(struct node, id) == 0 && offsetof(struct task, id) == 0 &&
                  offsetof(struct network, id) == 0,
              "compare_id() expects the ID first");

/* Returns the row of the list @rows, which is sorted by ID, that has @id; or NULL. */
#define FIND(rows, id)                                                                             \
    (rows##_n > 0 ? bsearch(&(id), rows, rows##_n, sizeof(*(rows)), compare_id) : NULL)

/* What is read once for all services. */
struct route_source {
    struct daemon *daemon;
    struct own_site site;
    struct node *nodes;
    size_t nodes_n;
    const struct network *networks;
    size_t networks_n;
    const struct task *tasks;
    size_t tasks_n;
    const struct task **by_service; /* those of @tasks that may be asked for */
    size_t by_service_n;
};

static int compare_service(const void *left, const void *right)
{
    const struct task *a = *(const struct task *const *)left,
                      *b = *(const struct task *const *)right;
    return compare_id(&a->service_id, &b->service_id) ?: compare_id(&a->id, &b->id);
}

/* With a @service_id of 0, the tasks of any service may be asked for. */
static void source_init(struct route_source *s, struct daemon *d, int64_t service_id)
{
    *s = (struct route_source){.daemon = d};
    own_site_init(&s->site, d->store, d->id);
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &s->nodes, &s->nodes_n);
    s->networks = store_borrow(d->store, TABLE_NETWORK, &s->networks_n);
    s->tasks = store_borrow(d->store, TABLE_TASK, &s->tasks_n);
    s->by_service = mem_alloc(s->tasks_n + 1, sizeof(struct task *));
    for (size_t i = 0; i < s->tasks_n; i++)
        if (service_id == 0 || s->tasks[i].service_id == service_id)
            s->by_service[s->by_service_n++] = &s->tasks[i];
    qsort(s->by_service, s->by_service_n, sizeof(struct task *), compare_service);
}

static void source_release(struct route_source *s)
{
    own_site_release(&s->site);
    record_free_list(&node_type, s->nodes, s->nodes_n);
    store_return(s->networks);
    store_return(s->tasks);
    free(s->by_service);
}

static const struct task **tasks_of(const struct route_source *s, int64_t service_id, size_t *ret_n)
{
    size_t low = 0, high = s->by_service_n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (s->by_service[middle]->service_id < service_id)
            low = middle + 1;
        else
            high = middle;
    }
    while (high < s->by_service_n && s->by_service[high]->service_id == service_id)
        high++;
    *ret_n = high - low;
    return s->by_service + low;
}

/* Its first address that machines have a route to: a macvlan network is closed to its own host. */
static const char *routed_address(const struct route_source *s, const struct task *task)
{
    for (size_t i = 0; i < task->addresses_n; i++) {
        const struct network *network = FIND(s->networks, task->addresses[i].network_id);
        if (network && !network->lan.on)
            return str_or_empty(task->addresses[i].address);
    }
    return "";
}

/* Where we reach @node itself: by IPv4 if both have that. "" if they have no family in common. */
static const char *node_address(const struct daemon *d, const struct node *node)
{
    const char *first = str_or_empty(node->address);
    if (node->id == d->id)
        return str_or_empty(d->listen);
    if (*first != '[')
        return daemon_has_only_ipv6(d) ? str_or_empty(node->address6) : first;
    return netip_is_none(&d->ip6) ? "" : first;
}

/* Where we reach a service on the network of @node: inside the tunnel if there is no other path. */
static bool host_address(const struct daemon *d, const struct node *node, struct in6_addr *ret)
{
    if (!routing_is_hidden(d->mesh, node->id) && hostport_parse(node_address(d, node), ret, NULL))
        return true;
    *ret = netip_from4(netname_mesh_address((uint32_t)node->id));
    return mesh_view(d->mesh, node->id).encrypted;
}

static void add_task(const struct route_source *s, const struct task *task,
                     struct route_share *share)
{
    struct daemon *d = s->daemon;
    const struct node *node = FIND(s->nodes, task->node_id);
    const struct task *holder = task->network_task ? FIND(s->tasks, task->network_task) : task;
    struct route_task *to = &share->tasks[share->tasks_n];
    struct in6_addr parsed;
    if (restore_waits_is_loader(restore_gate_waits(d), task, &share->service->spec) || !node ||
        reachability(d, node) == PEER_LOST || !holder)
        return;
    const char *address = routed_address(s, holder);
    const bool on_host = !*address && share->service->spec.options.network_host;
    if (!(on_host ? host_address(d, node, &parsed) : hostport_parse(address, &parsed, NULL)))
        return;
    *to = (struct route_task){.id = task->id,
                              .slot = task->slot,
                              .node_id = node->id,
                              .silent = reachability(d, node) == PEER_SILENT};
    netip_text(&parsed, to->address);
    share->tasks_n++;
}

/* The tasks of a service that can take requests, whatever the route. */
struct candidates {
    struct route_share all;
    const struct spec **earlier; /* in step with all.tasks; NULL: it has the newest revision */
    struct task_specs specs;
};

static void candidates_init(struct candidates *c, const struct route_source *s,
                            const struct service *service)
{
    size_t n;
    const struct task **tasks = tasks_of(s, service->id, &n);
    *c = (struct candidates){
        .all = {.service = service, .tasks = mem_alloc(n, sizeof(*c->all.tasks))},
        .earlier = mem_alloc(n, sizeof(struct spec *))};
    struct route_share *all = &c->all;
    const bool requires_readiness = spec_requires_readiness(&service->spec);
    for (enum traffic_rank rank = TRAFFIC_READY; rank < TRAFFIC_NEVER && all->tasks_n == 0;
         rank++) {
        all->is_unhealthy = rank >= TRAFFIC_STARTING;
        for (size_t i = 0; i < n; i++) {
            if (task_traffic_rank(tasks[i], requires_readiness) != rank)
                continue;
            c->earlier[all->tasks_n] =
                task_specs_earlier(&c->specs, s->daemon->store, service->revision, tasks[i]);
            add_task(s, tasks[i], all);
        }
    }
    for (size_t i = 0; i < all->tasks_n && service->spec.prefer_site; i++)
        all->tasks[i].near = own_site_has(&s->site, all->tasks[i].node_id);
}

static void candidates_release(struct candidates *c)
{
    task_specs_release(&c->specs);
    free(c->earlier);
    free(c->all.tasks);
}

/* The route of @earlier that has the address of @route, or else its port; NULL: neither. */
static const struct route_spec *find_earlier_route(const struct spec *earlier,
                                                   const struct route_spec *route)
{
    const struct route_spec *found = NULL;
    for (size_t i = 0; i < earlier->routes_n; i++) {
        const struct route_spec *own = &earlier->routes[i];
        if (own->port != 0 && route_compare(own, route) == 0)
            return own;
        if (own->port == route->port)
            found = own;
    }
    return found;
}

/* A task whose revision does not know the route gets requests only if no other task does. The route
 * to an auth service is no part of that service's spec. */
static void choose_tasks(const struct candidates *c, struct route_share *share)
{
    bool is_own = false;
    for (size_t i = 0; i < share->service->spec.routes_n; i++)
        is_own |= share->spec == &share->service->spec.routes[i];
    share->tasks = mem_alloc(c->all.tasks_n, sizeof(*share->tasks));
    share->tasks_n = 0;
    for (int takes_any = !is_own; takes_any <= 1 && share->tasks_n == 0; takes_any++)
        for (size_t i = 0; i < c->all.tasks_n; i++) {
            const struct route_spec *own = c->earlier[i] && !takes_any
                                               ? find_earlier_route(c->earlier[i], share->spec)
                                               : share->spec;
            if (!own)
                continue;
            struct route_task *task = &share->tasks[share->tasks_n++];
            *task = c->all.tasks[i];
            task->port = own->port;
            task->protocol = own->protocol;
            task->proxy_protocol = own->proxy_protocol;
        }
}

void route_find_tasks(struct daemon *d, struct route_share *share)
{
    struct route_source source;
    struct candidates c;
    source_init(&source, d, share->service->id);
    candidates_init(&c, &source, share->service);
    source_release(&source);
    choose_tasks(&c, share);
    candidates_release(&c);
}

static void add_shares(struct routes *routes, const struct route_source *source,
                       const struct service *service)
{
    struct candidates c;
    candidates_init(&c, source, service);
    for (size_t i = 0; i < service->spec.routes_n; i++) {
        struct route_share *share = &routes->shares[routes->shares_n++];
        *share = c.all;
        share->spec = &service->spec.routes[i];
        share->weight = route_weight_of(service, share->spec);
        choose_tasks(&c, share);
        /* Who writes both a check and a maintenance page wants that page while the check fails. */
        if (share->is_unhealthy && *str_or_empty(share->spec->rules.page) &&
            service->spec.health.image_check != IMAGE_CHECK_ON)
            share->tasks_n = 0;
    }
    candidates_release(&c);
}

/* Each node serves the web UI itself, so it needs no other node. */
static void add_ui_share(struct routes *routes, const struct daemon *d, const struct service *ui)
{
    struct route_task *task = mem_copy(&(struct route_task){.node_id = d->id}, sizeof(*task));
    snprintf(task->address, sizeof(task->address), "unix@%s/" ROUTES_UI_SOCKET,
             routes->cluster.ingress.syslog ? "jail" : "");
    routes->shares[routes->shares_n++] =
        (struct route_share){.service = ui, .spec = ui->spec.routes, .tasks = task, .tasks_n = 1};
    routes->has_ui = true;
}

static void find_lost(struct routes *routes, const struct route_source *s)
{
    routes->lost = mem_alloc(s->nodes_n, sizeof(*routes->lost));
    for (size_t i = 0; i < s->nodes_n; i++)
        if (reachability(s->daemon, &s->nodes[i]) != PEER_REACHABLE)
            routes->lost[routes->lost_n++] = s->nodes[i].id;
}

/* --- routes ---------------------------------------------------------------------------------- */

static int by_address(const void *left, const void *right)
{
    const struct route_share *a = left, *b = right;
    int order = route_compare(a->spec, b->spec);
    return order ? order : strcmp(a->service->name, b->service->name);
}

static const char *pause_of(const struct route *route)
{
    for (size_t i = 0; i < route->shares_n; i++) {
        const struct service *service = route->shares[i].service;
        for (size_t k = 0; k < service->paused_n; k++)
            if (str_equal(service->paused[k].key, route->spec->host))
                return str_or_empty(service->paused[k].value);
    }
    return NULL;
}

/* Settle what holds for the whole host of @first. Returns how many of the @left routes it has. */
static size_t settle_host(struct route *first, size_t left)
{
    const char *paused = NULL;
    bool closed = false;
    size_t n = 0;
    for (; n < left && str_equal(first[n].spec->host, first->spec->host); n++) {
        paused = paused ? paused : pause_of(&first[n]);
        closed |= route_restricts_access(first[n].spec);
    }
    for (size_t i = 0; i < n; i++) {
        first[i].paused = paused;
        first[i].guarded = closed && n > 1;
    }
    first->whole_host = n == 1 && !*str_or_empty(first->spec->path) && !first->spec->exact;
    return n;
}

static void find_container_ranges(struct routes *routes, const struct route_source *s)
{
    for (size_t i = 0; i < routes->n; i++)
        routes->has_allow |= routes->items[i].spec->rules.allow_n > 0;
    for (size_t i = 0; i < s->networks_n && routes->has_allow; i++)
        if (!s->networks[i].lan.on)
            LIST_ADD(routes->container_ranges) = str_copy(s->networks[i].prefix);
}

void routes_init(struct routes *routes, struct daemon *d)
{
    struct service ui;
    size_t services_n, shares_n = 0;
    *routes = (struct routes){.services = store_borrow(d->store, TABLE_SERVICE, &services_n)};
    if (ui_site_read(d->store, &ui))
        routes->ui = mem_copy(&ui, sizeof(ui));
    for (size_t i = 0; i < services_n; i++)
        shares_n += routes->services[i].removed ? 0 : routes->services[i].spec.routes_n;
    if ((shares_n == 0 && !routes->ui) ||
        store_get(d->store, TABLE_CLUSTER, 1, &routes->cluster) < 0)
        return;
    struct route_source source;
    source_init(&source, d, 0);
    find_lost(routes, &source);
    routes->shares = mem_alloc(shares_n + 1, sizeof(*routes->shares));
    for (size_t i = 0; i < services_n; i++)
        if (!routes->services[i].removed && routes->services[i].spec.routes_n > 0)
            add_shares(routes, &source, &routes->services[i]);
    if (routes->ui)
        add_ui_share(routes, d, routes->ui);
    qsort(routes->shares, routes->shares_n, sizeof(*routes->shares), by_address);
    routes->items = mem_alloc(routes->shares_n, sizeof(*routes->items));
    for (size_t i = 0; i < routes->shares_n; i++) {
        struct route_share *share = &routes->shares[i];
        if (i == 0 || route_compare(share[-1].spec, share->spec) != 0)
            routes->items[routes->n++] = (struct route){.spec = share->spec, .shares = share};
        routes->items[routes->n - 1].shares_n++;
    }
    for (size_t i = 0; i < routes->n; i++) {
        route_weigh(&routes->items[i]);
        open_page(d, &routes->items[i]);
        open_users(d, &routes->items[i]);
    }
    for (size_t i = 0; i < routes->n;)
        i += settle_host(&routes->items[i], routes->n - i);
    find_container_ranges(routes, &source);
    source_release(&source);
    auth_routes_add(routes, d);
}

const struct route *routes_at(const struct routes *routes, size_t i)
{
    if (i < routes->n)
        return &routes->items[i];
    return i - routes->n < routes->auth_n ? &routes->auth[i - routes->n] : NULL;
}

void routes_release(struct routes *routes)
{
    auth_routes_release(routes);
    for (size_t i = 0; i < routes->n; i++) {
        seal_wipe(&routes->items[i].users);
        buf_release(&routes->items[i].page);
    }
    for (size_t i = 0; i < routes->shares_n; i++)
        free(routes->shares[i].tasks);
    for (size_t i = 0; i < routes->container_ranges_n; i++)
        free(routes->container_ranges[i]);
    free(routes->container_ranges);
    free(routes->items);
    free(routes->shares);
    free(routes->lost);
    store_return(routes->services);
    record_free_list(&service_type, routes->ui, routes->ui != NULL);
    record_release(&cluster_type, &routes->cluster);
    *routes = (struct routes){0};
}
