/* SPDX-License-Identifier: Apache-2.0 */
/* Networks, created, removed and pruned. */
#include "base/net/netip.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/common/swarm_json.h"
#include "node/frontend/docker/container/removed_network.h"
#include "node/frontend/docker/swarm/docker_network.h"
#include "node/frontend/docker/swarm/swarm_use.h"
#include "store/level.h"
#include "store/network/network_gateway.h"
#include "store/network/reserved_address.h"

/* --- create ----------------------------------------------------------------------------------- */

static bool is_in_subnet(const char *text, const char *subnet_text)
{
    struct network_prefix subnet;
    struct in6_addr address;
    return netip_parse(text, &address) && netprefix_parse(subnet_text, &subnet) &&
           netprefix_contains(&subnet, &address);
}

static void read_reserved(struct docker_request *q, json_t *range, json_t *notes, struct err *err)
{
    json_t *addresses = swarm_json_map(range, "AuxiliaryAddresses", err), *value;
    const char *name;
    json_object_foreach (addresses, name, value) {
        const char *text = swarm_json_text(value, "", err);
        cleanup_free char *key = str_printf(RESERVED_ADDRESS_LABEL "%s", name);
        if (store_level(q->daemon->store) < RESERVED_ADDRESS_LEVEL)
            swarm_json_refuse(
                err,
                "auxiliary addresses (--aux-address) require Wherry version 0.10 on all nodes");
        if (strchr(text, ':') || !is_in_subnet(text, swarm_json_text(range, "Subnet", err)))
            swarm_json_refuse(err, "auxiliary address '%.50s' is not an IPv4 address in its subnet",
                              text);
        json_object_set_new(notes, key, json_string(text));
    }
}

static void read_range(json_t *range, struct network_create_request *r, json_t *notes,
                       struct err *err)
{
    const char *subnet = swarm_json_text(range, "Subnet", err),
               *gateway = swarm_json_text(range, "Gateway", err);
    const bool six = strchr(subnet, ':');
    char **to = six ? &r->subnet6 : &r->subnet;
    if (*to)
        swarm_json_refuse(err, "a network can have at most one IPv4 subnet and one IPv6 subnet");
    if (*to || !*subnet || (six && !r->ipv6))
        return;
    if (*gateway && !is_in_subnet(gateway, subnet))
        swarm_json_refuse(err, "gateway '%.50s' is not an address in subnet %.50s", gateway,
                          subnet);
    *to = str_copy(subnet);
    if (!six)
        r->ip_range = str_copy(swarm_json_text(range, "IPRange", err));
    if (r->lan.on && !six)
        r->lan.gateway = str_copy(gateway);
    else if (*gateway)
        json_object_set_new(notes, six ? NETWORK_GATEWAY6_LABEL : NETWORK_GATEWAY_LABEL,
                            json_string(gateway));
}

/* Options are only remembered, so those that promise protection are refused. */
static void read_options(json_t *body, struct network_create_request *r, json_t *notes,
                         struct err *err)
{
    struct pair *options = NULL;
    size_t n = 0;
    swarm_json_pairs(body, "Options", &options, &n, err);
    for (size_t i = 0; i < n; i++) {
        const char *key = options[i].key, *value = options[i].value;
        cleanup_free char *note = str_printf(NOTE_PREFIX "option.%s", key);
        if (str_equal(key, "encrypted") && !str_equal(value, "false"))
            swarm_json_refuse(
                err, "encrypted networks are not supported: run 'wherry network encrypt on' "
                     "to encrypt all networks, and omit 'encrypted'");
        if (str_ends(key, ".enable_icc") && str_equal(value, "false"))
            swarm_json_refuse(
                err, "enable_icc=false is not supported: put the containers in separate networks");
        if (str_ends(key, ".host_binding_ipv4") && !str_equal(value, "0.0.0.0"))
            swarm_json_refuse(
                err, "host_binding_ipv4 is not supported: publish each port as ADDRESS:PORT:PORT");
        if (r->lan.on && str_equal(key, "parent"))
            r->lan.parent = str_copy(value);
        else
            json_object_set_new(notes, note, json_string(value));
    }
    record_free_list(&pair_type, options, n);
}

static void read_ipam_options(json_t *body, json_t *notes, struct err *err)
{
    json_t *options = swarm_json_map(body, "IPAM.Options", err), *value;
    const char *name;
    if (docker_json_get(body, "IPAM") && !docker_json_get(body, "IPAM.Options"))
        json_object_set_new(notes, NOTE_NO_IPAM_OPTIONS, json_string("true"));
    json_object_foreach (options, name, value) {
        cleanup_free char *key = str_printf(NOTE_PREFIX "ipam.%s", name);
        json_object_set_new(notes, key, json_string(swarm_json_text(value, "", err)));
    }
}

static json_t *warning_of(const json_t *body, const struct network *row)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (!row->lan.on && json_object_size(docker_json_get(body, "Options")) > 0)
        buf_puts(&text, "Wherry ignores driver options");
    if (json_object_size(docker_json_get(body, "IPAM.Options")) > 0)
        buf_printf(&text, "%sWherry ignores IPAM options", text.len ? "; " : "");
    if (row->internal && (pair_get(row->labels, row->labels_n, NETWORK_GATEWAY_LABEL) ||
                          pair_get(row->labels, row->labels_n, NETWORK_GATEWAY6_LABEL)))
        buf_printf(&text, "%sthe containers of an internal network cannot reach its gateway",
                   text.len ? "; " : "");
    return docker_json_text(text.data);
}

static void on_created(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    cleanup_of(network) struct network row = {0};
    const char *name = swarm_json_text(q->body, "Name", NULL);
    const bool exists = store_find(q->daemon->store, TABLE_NETWORK, name, &row) == 0;
    (void)reply, (void)arg;
    if (err && err->code == ERR_EXISTS && exists)
        docker_request_refuse(q, 409, "network with name %s already exists", name);
    else if (err)
        docker_request_fail(q, err);
    else
        docker_request_answer(q, 201,
                              json_pack("{ss so}", "Id",
                                        swarm_id(q->daemon, TABLE_NETWORK, row.id).text, "Warning",
                                        warning_of(q->body, &row)));
}

static void create(struct docker_request *q)
{
    static const char *const drivers[] = {"bridge", "overlay", "macvlan", NULL};
    static const char *const ipams[] = {"default", NULL};
    struct err err = {0};
    const char *driver = drivers[swarm_json_choice(q->body, "Driver", drivers, &err)];
    json_auto_t *notes =
        json_pack("{ss ss}", NOTE_PREFIX "driver", driver, NOTE_PREFIX "attachable",
                  swarm_json_flag(q->body, "Attachable", &err) ? "true" : "false");
    json_t *ranges = swarm_json_list(q->body, "IPAM.Config", &err),
           *four = swarm_json_at(q->body, "EnableIPv4", &err);
    cleanup_of(network_create_request) struct network_create_request r = {
        .name = str_copy(swarm_json_text(q->body, "Name", &err)),
        .ipv6 = swarm_json_flag(q->body, "EnableIPv6", &err),
        .internal = swarm_json_flag(q->body, "Internal", &err),
        .lan.on = str_equal(driver, "macvlan")};
    swarm_json_choice(q->body, "IPAM.Driver", ipams, &err);
    for (size_t i = 0; i < json_array_size(ranges); i++) {
        read_range(json_array_get(ranges, i), &r, notes, &err);
        read_reserved(q, json_array_get(ranges, i), notes, &err);
    }
    read_ipam_options(q->body, notes, &err);
    read_options(q->body, &r, notes, &err);
    docker_row_read_labels(q, notes, &r.labels, &r.labels_n, &err);
    if (json_is_false(four))
        swarm_json_refuse(&err, "IPv4 cannot be disabled; use --ipv6 to add IPv6");
    if (swarm_json_flag(q->body, "Ingress", &err))
        swarm_json_refuse(&err,
                          "ingress networks are not supported: Wherry publishes ports without one");
    if (swarm_json_flag(q->body, "ConfigOnly", &err) ||
        *swarm_json_text(q->body, "ConfigFrom.Network", &err))
        swarm_json_refuse(&err,
                          "per-node network configuration is not supported: set the subnet and "
                          "parent on the network itself");
    if (err.code)
        docker_request_fail(q, &err);
    else if (docker_network_is_builtin(r.name))
        docker_request_refuse(q, 403, "%s is a pre-defined network and cannot be created", r.name);
    else
        docker_request_call(q, "network.create", &r, on_created, NULL);
}

/* --- remove ----------------------------------------------------------------------------------- */

static void remove_one(struct docker_request *q)
{
    cleanup_of(network) struct network row = {0};
    if (swarm_use_was_owned(q->name) &&
        swarm_find(q->daemon, TABLE_NETWORK, q->name, &row, NULL) < 0) {
        docker_request_answer(q, 204, NULL);
        return;
    }
    record_release(&network_type, &row);
    if (docker_network_builtin(q->daemon, q->name))
        row.name = str_copy(docker_network_builtin(q->daemon, q->name));
    else if (!swarm_get(q, TABLE_NETWORK, &row))
        return;
    cleanup_free char *stack = swarm_stack_name(q->daemon, row.stack_id);
    if (docker_network_is_builtin(row.name))
        docker_request_refuse(q, 403, "%s is a pre-defined network and cannot be removed",
                              row.name);
    else if (stack)
        swarm_use_remove_owned(q, "network", row.name, stack);
    else if (!removed_network_vacate(q, row.name) && !swarm_use_await_none(q, "network", row.name))
        docker_request_call(q, "network.remove", &(struct name_request){row.name},
                            docker_request_on_done, NULL);
}

/* --- prune ------------------------------------------------------------------------------------ */

struct pruning {
    json_t *names; /* removed ones, then those to try */
    size_t next;
};

static void pruning_release(struct docker_request *q)
{
    json_decref(((struct pruning *)q->state)->names);
}

static void prune_next(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    struct pruning *p = q->state;
    (void)reply, (void)arg;
    if (err && err->code != ERR_CONFLICT && err->code != ERR_NOTFOUND) {
        docker_request_fail(q, err);
        return;
    }
    if (err)
        json_array_remove(p->names, --p->next);
    cleanup_free char *name = str_copy(json_string_value(json_array_get(p->names, p->next++)));
    if (name)
        docker_request_call(q, "network.remove", &(struct name_request){name}, prune_next, NULL);
    else
        docker_request_answer(q, 200, json_pack("{sO}", "NetworksDeleted", p->names));
}

static void prune(struct docker_request *q)
{
    int64_t until_ms = INT64_MAX;
    struct err err;
    if (!swarm_filters_known(q, "label label! until=ONE"))
        return;
    if (docker_filter_until(q->filters, daemon_now_ms(q->daemon), &until_ms, &err) < 0) {
        docker_request_fail(q, &err);
        return;
    }
    struct pruning *p = docker_request_state(q, sizeof(*p), pruning_release);
    json_auto_t *uses = swarm_use_list(q->daemon);
    struct network *rows;
    size_t n;
    p->names = json_array();
    store_list(q->daemon->store, TABLE_NETWORK, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        const struct network *row = &rows[i];
        json_auto_t *labels = docker_row_labels(row->labels, row->labels_n, NULL);
        if (row->stack_id == 0 && !docker_network_is_builtin(row->name) &&
            swarm_use(uses, "network", row->name) == USE_NONE &&
            docker_filter_labels(q->filters, labels) &&
            docker_row_created_ms(q->daemon, row->labels, row->labels_n, 0) < until_ms)
            json_array_append_new(p->names, json_string(row->name));
    }
    record_free_list(&network_type, rows, n);
    prune_next(q, NULL, NULL, NULL);
}

const struct docker_route docker_network_change_routes[] = {
    {"POST", "/networks/create", create, "network.create", 0},
    /* These also touch standalone networks and their containers, so they are not for tenants. */
    {"POST", "/networks/prune", prune, "network.create", 0},
    {"DELETE", "/networks/{}", remove_one, "network.create", 0},
    {0},
};
