/* SPDX-License-Identifier: Apache-2.0 */
/* Networks, listed and inspected. Whatever its driver is called, each spans all nodes. */
#include "node/frontend/docker/swarm/docker_network.h"

#include "base/net/netip.h"
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/common/swarm_json.h"
#include "node/frontend/docker/container/docker_mac.h"
#include "node/frontend/docker/swarm/swarm_use.h"
#include "node/security/auth/visible_rows.h"
#include "store/network/network_gateway.h"
#include "store/network/reserved_address.h"

static const char *const builtin[] = {"bridge", "host", "none"};

bool docker_network_is_builtin(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(builtin); i++)
        if (str_equal(name, builtin[i]))
            return true;
    return false;
}

const char *docker_network_builtin(struct daemon *d, const char *text)
{
    for (size_t i = 0; i < ARRAY_SIZE(builtin); i++)
        if (str_equal(text, builtin[i]) ||
            (strlen(text) >= 12 && str_starts(swarm_named_id(d, "network", builtin[i]).text, text)))
            return builtin[i];
    return NULL;
}

json_t *docker_row_labels(const struct pair *labels, size_t n, const char *stack)
{
    json_t *json = json_object();
    if (stack && !str_equal(stack, SWARM_LOOSE_STACK) && !str_equal(stack, SOLO_STACK))
        json_object_set_new(json, SWARM_STACK_LABEL, json_string(stack));
    for (size_t i = 0; i < n; i++)
        if (labels[i].key && !str_starts(labels[i].key, NOTE_PREFIX))
            json_object_set_new(json, labels[i].key, docker_json_text(labels[i].value));
    return json;
}

int64_t docker_row_created_ms(struct daemon *d, const struct pair *labels, size_t n,
                              int64_t stack_id)
{
    cleanup_of(stack) struct stack stack = {0};
    cleanup_of(cluster) struct cluster cluster = {0};
    const int64_t noted = strtoll(str_or_empty(pair_get(labels, n, NOTE_CREATED)), NULL, 10);
    if (noted > 0 && noted / 2 < daemon_now_ms(d))
        return noted;
    if (store_get(d->store, TABLE_STACK, stack_id, &stack) == 0)
        return stack.created_ms;
    store_get(d->store, TABLE_CLUSTER, 1, &cluster);
    return cluster.created_ms;
}

void docker_row_read_labels(struct docker_request *q, json_t *notes, struct pair **labels,
                            size_t *n, struct err *err)
{
    swarm_json_pairs(q->body, "Labels", labels, n, err);
    json_auto_t *all = docker_row_labels(*labels, *n, NULL);
    json_object_update(all, notes);
    json_object_set_new(all, NOTE_CREATED, json_sprintf("%" PRId64, daemon_now_ms(q->daemon)));
    swarm_json_pairs(all, "", labels, n, err);
}

json_t *docker_address_json(const char *address, const char *prefix)
{
    const char *bits = strchr(str_or_empty(prefix), '/');
    return bits && *str_or_empty(address) ? json_sprintf("%s%s", address, bits) : json_string("");
}

static void put_text(json_t *json, const char *key, const char *text)
{
    if (*str_or_empty(text))
        json_object_set_new(json, key, docker_json_text(text));
}

/* Add to @json the notes of @n that begin with @prefix, by the rest of their keys. */
static json_t *with_notes(json_t *json, const struct network *n, const char *prefix)
{
    for (size_t i = 0; i < n->labels_n; i++)
        if (str_starts(str_or_empty(n->labels[i].key), prefix))
            json_object_set_new(json, n->labels[i].key + strlen(prefix),
                                docker_json_text(n->labels[i].value));
    return json;
}

static json_t *ranges_of(const struct network *n)
{
    json_t *list = json_array();
    if (*str_or_empty(n->prefix)) {
        json_t *range = json_pack("{ss}", "Subnet", n->prefix);
        put_text(range, "IPRange", n->ip_range);
        struct in6_addr gateway;
        char text[INET6_ADDRSTRLEN];
        put_text(range, "Gateway",
                 n->lan.on ? n->lan.gateway
                 : !n->own_range && network_gateway(n, false, &gateway)
                     ? netip_text(&gateway, text)
                     : pair_get(n->labels, n->labels_n, NETWORK_GATEWAY_LABEL));
        json_auto_t *reserved = with_notes(json_object(), n, RESERVED_ADDRESS_LABEL);
        if (json_object_size(reserved) > 0)
            json_object_set(range, "AuxiliaryAddresses", reserved);
        json_array_append_new(list, range);
    }
    if (*str_or_empty(n->prefix6)) {
        json_t *range = json_pack("{ss}", "Subnet", n->prefix6);
        put_text(range, "Gateway", pair_get(n->labels, n->labels_n, NETWORK_GATEWAY6_LABEL));
        json_array_append_new(list, range);
    }
    return list;
}

const char *docker_network_driver(const struct network *n)
{
    const char *driver = pair_get(n->labels, n->labels_n, NOTE_PREFIX "driver");
    if (docker_network_is_builtin(n->name))
        return str_equal(n->name, "none") ? "null" : n->name;
    return driver ? driver : n->lan.on ? "macvlan" : "overlay";
}

json_t *docker_network_json(struct daemon *d, const struct network *n)
{
    cleanup_free char *stack = swarm_stack_name(d, n->stack_id);
    const struct swarm_id id =
        n->id ? swarm_id(d, TABLE_NETWORK, n->id) : swarm_named_id(d, "network", n->name);
    const bool own = !docker_network_is_builtin(n->name);
    const bool attachable =
        n->attachable &&
        !str_equal(pair_get(n->labels, n->labels_n, NOTE_PREFIX "attachable"), "false");
    json_t *options = json_object();
    json_auto_t *ipam_options = with_notes(json_object(), n, NOTE_PREFIX "ipam.");
    put_text(options, "parent", n->lan.parent);
    with_notes(options, n, NOTE_PREFIX "option.");
    return json_pack(
        "{ss ss so ss so sb sb s{ss sO? so} sb sb sb s{ss} sb s{} so so}", "Name", n->name, "Id",
        id.text, "Created",
        docker_json_time(docker_row_created_ms(d, n->labels, n->labels_n, n->stack_id)), "Scope",
        own ? "swarm" : "local", "Driver", docker_json_text(docker_network_driver(n)), "EnableIPv4",
        true, "EnableIPv6", *str_or_empty(n->prefix6), "IPAM", "Driver", "default", "Options",
        pair_get(n->labels, n->labels_n, NOTE_NO_IPAM_OPTIONS) ? NULL : ipam_options, "Config",
        ranges_of(n), "Internal", n->internal, "Attachable", attachable, "Ingress", false,
        "ConfigFrom", "Network", "", "ConfigOnly", false, "Containers", "Options", options,
        "Labels", docker_row_labels(n->labels, n->labels_n, stack));
}

static void list_one(struct docker_request *q, const struct network *network, const json_t *uses,
                     json_t *list)
{
    cleanup_free char *stack = swarm_stack_name(q->daemon, network->stack_id);
    json_auto_t *json = docker_network_json(q->daemon, network);
    const bool own = !docker_network_is_builtin(network->name);
    const json_t *f = q->filters;
    if (!docker_filter(f, "name", DOCKER_PATTERN, network->name) ||
        !docker_filter(f, "id", DOCKER_PATTERN, docker_json_string(json, "Id")) ||
        !docker_filter(f, "driver", DOCKER_EXACT, docker_json_string(json, "Driver")) ||
        !docker_filter(f, "scope", DOCKER_EXACT, docker_json_string(json, "Scope")) ||
        !docker_filter(f, "type", DOCKER_EXACT, own ? "custom" : "builtin") ||
        !swarm_filter_flag(q, "dangling",
                           own && swarm_use(uses, "network", network->name) == USE_NONE) ||
        !docker_filter_labels(f, docker_json_get(json, "Labels")))
        return;
    if (stack)
        swarm_use_note_owned(docker_json_string(json, "Id"));
    json_array_append(list, json);
}

static void list(struct docker_request *q)
{
    if (!swarm_filters_known(
            q, "name=REGEX id=REGEX driver scope type=custom|builtin dangling=BOOL label"))
        return;
    json_auto_t *uses = json_object_get(q->filters, "dangling") ? swarm_use_list(q->daemon) : NULL;
    json_t *all = json_array();
    struct network *rows;
    size_t n;
    visible_rows_list(q->daemon->store, &q->caller, TABLE_NETWORK, &rows, &n);
    for (size_t i = 0; i < n; i++)
        list_one(q, &rows[i], uses, all);
    record_free_list(&network_type, rows, n);
    for (size_t i = 0; i < ARRAY_SIZE(builtin); i++) {
        cleanup_of(network) struct network row = {0};
        if (store_find(q->daemon->store, TABLE_NETWORK, builtin[i], &row) == 0)
            continue;
        row.name = str_copy(builtin[i]);
        list_one(q, &row, uses, all);
    }
    docker_request_answer(q, 200, all);
}

static void add_containers(struct docker_request *q, const struct network *network, json_t *all)
{
    struct task *tasks;
    size_t n;
    visible_rows_list(q->daemon->store, &q->caller, TABLE_TASK, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < tasks[i].addresses_n; k++) {
            const struct task_address *a = &tasks[i].addresses[k];
            struct docker_container c;
            if (a->network_id != network->id || tasks[i].state != TASK_RUNNING ||
                tasks[i].desired != DESIRED_RUN)
                continue;
            docker_container_of(q->daemon, &tasks[i], &c);
            json_object_set_new(
                all, c.id,
                json_pack("{ss ss ss so so}", "Name", c.name, "EndpointID", c.id, "MacAddress",
                          docker_mac_show(q->daemon, &c, k).text, "IPv4Address",
                          docker_address_json(a->address, network->prefix), "IPv6Address",
                          docker_address_json(a->address6, network->prefix6)));
            docker_container_release(&c);
        }
    record_free_list(&task_type, tasks, n);
}

static void inspect(struct docker_request *q)
{
    cleanup_of(network) struct network row = {0};
    const char *name = docker_network_builtin(q->daemon, q->name);
    if (name && store_find(q->daemon->store, TABLE_NETWORK, name, &row) < 0)
        row.name = str_copy(name);
    if (!row.name && !swarm_get(q, TABLE_NETWORK, &row))
        return;
    if (str_equal(docker_request_query(q, "scope"), "local") &&
        !docker_network_is_builtin(row.name)) {
        docker_request_refuse(
            q, 404, "network %s not found in the scope 'local': its scope is 'swarm'", row.name);
        return;
    }
    json_t *json = docker_network_json(q->daemon, &row);
    add_containers(q, &row, docker_json_get(json, "Containers"));
    docker_request_answer(q, 200, json);
}

const struct docker_route docker_networks_routes[] = {
    {"GET", "/networks", list, "network.list", 0},
    {"GET", "/networks/", list, "network.list", 0},
    {"GET", "/networks/{}", inspect, "network.list", 0},
    {0},
};
