/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/dns/extra_names.h"

#include "base/base.h"
#include "node/network/dns/kubernetes_names.h"
#include "node/network/dns/names_index.h"

#include <arpa/inet.h>

enum {
    NUMBER_DIGITS_MAX = 9,
};

/* --- the index -------------------------------------------------------------------------------- */

void service_extras_init(struct service_extras *extras, struct store *store, struct service *row)
{
    struct spec *spec = &row->spec;
    cleanup_of(stack) struct stack stack = {0};
    const char *domainname = str_or_empty(spec->options.domainname);
    bool has_names = spec->names_n > 0;
    for (size_t i = 0; i < spec->networks_n; i++)
        has_names |= spec->networks[i].aliases_n > 0 || spec->networks[i].full;
    *extras = (struct service_extras){
        .names = steal(&spec->names),
        .names_n = spec->names_n,
        .ports = steal(&spec->service_ports),
        .ports_n = spec->service_ports_n,
        .domains = steal(&spec->domains),
        .domains_n = spec->domains_n,
        .replica_prefix = stateful_hostname(spec, row->name, 1),
        .first_replica = spec->stateful.first,
        .subdomain = str_printf("%.*s", (int)strcspn(domainname, "."), domainname),
        .host_network = spec->options.network_host,
        .by_deployer = has_names && store_get(store, TABLE_STACK, row->stack_id, &stack) == 0 &&
                       stack.by_deployer};
    spec->names_n = spec->service_ports_n = spec->domains_n = 0;
    if (extras->replica_prefix)
        strrchr(extras->replica_prefix, '-')[1] = '\0';
}

void service_extras_release(struct service_extras *extras)
{
    record_free_list(&service_name_type, extras->names, extras->names_n);
    record_free_list(&service_port_type, extras->ports, extras->ports_n);
    for (size_t i = 0; i < extras->domains_n; i++)
        free(extras->domains[i]);
    free(extras->domains);
    free(extras->replica_prefix);
    free(extras->subdomain);
}

static int compare_extras(const void *a, const void *b)
{
    const struct extra_name *x = a, *y = b;
    const int by_name = strcmp(x->name->name, y->name->name);
    return by_name ? by_name : (x->service_id > y->service_id) - (x->service_id < y->service_id);
}

void extra_names_index(struct names *names)
{
    for (size_t i = 0; i < names->services_n; i++) {
        const struct named_service *s = &names->services[i];
        for (size_t k = 0; k < s->extras.names_n; k++)
            ARRAY_ADD(names->extras, names->extras_n) =
                (struct extra_name){&s->extras.names[k], s->id, i};
    }
    if (names->extras_n)
        qsort(names->extras, names->extras_n, sizeof(*names->extras), compare_extras);
}

/* --- who has a name --------------------------------------------------------------------------- */

/* One lookup of one name. */
struct lookup {
    const struct names *names;
    const struct named_task *asker;
    enum extra_question question;
    const struct extra_name *first, *end; /* the entries that have the name */
    const char *stack;                    /* whose entries count */
    const char *host;                     /* of HOSTNAME.NAME, and its length; or NULL */
    size_t host_len;
    const char *port; /* of _PORT._PROTO.NAME, and its length; or NULL */
    size_t port_len;
    enum protocol protocol;
    struct name_answer *answer;
};

static bool is_in_cluster_network(const struct names *names, const struct named_task *asker)
{
    for (size_t i = 0; i < asker->addresses_n; i++)
        if (asker->addresses[i].network_id == names->cluster_network)
            return true;
    return false;
}

static bool is_visible(const struct lookup *l, const struct named_service *s)
{
    if (!l->asker)
        return !s->extras.by_deployer;
    if (s->extras.host_network)
        return is_in_cluster_network(l->names, l->asker);
    return names_share_network(l->names, l->asker, s);
}

/* Set the entries and the stack of @l. False: the asker knows no @name. */
static bool find_entries(struct lookup *l, const char *name)
{
    const struct names *names = l->names;
    size_t low = 0, high = names->extras_n;
    if (names->extras_n == 0)
        return false;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (strcmp(names->extras[middle].name->name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    l->stack = NULL;
    for (high = low; high < names->extras_n && str_equal(names->extras[high].name->name, name);
         high++) {
        const struct named_service *s = &names->services[names->extras[high].service];
        if ((l->asker && str_equal(s->stack, l->asker->stack)) ||
            (!l->stack && is_visible(l, s) && tenant_names_admit(names, l->asker, s, name)))
            l->stack = s->stack;
    }
    l->first = names->extras + low;
    l->end = names->extras + high;
    return l->stack != NULL;
}

/* False if @entry is of another stack. */
static bool counts(const struct lookup *l, const struct extra_name *entry)
{
    return str_equal(l->names->services[entry->service].stack, l->stack);
}

int64_t service_extras_slot(const struct service_extras *extras, const char *host, size_t host_len)
{
    const char *prefix = extras->replica_prefix;
    const size_t len = strlen(str_or_empty(prefix));
    if (!prefix || host_len <= len || host_len > len + NUMBER_DIGITS_MAX ||
        strncasecmp(host, prefix, len) != 0 || strspn(host + len, "0123456789") != host_len - len)
        return 0;
    const int64_t number = strtoll(host + len, NULL, 10);
    return number >= extras->first_replica ? number - extras->first_replica + 1 : 0;
}

/* --- answers ---------------------------------------------------------------------------------- */

static void add_item(const struct lookup *l, const struct name_item *item)
{
    if (l->answer->n < NAMES_MAX)
        l->answer->items[l->answer->n++] = *item;
}

/* Add @item, for SRV once for each port. Replicas also use SRV only to list each other, so a
 * service without ports answers with port 0. */
static void add_with_ports(const struct lookup *l, const struct extra_name *entry,
                           struct name_item item, const struct named_task *of_task)
{
    const struct service_extras *extras = &l->names->services[entry->service].extras;
    const bool has_own = entry->name->ports_n > 0;
    const struct service_port *ports = has_own ? entry->name->ports : extras->ports;
    size_t ports_n = has_own ? entry->name->ports_n : extras->ports_n;
    if (of_task && of_task->earlier)
        ports = task_specs_service_ports(of_task->earlier, entry->name, &ports_n);
    if (l->question != EXTRA_PORTS || (ports_n == 0 && !l->port)) {
        add_item(l, &item);
        return;
    }
    for (size_t i = 0; i < ports_n; i++) {
        const struct service_port *p = &ports[i];
        const char *name = str_or_empty(p->name);
        item.port = (uint16_t)(of_task ? p->target : p->port);
        if (!l->port || (p->protocol == l->protocol && strlen(name) == l->port_len &&
                         strncmp(name, l->port, l->port_len) == 0))
            add_item(l, &item);
    }
}

static void add_task(const struct lookup *l, const struct extra_name *entry,
                     const struct named_task *t)
{
    const struct named_service *s = &l->names->services[entry->service];
    const struct named_node *node = names_node(l->names, t->node_id);
    const struct named_address *a = names_shared_address(l->asker, t->addresses, t->addresses_n);
    struct name_item item = {.address = node->address, .address6 = node->address6};
    if (a)
        item = (struct name_item){.address = a->address, .address6 = a->address6};
    else if (!s->extras.host_network)
        return;
    if (s->extras.replica_prefix && entry->name->answer != NAME_OF_SERVICE)
        snprintf(item.target, sizeof(item.target), "%s%" PRId64 ".%s", s->extras.replica_prefix,
                 s->extras.first_replica + t->slot - 1, entry->name->name);
    else if (a)
        snprintf(item.target, sizeof(item.target), "%s.%" PRId64 ".%s", s->name, t->slot, s->stack);
    else
        snprintf(item.target, sizeof(item.target), "%s.node", node->name);
    str_fill(item.node, sizeof(item.node), node->name);
    add_with_ports(l, entry, item, t);
}

/* Tasks of silent nodes are an answer only if there is no other. A replica always finds itself. */
static void add_tasks(const struct lookup *l, const struct extra_name *entry, int64_t slot)
{
    const struct named_service *s = &l->names->services[entry->service];
    const bool all = entry->name->answer == NAME_OF_ALL_TASKS;
    const size_t before = l->answer->n;
    for (int silent = 0; silent <= 1 && l->answer->n == before; silent++)
        for (size_t i = 0; i < s->tasks_n; i++) {
            const struct named_task *t = &l->names->tasks[s->first_task + i];
            if (t->placed && (!slot || t->slot == slot) &&
                (all || t->serves || (t->runs && t->healthy) || (slot && t == l->asker)) &&
                (all || silent || names_node(l->names, t->node_id)->reachability != PEER_SILENT))
                add_task(l, entry, t);
        }
}

static bool is_serving(const struct names *names, const struct named_service *s)
{
    for (size_t i = 0; i < s->tasks_n; i++)
        if (names->tasks[s->first_task + i].runs && names->tasks[s->first_task + i].healthy)
            return true;
    return false;
}

/* The address of @name, one of the names of @s, in the network @network_id; or NULL. */
static const struct named_address *address_of(const struct named_service *s,
                                              const struct service_name *name, int64_t network_id)
{
    for (size_t i = 0; i < s->addresses_n && name->ports_n == 0; i++)
        if (s->addresses[i].network_id == network_id)
            return &s->addresses[i];
    for (size_t i = 0; i < s->own_addresses_n; i++)
        if (s->own_addresses[i].name == name &&
            s->own_addresses[i].address.network_id == network_id)
            return &s->own_addresses[i].address;
    return NULL;
}

/* True if @name resolves to an address that stands for tasks, and not to theirs. */
static bool is_virtual(const struct service_name *name)
{
    return name->ports_n > 0 || (name->answer == NAME_OF_SERVICE && !name->slot);
}

static void add_entry(const struct lookup *l, const struct extra_name *entry)
{
    const struct named_service *s = &l->names->services[entry->service];
    const struct named_address *a = names_shared_address(l->asker, s->addresses, s->addresses_n);
    a = a ? address_of(s, entry->name, a->network_id) : NULL;
    if (!a || !is_virtual(entry->name) || l->question == EXTRA_TASKS) {
        add_tasks(l, entry, entry->name->slot);
        return;
    }
    struct name_item item = {.address = a->address, .address6 = a->address6};
    str_fill(item.target, sizeof(item.target), entry->name->name);
    add_with_ports(l, entry, item, NULL);
}

/* Of services that share the name, those without a healthy task count only if all are so. */
static void answer_name(const struct lookup *l)
{
    bool any_serves = false;
    for (const struct extra_name *e = l->first; e < l->end; e++)
        any_serves |= counts(l, e) && is_serving(l->names, &l->names->services[e->service]);
    for (const struct extra_name *e = l->first; e < l->end; e++) {
        if (!counts(l, e))
            continue;
        if (*str_or_empty(e->name->cname))
            str_fill(l->answer->cname, sizeof(l->answer->cname), e->name->cname);
        else if (!any_serves || e->name->answer != NAME_OF_SERVICE ||
                 is_serving(l->names, &l->names->services[e->service]))
            add_entry(l, e);
    }
}

/* False: no service behind the name has such replicas. */
static bool answer_host(const struct lookup *l)
{
    bool known = false;
    for (const struct extra_name *e = l->first; e < l->end; e++) {
        const int64_t slot =
            counts(l, e)
                ? service_extras_slot(&l->names->services[e->service].extras, l->host, l->host_len)
                : 0;
        if (slot)
            add_tasks(l, e, slot);
        known |= slot != 0;
    }
    return known;
}

/* False: no pod behind the name has the address that is written before it. */
static bool answer_address(const struct lookup *l)
{
    struct name_item item = {0};
    const struct named_task *pod =
        kubernetes_pod_at(l->names, l->asker, l->host, l->host_len, &item.address);
    for (const struct extra_name *e = l->first; pod && e < l->end; e++)
        if (counts(l, e) && e->service == pod->service) {
            str_fill(item.target, sizeof(item.target), l->host);
            add_with_ports(l, e, item, pod);
            return true;
        }
    return false;
}

static bool answer(struct lookup l, const char *name)
{
    const char *dot = strchr(name, '.');
    if (dot && *name == '_' && (str_starts(dot, "._tcp.") || str_starts(dot, "._udp."))) {
        l.port = name + 1;
        l.port_len = (size_t)(dot - l.port);
        l.protocol = dot[2] == 'u' ? PROTOCOL_UDP : PROTOCOL_TCP;
        name = dot + strlen("._tcp.");
        dot = strchr(name, '.');
        /* "_8080._tcp.web" is for names.c. */
        if (strspn(l.port, "0123456789") == l.port_len)
            return false;
    }
    if (find_entries(&l, name)) {
        answer_name(&l);
        return true;
    }
    struct name_item item;
    if (!l.port && kubernetes_names_find(l.names, l.asker, name, &item)) {
        if (l.question == EXTRA_ADDRESSES)
            add_item(&l, &item);
        return true;
    }
    l.host = name;
    l.host_len = dot ? (size_t)(dot - name) : 0;
    return dot && find_entries(&l, dot + 1) && (answer_host(&l) || answer_address(&l));
}

bool extra_names_find(const struct names *names, const struct named_task *asker, const char *name,
                      enum extra_question question, struct name_answer *ret)
{
    const struct lookup l = {.names = names, .asker = asker, .question = question, .answer = ret};
    const struct service_extras *own =
        asker && asker->service != SIZE_MAX ? &names->services[asker->service].extras : NULL;
    for (size_t i = 0; own && i < own->domains_n; i++) {
        cleanup_free char *full = str_printf("%s.%s", name, own->domains[i]);
        if (answer(l, full))
            return true;
    }
    return answer(l, name);
}

/* --- reverse lookups -------------------------------------------------------------------------- */

/* True if @name, which is one of those of @s, means the stack of @s to @asker. */
static bool leads_to(const struct names *names, const struct named_task *asker,
                     const struct named_service *s, const struct service_name *name)
{
    struct lookup l = {.names = names, .asker = asker};
    return !*str_or_empty(name->cname) && find_entries(&l, name->name) &&
           str_equal(l.stack, s->stack);
}

/* True if @name starts with @label and a dot. */
static bool has_first_label(const char *name, const char *label)
{
    return label && *label && str_starts(name, label) && name[strlen(label)] == '.';
}

/* True if @name is HOSTNAME.SUBDOMAIN.…, which a pod with both of those has. */
static bool is_own_name(const struct named_service *s, const struct service_name *name)
{
    return has_first_label(name->name, s->hostname) &&
           has_first_label(name->name + strlen(s->hostname) + 1, s->extras.subdomain);
}

/* How well @name describes a task of @s. The highest rank wins. */
static int rank_for_task(const struct named_service *s, const struct service_name *name)
{
    if (name->slot)
        return 0;
    if (is_own_name(s, name))
        return 4;
    if (has_first_label(name->name, s->extras.subdomain))
        return 3;
    return name->answer == NAME_OF_SERVICE ? 1 : 2;
}

static bool has_address(const struct named_service *s, const struct service_name *name,
                        const struct named_owner *owner)
{
    const struct named_address *a = address_of(s, name, owner->network_id);
    if (!a || !is_virtual(name))
        return false;
    const struct in6_addr four = netip_from4(a->address);
    return netip_equal(&four, &owner->address) || netip_equal(&a->address6, &owner->address);
}

bool extra_names_reverse(const struct names *names, const struct named_task *asker,
                         const struct named_owner *owner, char out[NAME_BYTES])
{
    const struct named_task *task = owner->task == SIZE_MAX ? NULL : &names->tasks[owner->task];
    const size_t service = task ? task->service : owner->service;
    if (service == SIZE_MAX || !kubernetes_is_pod(&names->services[service].extras))
        return false;
    const struct named_service *s = &names->services[service];
    const struct service_name *best = NULL;
    int best_rank = 0;
    for (size_t i = 0; i < s->extras.names_n; i++) {
        const struct service_name *name = &s->extras.names[i];
        const int rank = task ? rank_for_task(s, name) : has_address(s, name, owner);
        if (rank > best_rank && leads_to(names, asker, s, name)) {
            best = name;
            best_rank = rank;
        }
    }
    cleanup_free char *whole = NULL;
    if (best && (!task || is_own_name(s, best))) {
        whole = str_copy(best->name);
    } else if (best && s->extras.replica_prefix) {
        whole = str_printf("%s%" PRId64 ".%s", s->extras.replica_prefix,
                           s->extras.first_replica + task->slot - 1, best->name);
    } else if (best && netip_is4(&owner->address)) {
        const uint32_t a = ntohl(netip_to4(&owner->address).s_addr);
        whole =
            str_printf("%u-%u-%u-%u.%s", a >> 24, a >> 16 & 255, a >> 8 & 255, a & 255, best->name);
    }
    if (!whole || strlen(whole) > DNS_NAME_MAX)
        return false;
    str_fill(out, NAME_BYTES, whole);
    return true;
}
