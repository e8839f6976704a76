/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/dns/names.h"

#include "base/base.h"
#include "node/network/dns/names_index.h"
#include "store/network/service_names.h"

#include <arpa/inet.h>
#include <ctype.h>

enum {
    LABELS_MAX = 8,
    SERVICES_MAX = 64, /* that one name may mean */
};

/* --- who asks --------------------------------------------------------------------------------- */

/* NULL: no task, in all networks. */
static const struct named_task *find_asker(const struct names *names, struct in_addr from)
{
    const struct in6_addr address = netip_from4(from);
    const struct named_owner *owner = names_owner(names, &address);
    return owner && owner->task != SIZE_MAX ? &names->tasks[owner->task] : NULL;
}

static bool is_in(const struct named_task *asker, int64_t network_id)
{
    for (size_t i = 0; asker && i < asker->addresses_n; i++)
        if (asker->addresses[i].network_id == network_id)
            return true;
    return !asker;
}

const struct named_address *names_shared_address(const struct named_task *asker,
                                                 const struct named_address *list, size_t n)
{
    if (!asker)
        return n > 0 ? &list[0] : NULL;
    for (size_t i = 0; i < asker->addresses_n; i++)
        for (size_t k = 0; k < n; k++)
            if (list[k].network_id == asker->addresses[i].network_id)
                return &list[k];
    return NULL;
}

/* --- what is asked for ------------------------------------------------------------------------ */

/* A name taken apart. */
struct question {
    char whole[NAME_BYTES]; /* in lower case, without the last dot */
    char text[NAME_BYTES];
    char *labels[LABELS_MAX];
    size_t n;
    const char *service;
    int64_t slot;               /* 0: any */
    const char *stack;          /* NULL: the asker's */
    bool tasks;                 /* its tasks, whatever its address */
    bool replica;               /* @slot is from a replica's hostname */
    int64_t port;               /* of "_PORT._PROTO."; 0: any */
    struct named_task narrowed; /* after ".NETWORK": the asker, as if it were only in that one */
};

static bool is_number(const char *s)
{
    return *s && strspn(s, "0123456789") == strlen(s) && strlen(s) < 10;
}

static bool split(const char *name, struct question *q)
{
    *q = (struct question){0};
    size_t len = strlen(name);
    if (len > 0 && name[len - 1] == '.')
        len--;
    if (len == 0 || len >= sizeof(q->whole))
        return false;
    for (size_t i = 0; i < len; i++)
        q->whole[i] = (char)tolower((unsigned char)name[i]);
    memcpy(q->text, q->whole, sizeof(q->text));
    char *save = NULL;
    for (char *l = strtok_r(q->text, ".", &save); l; l = strtok_r(NULL, ".", &save)) {
        if (q->n == LABELS_MAX)
            return true; /* too many to be a service's; it may be an alias */
        q->labels[q->n++] = l;
    }
    return q->n > 0;
}

/* service[.slot][.stack] of the labels from @first on. */
static bool parse_service(struct question *q, size_t first)
{
    size_t next = first;
    if (next >= q->n)
        return false;
    q->service = q->labels[next++];
    q->slot = 0;
    q->stack = NULL;
    if (next < q->n && is_number(q->labels[next]))
        q->slot = atoll(q->labels[next++]);
    if (next < q->n)
        q->stack = q->labels[next++];
    return next == q->n;
}

/* "_8080._tcp." before a name. */
static size_t parse_port(struct question *q)
{
    if (q->n < 3 || q->labels[0][0] != '_' || !is_number(q->labels[0] + 1) ||
        (strcmp(q->labels[1], "_tcp") != 0 && strcmp(q->labels[1], "_udp") != 0))
        return 0;
    q->port = atoll(q->labels[0] + 1);
    return q->port <= 65535 ? 2 : 0;
}

/* --- services that are meant ------------------------------------------------------------------ */

struct meant {
    const struct named_service *services[SERVICES_MAX];
    size_t n;
    const char *alias; /* that they were found by; else NULL */
};

static void add_meant(struct meant *meant, const struct named_service *service)
{
    for (size_t i = 0; i < meant->n; i++)
        if (meant->services[i] == service)
            return;
    if (meant->n < SERVICES_MAX)
        meant->services[meant->n++] = service;
}

/* The first service called @name; those of other stacks follow it. */
static size_t first_named(const struct names *names, const char *name)
{
    size_t low = 0, high = names->services_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(names->services[middle].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool names_share_network(const struct names *names, const struct named_task *asker,
                         const struct named_service *s)
{
    if (names_shared_address(asker, s->addresses, s->addresses_n))
        return true;
    for (size_t i = 0; i < s->tasks_n; i++) {
        const struct named_task *t = &names->tasks[s->first_task + i];
        if (names_shared_address(asker, t->addresses, t->addresses_n))
            return true;
    }
    return false;
}

/* May a name without a stack mean @s? The cluster network is full of unrelated stacks, so it counts
 * only for an asker that is in no other. */
static bool is_neighbor(const struct names *names, const struct named_task *asker,
                        const struct named_service *s)
{
    if (!asker || asker->addresses_n < 2 || str_equal(asker->stack, s->stack))
        return names_share_network(names, asker, s);
    for (size_t i = 0; i < asker->addresses_n; i++) {
        const struct named_task in_one = {.addresses = &asker->addresses[i], .addresses_n = 1};
        if (asker->addresses[i].network_id != names->cluster_network &&
            names_share_network(names, &in_one, s))
            return true;
    }
    return false;
}

/* By name: of @stack, or with NULL of all stacks that share a network with the asker. */
static void find_named(const struct names *names, const struct named_task *asker, const char *name,
                       const char *stack, struct meant *meant)
{
    for (size_t i = first_named(names, name);
         i < names->services_n && strcmp(names->services[i].name, name) == 0; i++)
        if (!names->services[i].is_leaving &&
            (stack ? strcmp(names->services[i].stack, stack) == 0
                   : is_neighbor(names, asker, &names->services[i])) &&
            tenant_names_admit(names, asker, &names->services[i], stack ? NULL : name))
            add_meant(meant, &names->services[i]);
}

/* Containers in a node's network ask as the node, so deployers must not choose what a full name
 * means to it. */
static bool may_answer(const struct names *names, const struct named_task *asker,
                       const struct named_alias *a)
{
    return asker || !strchr(a->alias, '.') || !names->services[a->service].extras.by_deployer;
}

/* By alias, in the asker's networks; of @stack unless that is NULL. */
static void find_aliases(const struct names *names, const struct named_task *asker,
                         const char *alias, const char *stack, struct meant *meant)
{
    size_t low = 0, high = names->aliases_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(names->aliases[middle].alias, alias) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < names->aliases_n && strcmp(names->aliases[low].alias, alias) == 0; low++) {
        const struct named_alias *a = &names->aliases[low];
        if (a->service != SIZE_MAX && is_in(asker, a->network_id) && may_answer(names, asker, a) &&
            (!stack || strcmp(names->services[a->service].stack, stack) == 0) &&
            tenant_names_admit(names, asker, &names->services[a->service], stack ? NULL : alias)) {
            add_meant(meant, &names->services[a->service]);
            meant->alias = a->alias;
        }
    }
}

static int rank_of(const struct named_task *asker, const struct named_service *s)
{
    return asker && str_equal(asker->stack, s->stack) ? 0 : s->extras.by_deployer ? 2 : 1;
}

/* Where stacks share a name, the asker's own has it, and else those that no deployer controls. */
static void keep_closest(const struct named_task *asker, struct meant *meant)
{
    size_t kept = 0;
    for (size_t i = 0; i < meant->n; i++) {
        const struct named_service *s = meant->services[i];
        if (kept > 0 && rank_of(asker, s) < rank_of(asker, meant->services[0]))
            kept = 0;
        if (kept == 0 || rank_of(asker, s) == rank_of(asker, meant->services[0]))
            meant->services[kept++] = s;
    }
    meant->n = kept;
}

/* a_b_c may be the service b_c of the stack a, or c of a_b. Of tenants, the older service has it.
 */
static void keep_oldest(struct meant *meant)
{
    const struct named_service *oldest = NULL;
    size_t kept = 0;
    for (size_t i = 0; i < meant->n; i++)
        oldest = !oldest || meant->services[i]->id < oldest->id ? meant->services[i] : oldest;
    for (size_t i = 0; oldest && i < meant->n; i++)
        if (str_equal(meant->services[i]->stack, oldest->stack))
            meant->services[kept++] = meant->services[i];
    meant->n = kept;
}

/* Services that the labels from @first on mean. */
static void find_meant(const struct names *names, const struct named_task *asker,
                       struct question *q, size_t first, struct meant *meant)
{
    meant->n = 0;
    meant->alias = NULL;
    if (!parse_service(q, first))
        return;
    const char *own = asker ? asker->stack : NULL;
    if (q->stack || own)
        find_named(names, asker, q->service, q->stack ? q->stack : own, meant);
    if (meant->n == 0 && !q->slot)
        find_aliases(names, asker, q->service, q->stack, meant);
    keep_closest(asker, meant);
    if (!q->stack && asker && (meant->n == 0 || rank_of(asker, meant->services[0]) > 1))
        find_named(names, asker, q->service, NULL, meant);
    /* STACK_SERVICE, as Swarm calls it. */
    const bool wants_all = meant->n == 0 && names->round != ROUND_TRUSTED;
    for (const char *at = q->service;
         (meant->n == 0 || wants_all) && !q->stack && (at = strchr(at, '_')); at++) {
        cleanup_free char *stack = str_printf("%.*s", (int)(at - q->service), q->service);
        find_named(names, asker, at + 1, stack, meant);
    }
}

/* --- answers ---------------------------------------------------------------------------------- */

static void task_name(const struct names *names, const struct named_task *t, char out[NAME_BYTES])
{
    const char *service = t->service == SIZE_MAX ? "?" : names->services[t->service].name;
    snprintf(out, NAME_BYTES, "%s.%lld.%s", service, (long long)t->slot, t->stack);
}

static void add_task(const struct names *names, const struct named_task *t,
                     const struct named_address *a, int64_t port, struct name_answer *ret)
{
    if (ret->n == NAMES_MAX)
        return;
    struct name_item *item = &ret->items[ret->n++];
    const struct named_node *node = names_node(names, t->node_id);
    *item =
        (struct name_item){.address = a->address, .address6 = a->address6, .port = (uint16_t)port};
    task_name(names, t, item->target);
    str_fill(item->node, sizeof(item->node), node ? node->name : "");
}

/* Ports that a task is asked at: the one in the name, else all that its service publishes. */
static void add_ports(const struct names *names, const struct named_service *s,
                      const struct named_task *t, const struct question *q,
                      const struct named_address *a, struct name_answer *ret)
{
    const struct port_spec *ports = t->earlier ? t->earlier->ports : s->ports;
    for (size_t i = 0; i < (t->earlier ? t->earlier->ports_n : s->ports_n) && !q->port; i++)
        add_task(names, t, a, ports[i].target, ret);
    if (q->port)
        add_task(names, t, a, q->port, ret);
}

static bool is_silent(const struct names *names, const struct named_task *t)
{
    return names_node(names, t->node_id)->reachability == PEER_SILENT;
}

/* Add the serving tasks at our own site. */
static void add_near_tasks(const struct names *names, const struct named_task *asker,
                           const struct named_service *s, struct name_answer *ret)
{
    for (size_t i = 0; i < s->tasks_n; i++) {
        const struct named_task *t = &names->tasks[s->first_task + i];
        const struct named_address *a = names_shared_address(asker, t->addresses, t->addresses_n);
        if (t->serves && a && !is_silent(names, t) && own_site_has(&names->site, t->node_id))
            add_task(names, t, a, 0, ret);
    }
}

/* Tasks of silent nodes are an answer only if there is no other. */
static void add_tasks(const struct names *names, const struct named_task *asker,
                      const struct named_service *s, const struct question *q, bool ports,
                      struct name_answer *ret)
{
    const size_t before = ret->n;
    for (int silent = 0; silent <= 1 && ret->n == before; silent++)
        for (size_t i = 0; i < s->tasks_n; i++) {
            const struct named_task *t = &names->tasks[s->first_task + i];
            const struct named_address *a =
                names_shared_address(asker, t->addresses, t->addresses_n);
            /* Peers look each other up before they listen. */
            const bool is_peer = (q->tasks || q->slot || ports) && t->runs && t->healthy;
            if (!(t->serves || is_peer) || !a || (q->slot && t->slot != q->slot) ||
                is_silent(names, t) != silent)
                continue;
            if (ports)
                add_ports(names, s, t, q, a, ret);
            else
                add_task(names, t, a, 0, ret);
        }
}

/* For a slot, or a network, that has none of the serving tasks. */
static void add_unhealthy(const struct names *names, const struct named_task *asker,
                          const struct named_service *s, int64_t slot, struct name_answer *ret)
{
    const size_t before = ret->n;
    for (int silent = 0; silent <= 1 && ret->n == before; silent++)
        for (size_t i = 0; i < s->tasks_n; i++) {
            const struct named_task *t = &names->tasks[s->first_task + i];
            const struct named_address *a =
                names_shared_address(asker, t->addresses, t->addresses_n);
            if (t->rank != TRAFFIC_NEVER && a && (!slot || t->slot == slot) &&
                is_silent(names, t) == silent)
                add_task(names, t, a, 0, ret);
        }
}

/* Replicas have to find each other to become healthy. */
static void add_replica(const struct names *names, const struct named_task *asker,
                        const struct named_service *s, int64_t slot, struct name_answer *ret)
{
    for (size_t i = 0; i < s->tasks_n; i++) {
        const struct named_task *t = &names->tasks[s->first_task + i];
        const struct named_address *a = names_shared_address(asker, t->addresses, t->addresses_n);
        if (t->placed && t->slot == slot && a)
            add_task(names, t, a, 0, ret);
    }
}

static bool has_alias(const struct names *names, size_t service, const char *alias,
                      int64_t network_id)
{
    for (size_t i = 0; i < names->aliases_n; i++)
        if (names->aliases[i].service == service && names->aliases[i].network_id == network_id &&
            strcmp(names->aliases[i].alias, alias) == 0)
            return true;
    return false;
}

/* The address at which others reach the asker by @alias, or with NULL by its service's name. A
 * macvlan network, where the service has no address, comes last. */
static const struct named_address *own_address(const struct names *names,
                                               const struct named_task *asker, const char *alias)
{
    const struct named_service *s = &names->services[asker->service];
    const struct named_address *first = NULL;
    for (size_t i = 0; i < asker->addresses_n; i++) {
        const struct named_address *a = &asker->addresses[i];
        if (alias && !has_alias(names, asker->service, alias, a->network_id))
            continue;
        for (size_t k = 0; k < s->addresses_n; k++)
            if (s->addresses[k].network_id == a->network_id)
                return a;
        first = first ? first : a;
    }
    return first;
}

/* Peers see a single task's connections come from its static address. */
static void prefer_static(const struct named_service *s, int64_t network_id, struct name_item *item)
{
    for (size_t i = 0; i < s->statics_n && s->one_host; i++) {
        const struct named_address *a = &s->statics[i];
        if (a->network_id == network_id && a->address.s_addr)
            item->address = a->address;
        if (a->network_id == network_id && !netip_is_none(&a->address6))
            item->address6 = a->address6;
    }
}

static bool has_slot(const struct names *names, const struct named_service *s, int64_t slot)
{
    for (size_t i = 0; i < s->tasks_n; i++)
        if (names->tasks[s->first_task + i].slot == slot)
            return true;
    return false;
}

static void add_service(const struct names *names, const struct named_task *asker,
                        const struct named_service *s, const struct question *q, const char *alias,
                        struct name_answer *ret)
{
    const struct named_address *a = names_shared_address(asker, s->addresses, s->addresses_n);
    const bool is_own = asker && asker->service == (size_t)(s - names->services) && !q->tasks &&
                        (!q->slot || q->slot == asker->slot);
    const struct named_address *own = is_own ? own_address(names, asker, alias) : NULL;
    if (own && (q->slot || s->one_replica)) {
        add_task(names, asker, own, 0, ret);
    } else if (q->replica) {
        add_replica(names, asker, s, q->slot, ret);
    } else if (q->slot || q->tasks || !a) {
        const size_t before = ret->n;
        /* Not for tasks.NAME, by which the replicas of a service find each other. */
        if (s->prefer_site && !q->slot && !q->tasks)
            add_near_tasks(names, asker, s, ret);
        if (ret->n == before)
            add_tasks(names, asker, s, q, false, ret);
        if (ret->n == before)
            add_unhealthy(names, asker, s, q->slot, ret);
        if (ret->n == before && own) /* it runs before the state says so */
            add_task(names, asker, own, 0, ret);
    } else if (ret->n < NAMES_MAX) {
        struct name_item *item = &ret->items[ret->n++];
        *item = (struct name_item){.address = a->address, .address6 = a->address6};
        prefer_static(s, a->network_id, item);
        snprintf(item->target, sizeof(item->target), "%s.%s", s->name, s->stack);
    }
}

static int compare_node_name(const void *key, const void *node)
{
    return strcmp(key, ((const struct named_node *)node)->name);
}

/* A member by its name, alone or before ".node". Names of members may have dots. */
static const struct named_node *named_node(const struct names *names, const char *whole)
{
    char name[NAME_BYTES];
    size_t len = strlen(whole);
    bool suffix = len > strlen(".node") && strcmp(whole + len - strlen(".node"), ".node") == 0;
    str_fill(name, sizeof(name), whole);
    if (suffix)
        name[len - strlen(".node")] = '\0';
    return names->nodes_n ? bsearch(name, names->nodes, names->nodes_n, sizeof(*names->nodes),
                                    compare_node_name)
                          : NULL;
}

static bool has_address(const struct named_node *node, const struct in6_addr *address)
{
    if (netip_is4(address))
        return node->address.s_addr && node->address.s_addr == netip_to4(address).s_addr;
    return !netip_is_none(address) && netip_equal(&node->address6, address);
}

static bool find_node(const struct names *names, const char *whole, struct name_answer *ret)
{
    const struct named_node *node = named_node(names, whole);
    if (!node)
        return false;
    ret->items[0] = (struct name_item){.address = node->address, .address6 = node->address6};
    str_fill(ret->items[0].target, sizeof(ret->items[0].target), node->name);
    ret->n = 1;
    return true;
}

/* The name that @name stands for by the links of the asker's service, or NULL. */
static const char *find_link(const struct names *names, const struct named_task *asker,
                             const char *name)
{
    if (!asker || asker->service == SIZE_MAX)
        return NULL;
    const struct named_service *s = &names->services[asker->service];
    for (size_t i = 0; i < s->links_n; i++)
        if (strcasecmp(str_or_empty(s->links[i].key), name) == 0)
            return s->links[i].value;
    return NULL;
}

/* The N of "SERVICE-N", the default host name, if the asker's stack has such a task; else 0. */
static int64_t hostname_slot(const struct names *names, const struct named_task *asker,
                             const struct named_service *s, const char *name)
{
    size_t len = strlen(s->name);
    if (*str_or_empty(s->hostname) || s->extras.replica_prefix ||
        !str_equal(s->stack, asker->stack) || !str_starts(name, s->name) || name[len] != '-' ||
        !is_number(name + len + 1))
        return 0;
    int64_t slot = atoll(name + len + 1);
    return has_slot(names, s, slot) ? slot : 0;
}

/* The slot of the task of @s that got the host name @name from a template, or 0. */
static int64_t expanded_hostname_slot(const struct names *names, const struct named_service *s,
                                      const char *name)
{
    for (size_t i = 0; i < s->tasks_n && *str_or_empty(s->hostname); i++) {
        const struct named_task *t = &names->tasks[s->first_task + i];
        if (t->placed && t->hostname && strcasecmp(t->hostname, name) == 0)
            return t->slot;
    }
    return 0;
}

/* Docker also answers for a container's name and its hostname. These hide no member. */
static void find_container(const struct names *names, const struct named_task *asker,
                           struct question *q, struct meant *meant)
{
    if (!asker || q->n != 1 ||
        (names->nodes_n &&
         bsearch(q->whole, names->nodes, names->nodes_n, sizeof(*names->nodes), compare_node_name)))
        return;
    for (size_t i = 0; i < names->services_n; i++) {
        const struct named_service *s = &names->services[i];
        const int64_t expanded = expanded_hostname_slot(names, s, q->whole);
        int64_t slot = expanded ?: service_extras_slot(&s->extras, q->whole, strlen(q->whole));
        if (slot && str_equal(s->stack, asker->stack) && names_share_network(names, asker, s)) {
            *meant = (struct meant){.services = {s}, .n = 1};
            q->slot = slot;
            q->replica = true;
            return;
        }
        slot = expanded ?: compose_container_slot(s->stack, s->name, q->whole);
        slot = slot ? slot : hostname_slot(names, asker, s, q->whole);
        if ((slot || strcasecmp(str_or_empty(s->hostname), q->whole) == 0) &&
            is_neighbor(names, asker, s) &&
            tenant_names_admit(names, asker, s, slot && !expanded ? NULL : q->whole)) {
            q->slot = s->one_host && has_slot(names, s, slot) ? 0 : slot;
            add_meant(meant, s);
        }
    }
}

/* A host name with dots may be a public name. So only its own stack gets the service for it, and
 * not if the ingress or a record of the user's has a better claim. */
static bool find_qualified(struct names *names, const struct named_task *asker,
                           const struct question *q, struct meant *meant)
{
    const struct dns_record *records;
    size_t n;
    meant->n = 0;
    meant->alias = NULL;
    if (!asker || !strchr(q->whole, '.') || names_records(names, q->whole, &records, &n))
        return false;
    for (size_t i = 0; i < names->services_n; i++) {
        const struct named_service *s = &names->services[i];
        if (!s->has_routes && strcasecmp(str_or_empty(s->hostname), q->whole) == 0 &&
            str_equal(s->stack, asker->stack) && is_neighbor(names, asker, s))
            add_meant(meant, s);
    }
    return meant->n > 0;
}

/* What is meant by @name, after "tasks." if that is before it. */
static bool find_plain(struct names *names, const struct named_task *asker, const char *name,
                       struct question *q, struct meant *meant)
{
    meant->n = 0;
    meant->alias = NULL;
    if (!split(name, q))
        return false;
    const char *linked = find_link(names, asker, q->whole);
    if (linked && !split(linked, q))
        return false;
    find_aliases(names, asker, q->whole, NULL, meant); /* one with dots in it */
    if (q->n > 0 && strchr(q->whole, '.') == NULL)
        meant->n = 0; /* without: the stack's own services come before */
    if (meant->n == 0)
        find_meant(names, asker, q, parse_port(q), meant);
    if (meant->n == 0 && q->n > 1 && strcmp(q->labels[0], "tasks") == 0) {
        find_meant(names, asker, q, 1, meant);
        q->tasks = true;
    }
    if (meant->n == 0)
        find_container(names, asker, q, meant);
    if (names->round == ROUND_QUALIFIED || names->round == ROUND_AMBIGUOUS)
        keep_oldest(meant);
    keep_closest(asker, meant);
    return meant->n > 0;
}

/* "NAME.NETWORK", for the network of the asker's @address. Fills @q only if it is found. */
static bool find_in_network(struct names *names, const struct named_task *asker,
                            struct named_address *address, struct question *q, struct meant *meant)
{
    cleanup_free char *suffix = str_printf(".%s", names_network(names, address->network_id));
    if (!str_ends(q->whole, suffix))
        return false;
    cleanup_free char *name =
        str_printf("%.*s", (int)(strlen(q->whole) - strlen(suffix)), q->whole);
    struct question inner;
    struct named_task narrowed = *asker;
    size_t kept = 0;
    narrowed.addresses = address;
    narrowed.addresses_n = 1;
    find_plain(names, &narrowed, name, &inner, meant);
    for (size_t i = 0; i < meant->n; i++)
        if (names_share_network(names, &narrowed, meant->services[i]))
            meant->services[kept++] = meant->services[i];
    meant->n = kept;
    if (kept == 0)
        return false;
    q->slot = inner.slot;
    q->replica = inner.replica;
    q->tasks = inner.tasks;
    q->port = inner.port;
    q->narrowed = narrowed;
    return true;
}

/* What is meant by @name. If that ends in a network, *@asker is narrowed to it. Such a name hides
 * no node and no record of the user's: a network may be called "lan". */
static bool find(struct names *names, const struct named_task **asker, const char *name,
                 struct question *q, struct meant *meant)
{
    const struct dns_record *records;
    size_t n;
    if (find_plain(names, *asker, name, q, meant))
        return true;
    if (!*asker || !strchr(q->whole, '.') || named_node(names, q->whole) ||
        names_records(names, q->whole, &records, &n))
        return false;
    for (size_t i = 0; i < (*asker)->addresses_n; i++)
        if (find_in_network(names, *asker, &(*asker)->addresses[i], q, meant)) {
            *asker = &q->narrowed;
            return true;
        }
    return false;
}

/* Begin @ret. True if @name is one of spec.names, which only the asker's links come before. */
static bool find_extra(const struct names *names, const struct named_task *asker, const char *name,
                       enum extra_question question, struct name_answer *ret)
{
    struct question q;
    ret->n = 0;
    ret->is_node = ret->has_public_records = false;
    ret->cname[0] = '\0';
    if (!split(name, &q))
        return false;
    const char *linked = find_link(names, asker, q.whole);
    return (!linked || split(linked, &q)) && extra_names_find(names, asker, q.whole, question, ret);
}

static bool find_addresses(struct names *names, const struct named_task *asker, const char *name,
                           struct name_answer *ret)
{
    struct question q;
    struct meant meant;
    if (find_extra(names, asker, name, EXTRA_ADDRESSES, ret))
        return true;
    bool is_service = find(names, &asker, name, &q, &meant);
    ret->is_node = !is_service && find_node(names, q.whole, ret);
    if (!is_service && !ret->is_node && split(name, &q))
        is_service = ret->has_public_records = find_qualified(names, asker, &q, &meant);
    for (size_t i = 0; is_service && i < meant.n; i++)
        add_service(names, asker, meant.services[i], &q, meant.alias, ret);
    return is_service || ret->is_node;
}

bool names_has_node(struct names *names, const char *name)
{
    names_refresh(names);
    return named_node(names, name) != NULL;
}

static bool find_ports(struct names *names, const struct named_task *asker, const char *name,
                       struct name_answer *ret)
{
    struct question q;
    struct meant meant;
    if (find_extra(names, asker, name, EXTRA_PORTS, ret))
        return true;
    if (!find(names, &asker, name, &q, &meant)) {
        bool member = find_node(names, q.whole, ret); /* which has no ports of its own */
        ret->n = 0;
        return member;
    }
    for (size_t i = 0; i < meant.n; i++)
        add_tasks(names, asker, meant.services[i], &q, true, ret);
    return true;
}

static bool find_tasks(struct names *names, const struct named_task *asker, const char *name,
                       struct name_answer *ret)
{
    struct question q;
    struct meant meant;
    if (find_extra(names, asker, name, EXTRA_TASKS, ret))
        return true;
    if (!find(names, &asker, name, &q, &meant))
        return find_node(names, q.whole, ret);
    for (size_t i = 0; i < meant.n; i++)
        add_tasks(names, asker, meant.services[i], &q, false, ret);
    return true;
}

/* True if @name can be read as tasks.NAME or NAME.NETWORK, and so may have no stack in it. */
static bool is_ambiguous(const struct names *names, const struct named_task *asker,
                         const struct question *q)
{
    bool found = q->n == 2 && str_equal(q->labels[0], "tasks");
    for (size_t i = 0; asker && q->n > 1 && i < asker->addresses_n; i++)
        found |=
            str_equal(q->labels[q->n - 1], names_network(names, asker->addresses[i].network_id));
    return found;
}

typedef bool (*find_cb)(struct names *names, const struct named_task *asker, const char *name,
                        struct name_answer *ret);

/* See tenant_names.h. */
static bool find_in_rounds(struct names *names, struct in_addr from, const char *name, find_cb cb,
                           struct name_answer *ret)
{
    const struct dns_record *records;
    struct question q;
    size_t n;
    names_refresh(names);
    const struct named_task *asker = find_asker(names, from);
    bool found = cb(names, asker, name, ret);
    if (found || names->tenants.stacks_n == 0 || !split(name, &q) ||
        names_records(names, q.whole, &records, &n))
        return found;
    const enum name_round skipped =
        is_ambiguous(names, asker, &q) ? ROUND_QUALIFIED : ROUND_AMBIGUOUS;
    while (!found && names->round++ < ROUND_AMBIGUOUS)
        found = names->round != skipped && cb(names, asker, name, ret);
    names->round = ROUND_TRUSTED;
    return found;
}

bool names_lookup(struct names *names, struct in_addr from, const char *name,
                  struct name_answer *ret)
{
    return find_in_rounds(names, from, name, find_addresses, ret);
}

bool names_services(struct names *names, struct in_addr from, const char *name,
                    struct name_answer *ret)
{
    return find_in_rounds(names, from, name, find_ports, ret);
}

bool names_tasks(struct names *names, struct in_addr from, const char *name,
                 struct name_answer *ret)
{
    return find_in_rounds(names, from, name, find_tasks, ret);
}

bool names_of(struct names *names, struct in_addr from, const struct in6_addr *address,
              char out[NAME_BYTES])
{
    names_refresh(names);
    const struct named_task *asker = find_asker(names, from);
    const struct named_owner *owner = names_owner(names, address);
    if (owner && !is_in(asker, owner->network_id))
        return false;
    const size_t service = !owner                    ? SIZE_MAX
                           : owner->task == SIZE_MAX ? owner->service
                                                     : names->tasks[owner->task].service;
    if (service != SIZE_MAX && names->services[service].container) {
        snprintf(out, NAME_BYTES, "%s.%s", names->services[service].container,
                 names_network(names, owner->network_id));
        return true;
    }
    if (owner && extra_names_reverse(names, asker, owner, out))
        return true;
    if (owner && owner->task != SIZE_MAX) {
        task_name(names, &names->tasks[owner->task], out);
        return true;
    }
    if (owner) {
        const struct named_service *s = &names->services[owner->service];
        snprintf(out, NAME_BYTES, "%s.%s", s->name, s->stack);
        return true;
    }
    for (size_t i = 0; i < names->nodes_n; i++)
        if (has_address(&names->nodes[i], address)) {
            str_fill(out, NAME_BYTES, names->nodes[i].name);
            return true;
        }
    return false;
}

/* --- the users' own --------------------------------------------------------------------------- */

static bool find_records(const struct names *names, const char *name, const struct dns_record **ret,
                         size_t *ret_n)
{
    size_t low = 0, high = names->records_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(names->records[middle].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (high = low; high < names->records_n && strcmp(names->records[high].name, name) == 0;)
        high++;
    *ret = high > low ? names->records + low : NULL;
    *ret_n = high - low;
    return high > low;
}

bool names_records(struct names *names, const char *name, const struct dns_record **ret,
                   size_t *ret_n)
{
    names_refresh(names);
    if (find_records(names, name, ret, ret_n))
        return true;
    for (const char *rest = strchr(name, '.'); rest; rest = strchr(rest + 1, '.')) {
        char wild[NAME_BYTES + 2];
        snprintf(wild, sizeof(wild), "*%s", rest);
        if (find_records(names, wild, ret, ret_n))
            return true;
    }
    return false;
}

/* --- ranges ----------------------------------------------------------------------------------- */

bool names_is_shut_in(struct names *names, struct in_addr from)
{
    names_refresh(names);
    const struct named_task *asker = find_asker(names, from);
    for (size_t i = 0; asker && i < asker->addresses_n; i++)
        for (size_t k = 0; k < names->networks_n; k++)
            if (names->networks[k].id == asker->addresses[i].network_id &&
                !names->networks[k].internal)
                return false;
    return asker != NULL;
}

bool names_is_ours(struct names *names, const struct in6_addr *address)
{
    names_refresh(names);
    for (size_t i = 0; i < names->networks_n; i++)
        if (netprefix_contains(&names->networks[i].range, address))
            return true;
    return false;
}
