/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/dns/names_index.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "node/common/task_templates.h"
#include "store/network/cluster_network.h"
#include "store/network/service_names.h"
#include "store/network/task_network.h"
#include "store/spec/swarm_template.h"
#include "store/task/task_serving.h"

#include <arpa/inet.h>
#include <ctype.h>

/* --- orders ----------------------------------------------------------------------------------- */

static int compare_ids(int64_t a, int64_t b)
{
    return a < b ? -1 : a > b;
}

static int compare_services(const void *a, const void *b)
{
    const struct named_service *x = a, *y = b;
    int by_name = strcmp(x->name, y->name);
    return by_name ? by_name : strcmp(x->stack, y->stack);
}

static int compare_aliases(const void *a, const void *b)
{
    const struct named_alias *x = a, *y = b;
    int by_alias = strcmp(x->alias, y->alias);
    return by_alias ? by_alias : (x->service > y->service) - (x->service < y->service);
}

static int compare_owners(const void *a, const void *b)
{
    const struct named_owner *x = a, *y = b;
    return netip_compare(&x->address, &y->address);
}

static int compare_nodes(const void *a, const void *b)
{
    return strcmp(((const struct named_node *)a)->name, ((const struct named_node *)b)->name);
}

static int compare_records(const void *a, const void *b)
{
    const struct dns_record *x = a, *y = b;
    int by_name = strcmp(x->name, y->name);
    return by_name ? by_name : compare_ids(x->id, y->id);
}

/* --- life ------------------------------------------------------------------------------------- */

static void forget(struct names *names)
{
    for (size_t i = 0; i < names->services_n; i++) {
        free(names->services[i].stack);
        free(names->services[i].name);
        free(names->services[i].hostname);
        free(names->services[i].container);
        free(names->services[i].addresses);
        free(names->services[i].own_addresses);
        free(names->services[i].statics);
        service_extras_release(&names->services[i].extras);
        record_free_list(&port_spec_type, names->services[i].ports, names->services[i].ports_n);
        record_free_list(&pair_type, names->services[i].links, names->services[i].links_n);
    }
    for (size_t i = 0; i < names->tasks_n; i++) {
        free(names->tasks[i].stack);
        free(names->tasks[i].hostname);
        free(names->tasks[i].addresses);
    }
    for (size_t i = 0; i < names->aliases_n; i++)
        free(names->aliases[i].alias);
    for (size_t i = 0; i < names->nodes_n; i++)
        free(names->nodes[i].name);
    for (size_t i = 0; i < names->networks_n; i++)
        free(names->networks[i].name);
    record_free_list(&dns_record_type, names->records, names->records_n);
    free(names->services);
    free(names->tasks);
    free(names->aliases);
    free(names->extras);
    free(names->owners);
    free(names->nodes);
    free(names->networks);
    tenant_names_release(&names->tenants);
    own_site_release(&names->site);
    task_specs_release(&names->specs);
    *names = (struct names){
        .store = names->store, .reaches = names->reaches, .arg = names->arg, .self = names->self};
}

struct names *names_new(struct store *store, names_reaches_cb reaches, void *arg)
{
    struct names *names = mem_alloc(1, sizeof(*names));
    *names = (struct names){.store = store, .reaches = reaches, .arg = arg};
    return names;
}

void names_set_self(struct names *names, int64_t id)
{
    names->fresh &= names->self == id;
    names->self = id;
}

void names_free(struct names *names)
{
    if (!names)
        return;
    forget(names);
    free(names);
}

void names_on_change(struct names *names, uint64_t tables)
{
    const uint64_t relevant = TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_TASK) |
                              TABLE_BIT(TABLE_NODE) | TABLE_BIT(TABLE_NETWORK) |
                              TABLE_BIT(TABLE_DNS_RECORD) | TABLE_BIT(TABLE_STACK) |
                              TABLE_BIT(TABLE_TOKEN) | TABLE_BIT(TABLE_KEPT_NAME);
    if (tables & relevant)
        names->fresh = false;
}

/* --- from rows -------------------------------------------------------------------------------- */

static char *lower(const char *text)
{
    char *copy = str_copy(str_or_empty(text));
    for (char *c = copy; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return copy;
}

static struct named_address *take_addresses(const struct task_address *from, size_t n,
                                            size_t *ret_n)
{
    struct named_address *to = mem_alloc(n, sizeof(*to));
    *ret_n = 0;
    for (size_t i = 0; i < n; i++) {
        to[*ret_n].network_id = from[i].network_id;
        to[*ret_n].address6 = in6addr_any;
        netip_parse(str_or_empty(from[i].address6), &to[*ret_n].address6);
        if (inet_pton(AF_INET, str_or_empty(from[i].address), &to[*ret_n].address) == 1)
            (*ret_n)++;
    }
    return to;
}

static void take_statics(const struct service *row, struct named_service *s)
{
    for (size_t i = 0; i < row->reserved_n; i++) {
        struct named_address a = {.network_id = row->reserved[i].network_id};
        inet_pton(AF_INET, str_or_empty(row->reserved[i].address), &a.address);
        netip_parse(str_or_empty(row->reserved[i].address6), &a.address6);
        LIST_ADD(s->statics) = a;
    }
}

/* A range of @row; one that is none is left out. */
static void add_range(struct names *names, const char *prefix, const struct network *row)
{
    struct named_network network = {.id = row->id, .internal = row->internal};
    if (!netprefix_parse(str_or_empty(prefix), &network.range))
        return;
    network.name = lower(row->name);
    names->networks[names->networks_n++] = network;
}

static void read_networks(struct names *names)
{
    struct network *rows;
    size_t n;
    store_list(names->store, TABLE_NETWORK, BY_NONE, 0, &rows, &n);
    names->networks = mem_alloc(2 * n + 1, sizeof(*names->networks));
    for (size_t i = 0; i < n; i++) {
        add_range(names, rows[i].prefix, &rows[i]);
        add_range(names, rows[i].prefix6, &rows[i]);
        if (str_equal(rows[i].name, CLUSTER_NETWORK))
            names->cluster_network = rows[i].id;
    }
    record_free_list(&network_type, rows, n);
}

static int64_t network_id(struct names *names, const char *stack,
                          const struct attachment *attachment)
{
    cleanup_free char *name = attachment_network(stack, attachment);
    struct network network;
    if (store_find(names->store, TABLE_NETWORK, name, &network) < 0)
        return 0;
    int64_t id = network.id;
    record_release(&network_type, &network);
    return id;
}

/* What aliases are of is known once the services are in order: until then by id. */
struct alias_of {
    char *alias;
    int64_t network_id;
    int64_t service_id;
};

static void take_aliases(struct names *names, const struct service *row, struct alias_of **list,
                         size_t *n)
{
    for (size_t i = 0; i < row->spec.networks_n; i++) {
        const struct attachment *a = &row->spec.networks[i];
        bool solo = spec_is_standalone(&row->spec);
        int64_t id = a->aliases_n > 0 || solo ? network_id(names, row->stack, a) : 0;
        if (solo && id) {
            *list = mem_resize(*list, *n + 2, sizeof(**list));
            (*list)[(*n)++] = (struct alias_of){lower(row->spec.solo.name), id, row->id};
            (*list)[(*n)++] =
                (struct alias_of){str_printf("%.12s", row->spec.solo.id), id, row->id};
        }
        for (size_t k = 0; k < a->aliases_n && id; k++) {
            ARRAY_ADD(*list, *n) = (struct alias_of){lower(a->aliases[k]), id, row->id};
        }
    }
}

static size_t find_service(const struct names *names, int64_t id)
{
    for (size_t i = 0; i < names->services_n; i++)
        if (names->services[i].id == id)
            return i;
    return SIZE_MAX;
}

static void settle_aliases(struct names *names, struct alias_of *list, size_t n)
{
    names->aliases = mem_alloc(n, sizeof(*names->aliases));
    for (size_t i = 0; i < n; i++)
        names->aliases[names->aliases_n++] = (struct named_alias){
            list[i].alias, list[i].network_id, find_service(names, list[i].service_id)};
    free(list);
    if (n)
        qsort(names->aliases, n, sizeof(*names->aliases), compare_aliases);
}

/* Call this while @row still has its names. They keep their place in memory when they move. */
static void take_own_addresses(const struct service *row, struct named_service *s)
{
    for (size_t i = 0; i < row->name_addresses_n; i++) {
        const struct name_address *own = &row->name_addresses[i];
        const struct service_name *name = service_name_with_ports(&row->spec, own->name);
        size_t n;
        cleanup_free struct named_address *address = take_addresses(&own->address, 1, &n);
        if (name && n == 1)
            LIST_ADD(s->own_addresses) = (struct named_own_address){name, *address};
    }
}

/* A service that is being removed stays in the index while its tasks run, because they still look
 * up names by its domains and links. *@ret_is_leaving is set once they are all stopping. */
static bool has_last_tasks(const struct names *names, const struct service *row,
                           bool *ret_is_leaving)
{
    struct task *tasks;
    size_t n;
    bool any = false;
    *ret_is_leaving = true;
    store_list(names->store, TABLE_TASK, BY_SERVICE_ID, row->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct named_node *node = names_node(names, tasks[i].node_id);
        if (task_is_terminal(tasks[i].state) || !node || node->reachability == PEER_LOST)
            continue;
        any = true;
        *ret_is_leaving &= tasks[i].desired != DESIRED_RUN;
    }
    record_free_list(&task_type, tasks, n);
    return any;
}

static void read_services(struct names *names)
{
    struct service *rows;
    struct alias_of *aliases = NULL;
    size_t n, aliases_n = 0;
    store_list(names->store, TABLE_SERVICE, BY_NONE, 0, &rows, &n);
    names->services = mem_alloc(n, sizeof(*names->services));
    for (size_t i = 0; i < n; i++) {
        struct named_service *s = &names->services[names->services_n];
        bool is_leaving = false;
        if (rows[i].removed &&
            (spec_is_standalone(&rows[i].spec) || !has_last_tasks(names, &rows[i], &is_leaving)))
            continue;
        *s = (struct named_service){.id = rows[i].id,
                                    .revision = rows[i].revision,
                                    .is_leaving = is_leaving,
                                    .stack = str_copy(rows[i].stack),
                                    .name = str_copy(rows[i].name),
                                    .ports = rows[i].spec.ports,
                                    .ports_n = rows[i].spec.ports_n};
        s->of_tenant = tenant_names_add(names, &rows[i]);
        rows[i].spec.ports = NULL;
        rows[i].spec.ports_n = 0;
        s->links = steal(&rows[i].spec.links);
        s->links_n = rows[i].spec.links_n;
        rows[i].spec.links_n = 0;
        s->requires_readiness = spec_requires_readiness(&rows[i].spec);
        s->prefer_site = rows[i].spec.prefer_site;
        s->has_routes = rows[i].spec.routes_n > 0;
        const bool translates = service_ports_translate(&rows[i].spec);
        s->one_host = task_network_is_one_host(&rows[i].spec);
        take_statics(&rows[i], s);
        take_own_addresses(&rows[i], s);
        service_extras_init(&s->extras, names->store, &rows[i]);
        s->hostname = steal(&rows[i].spec.hostname);
        s->container = spec_is_standalone(&rows[i].spec) ? lower(rows[i].spec.solo.name) : NULL;
        s->one_replica = rows[i].spec.replicas <= 1 && rows[i].spec.mode != MODE_GLOBAL &&
                         rows[i].spec.mode != MODE_GLOBAL_JOB && !translates;
        s->addresses = take_addresses(rows[i].addresses, is_leaving ? 0 : rows[i].addresses_n,
                                      &s->addresses_n);
        if (!is_leaving)
            take_aliases(names, &rows[i], &aliases, &aliases_n);
        names->services_n++;
    }
    record_free_list(&service_type, rows, n);
    if (names->services_n)
        qsort(names->services, names->services_n, sizeof(*names->services), compare_services);
    settle_aliases(names, aliases, aliases_n);
    extra_names_index(names);
}

static int compare_task_rows(const void *a, const void *b)
{
    const struct task *x = a, *y = b;
    return compare_ids(x->service_id, y->service_id) ?: compare_ids(x->id, y->id);
}

/* A task that is stopping keeps its names, because that is when it hands over to its peers. A
 * replica's name stands for one task, so a successor takes it. @end is the end of its service's
 * rows. */
static bool is_placed(const struct names *names, const struct named_service *s,
                      const struct task *task, const struct task *end)
{
    const struct named_node *node = names_node(names, task->node_id);
    if (task_is_terminal(task->state) || !node || node->reachability == PEER_LOST)
        return false;
    if (task->desired != DESIRED_END)
        return task->desired == DESIRED_RUN;
    for (const struct task *next = task + 1; s->extras.replica_prefix && next < end; next++)
        if (next->slot == task->slot && next->desired == DESIRED_RUN)
            return false;
    return task->run > 0;
}

/* Decide which tasks of @s its names lead to. @rows are in the order of names->tasks. */
static void rank_tasks(struct names *names, const struct named_service *s, const struct task *rows)
{
    const size_t end = s->first_task + s->tasks_n;
    enum traffic_rank best = TRAFFIC_UNHEALTHY;
    for (size_t i = s->first_task; i < end; i++) {
        struct named_task *t = &names->tasks[i];
        t->placed = is_placed(names, s, &rows[i], rows + end);
        if (t->placed)
            t->earlier = task_specs_earlier(&names->specs, names->store, s->revision, &rows[i]);
        t->runs = t->placed && task_serving_takes_requests(&rows[i]);
        t->rank = t->runs ? task_traffic_rank(&rows[i], s->requires_readiness) : TRAFFIC_NEVER;
        best = t->rank < best ? t->rank : best;
    }
    for (size_t i = s->first_task; i < end; i++)
        names->tasks[i].serves = names->tasks[i].rank == best;
}

/* By service id, both lists once. */
struct by_id {
    int64_t id;
    size_t service;
};

static int compare_by_id(const void *a, const void *b)
{
    return compare_ids(((const struct by_id *)a)->id, ((const struct by_id *)b)->id);
}

static void join_tasks(struct names *names)
{
    struct by_id *ids = mem_alloc(names->services_n, sizeof(*ids));
    size_t next = 0;
    for (size_t i = 0; i < names->services_n; i++)
        ids[i] = (struct by_id){names->services[i].id, i};
    if (names->services_n)
        qsort(ids, names->services_n, sizeof(*ids), compare_by_id);
    for (size_t i = 0; i < names->services_n; i++) {
        struct named_service *s = &names->services[ids[i].service];
        while (next < names->tasks_n && names->tasks[next].service_id < s->id)
            next++;
        s->first_task = next;
        for (; next < names->tasks_n && names->tasks[next].service_id == s->id; next++)
            names->tasks[next].service = ids[i].service;
        s->tasks_n = next - s->first_task;
    }
    free(ids);
}

static void read_tasks(struct names *names)
{
    struct task *rows;
    size_t n;
    store_list(names->store, TABLE_TASK, BY_NONE, 0, &rows, &n);
    if (n)
        qsort(rows, n, sizeof(*rows), compare_task_rows);
    names->tasks = mem_alloc(n, sizeof(*names->tasks));
    for (size_t i = 0; i < n; i++) {
        struct named_task *t = &names->tasks[i];
        *t = (struct named_task){.id = rows[i].id,
                                 .service_id = rows[i].service_id,
                                 .slot = rows[i].slot,
                                 .node_id = rows[i].node_id,
                                 .service = SIZE_MAX,
                                 .stack = steal(&rows[i].stack),
                                 .healthy = task_is_healthy(&rows[i]),
                                 .rank = TRAFFIC_NEVER};
        t->addresses = take_addresses(rows[i].addresses, rows[i].addresses_n, &t->addresses_n);
    }
    names->tasks_n = n;
    join_tasks(names);
    for (size_t i = 0; i < names->services_n; i++)
        rank_tasks(names, &names->services[i], rows);
    record_free_list(&task_type, rows, n);
}

static void expand_hostnames(struct names *names)
{
    for (size_t i = 0; i < names->tasks_n; i++) {
        struct named_task *t = &names->tasks[i];
        if (t->service == SIZE_MAX || !swarm_template_is(names->services[t->service].hostname))
            continue;
        cleanup_of(task) struct task task = {0};
        cleanup_of(spec) struct spec spec = {0};
        if (store_get(names->store, TABLE_TASK, t->id, &task) < 0 ||
            store_task_spec(names->store, &task, &spec) < 0)
            continue;
        task_templates_expand(names->store, &task, &spec);
        t->hostname = steal(&spec.hostname);
    }
}

/* @a is of that task or service. */
static void add_owner(struct names *names, const struct named_address *a, size_t task,
                      size_t service)
{
    names->owners[names->owners_n++] =
        (struct named_owner){netip_from4(a->address), a->network_id, task, service};
    if (!netip_is_none(&a->address6))
        names->owners[names->owners_n++] =
            (struct named_owner){a->address6, a->network_id, task, service};
}

static void read_owners(struct names *names)
{
    size_t n = 0;
    for (size_t i = 0; i < names->tasks_n; i++)
        n += names->tasks[i].addresses_n;
    for (size_t i = 0; i < names->services_n; i++)
        n += names->services[i].addresses_n + names->services[i].own_addresses_n;
    names->owners = mem_alloc(2 * n, sizeof(*names->owners));
    for (size_t i = 0; i < names->tasks_n; i++)
        for (size_t k = 0; k < names->tasks[i].addresses_n; k++)
            add_owner(names, &names->tasks[i].addresses[k], i, SIZE_MAX);
    for (size_t i = 0; i < names->services_n; i++) {
        for (size_t k = 0; k < names->services[i].addresses_n; k++)
            add_owner(names, &names->services[i].addresses[k], SIZE_MAX, i);
        for (size_t k = 0; k < names->services[i].own_addresses_n; k++)
            add_owner(names, &names->services[i].own_addresses[k].address, SIZE_MAX, i);
    }
    if (n)
        qsort(names->owners, names->owners_n, sizeof(*names->owners), compare_owners);
}

static void read_nodes(struct names *names)
{
    struct node *rows;
    size_t n;
    store_list(names->store, TABLE_NODE, BY_NONE, 0, &rows, &n);
    names->nodes = mem_alloc(n, sizeof(*names->nodes));
    for (size_t i = 0; i < n; i++) {
        struct named_node *to = &names->nodes[names->nodes_n];
        struct in6_addr first;
        if (!hostport_parse(rows[i].address, &first, NULL))
            continue;
        if (netip_is4(&first))
            to->address = netip_to4(&first);
        else
            to->address6 = first;
        hostport_parse(rows[i].address6, &to->address6, NULL);
        to->id = rows[i].id;
        to->name = lower(rows[i].name);
        to->reachability = names->reaches(names->arg, &rows[i]);
        names->nodes_n++;
    }
    record_free_list(&node_type, rows, n);
    if (names->nodes_n)
        qsort(names->nodes, names->nodes_n, sizeof(*names->nodes), compare_nodes);
}

void names_refresh(struct names *names)
{
    if (names->fresh)
        return;
    forget(names);
    read_networks(names);
    read_nodes(names);
    tenant_names_read(names);
    read_services(names);
    own_site_init(&names->site, names->store, names->self);
    read_tasks(names);
    expand_hostnames(names);
    tenant_names_finish(names);
    read_owners(names);
    store_list(names->store, TABLE_DNS_RECORD, BY_NONE, 0, &names->records, &names->records_n);
    if (names->records_n)
        qsort(names->records, names->records_n, sizeof(*names->records), compare_records);
    names->fresh = true;
}

const struct named_node *names_node(const struct names *names, int64_t id)
{
    for (size_t i = 0; i < names->nodes_n; i++)
        if (names->nodes[i].id == id)
            return &names->nodes[i];
    return NULL;
}

const char *names_network(const struct names *names, int64_t id)
{
    for (size_t i = 0; i < names->networks_n; i++)
        if (names->networks[i].id == id)
            return names->networks[i].name;
    return "";
}

const struct named_owner *names_owner(const struct names *names, const struct in6_addr *address)
{
    const struct named_owner key = {.address = *address};
    return names->owners_n
               ? bsearch(&key, names->owners, names->owners_n, sizeof(key), compare_owners)
               : NULL;
}
