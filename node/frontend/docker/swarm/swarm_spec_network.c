/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a ServiceSpec that say how a service is reached: networks and ports. */
#include "base/base.h"
#include "cluster/api/api.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/swarm/swarm_spec_setting.h"

enum {
    PICK_FROM = 30000, /* Swarm's range for ports without a number */
    PICK_TO = 32767,
};

/* --- networks --------------------------------------------------------------------------------- */

static json_t *show_networks(const struct swarm_scope *scope, const struct spec *spec)
{
    json_t *list = json_array();
    if (spec->options.network_host)
        json_array_append_new(
            list,
            json_pack("{ss}", "Target", swarm_named_id(scope->daemon, "network", "host").text));
    for (size_t i = 0; i < spec->networks_n; i++) {
        const struct attachment *a = &spec->networks[i];
        cleanup_free char *name = attachment_network(scope->stack, a);
        cleanup_of(network) struct network network = {0};
        bool known = store_find(scope->daemon->store, TABLE_NETWORK, name, &network) == 0;
        struct swarm_id id = swarm_id(scope->daemon, TABLE_NETWORK, network.id);
        json_t *json = json_pack("{ss}", "Target", known ? id.text : name);
        if (a->aliases_n > 0)
            swarm_json_put(json, "Aliases", docker_json_strings(a->aliases, a->aliases_n));
        json_array_append_new(list, json);
    }
    return list;
}

static bool is_builtin(struct swarm_reading *r, const char *target, const char *name)
{
    return str_equal(target, name) ||
           str_equal(target, swarm_named_id(r->scope->daemon, "network", name).text);
}

/* Attach to the network of row name @name. Fixed addresses in it stay. */
static void attach(struct swarm_reading *r, const char *name, json_t *aliases)
{
    struct attachment *a = &r->spec->networks[r->spec->networks_n++];
    cleanup_free char *prefix = str_printf("%s_", r->scope->stack);
    json_auto_t *names = json_array();
    for (size_t i = 0; i < r->stored->networks_n && !a->network; i++) {
        cleanup_free char *old = attachment_network(r->scope->stack, &r->stored->networks[i]);
        if (str_equal(old, name))
            record_copy(&attachment_type, &r->stored->networks[i], a);
    }
    if (!a->network) {
        a->full = !str_starts(name, prefix) || !name_is_valid(name + strlen(prefix));
        a->network = str_copy(a->full ? name : name + strlen(prefix));
    }
    for (size_t i = 0; i < json_array_size(aliases); i++)
        if (!str_equal(swarm_json_text(json_array_get(aliases, i), "", r->err), r->scope->service))
            json_array_append(names, json_array_get(aliases, i));
    swarm_json_strings(names, "", &a->aliases, &a->aliases_n, r->err);
}

/* In Swarm a service without a network still has ports and a way out. Here that takes a network. */
static void attach_default(struct swarm_reading *r)
{
    cleanup_free char *name = str_printf("%s_default", r->scope->stack);
    cleanup_of(network) struct network network = {0};
    json_auto_t *needed = json_pack("[s]", "default");
    if (store_find(r->scope->daemon->store, TABLE_NETWORK, name, &network) < 0)
        swarm_json_strings(needed, "", &r->deploy->networks, &r->deploy->networks_n, r->err);
    attach(r, name, NULL);
}

/* IDs can be guessed, and would give away the name. So another stack's network is found only by its
 * name, or if the service is in it already. The deploy decides whether it may join. */
static int find_network(struct swarm_reading *r, const char *target, struct network *ret)
{
    struct daemon *d = r->scope->daemon;
    if (store_find(d->store, TABLE_NETWORK, target, ret) == 0)
        return 0;
    for (size_t i = 0; i < r->stored->networks_n; i++) {
        cleanup_free char *name = attachment_network(r->scope->stack, &r->stored->networks[i]);
        if (store_find(d->store, TABLE_NETWORK, name, ret) < 0)
            continue;
        if (str_equal(swarm_id(d, TABLE_NETWORK, ret->id).text, target))
            return 0;
        record_release(&network_type, ret);
    }
    return swarm_find_for(d, r->scope->caller, TABLE_NETWORK, target, ret, r->err);
}

static void take_networks(struct swarm_reading *r, json_t *value)
{
    const size_t n = json_array_size(swarm_json_list(value, "", r->err));
    PART_RENEW(attachment, r->spec->networks, n + 1);
    r->spec->options.network_host = false;
    for (size_t i = 0; i < n && r->err->code == 0; i++) {
        json_t *json = json_array_get(value, i);
        const char *target = swarm_json_text(json, "Target", r->err);
        cleanup_of(network) struct network network = {0};
        if (!swarm_json_is_empty(swarm_json_at(json, "DriverOpts", r->err)))
            swarm_warn(r, "a network's DriverOpts are ignored by Wherry");
        if (is_builtin(r, target, "host"))
            r->spec->options.network_host = true;
        else if (is_builtin(r, target, "bridge"))
            attach_default(r);
        else if (!is_builtin(r, target, "none") && r->err->code == 0 &&
                 find_network(r, target, &network) == 0)
            attach(r, network.name, swarm_json_list(json, "Aliases", r->err));
    }
    if (n == 0 && !*str_or_empty(r->spec->network_of))
        attach_default(r);
}

/* --- ports ------------------------------------------------------------------------------------ */

json_t *swarm_ports(const struct spec *spec, bool picked)
{
    json_t *list = json_array();
    for (size_t i = 0; i < spec->ports_n; i++) {
        const struct port_spec *p = &spec->ports[i];
        json_t *json =
            json_pack("{ss sI ss}", "Protocol", protocol_names[p->protocol], "TargetPort",
                      (json_int_t)p->target, "PublishMode", port_mode_names[p->mode]);
        if (picked || !p->pick_from)
            swarm_json_put(json, "PublishedPort", json_integer(p->published));
        json_array_append_new(list, json);
    }
    return list;
}

static json_t *show_ports(const struct swarm_scope *scope, const struct spec *spec)
{
    (void)scope;
    return swarm_ports(spec, false);
}

/* Docker has no word for a port's address, and a port must not open on all of them by that. Clients
 * also merge ports that differ in nothing else. False: @port is a new one. */
static bool keep_ports(struct swarm_reading *r, const struct port_spec *port, bool *kept)
{
    bool any = false;
    for (size_t i = 0; i < r->stored->ports_n; i++) {
        struct port_spec old = r->stored->ports[i]; /* borrowed */
        if (old.protocol != port->protocol || old.target != port->target ||
            (port->published ? old.published != port->published : !old.pick_from))
            continue;
        old.mode = port->mode;
        if (!kept[i])
            record_copy(&port_spec_type, &old, &r->spec->ports[r->spec->ports_n++]);
        any = kept[i] = true;
    }
    return any;
}

static void take_ports(struct swarm_reading *r, json_t *value)
{
    const size_t n = json_array_size(swarm_json_list(value, "", r->err));
    cleanup_free bool *kept = mem_alloc(r->stored->ports_n, sizeof(*kept));
    PART_RENEW(port_spec, r->spec->ports, n + r->stored->ports_n);
    for (size_t i = 0; i < n; i++) {
        json_t *json = json_array_get(value, i);
        struct port_spec port = {
            .protocol = (enum protocol)swarm_json_choice(json, "Protocol", protocol_names, r->err),
            .mode = (enum port_mode)swarm_json_choice(json, "PublishMode", port_mode_names, r->err),
            .target = swarm_json_number(json, "TargetPort", r->err),
            .published = swarm_json_number(json, "PublishedPort", r->err)};
        if (port.published == 0) {
            port.pick_from = PICK_FROM;
            port.pick_to = PICK_TO;
        }
        if (!keep_ports(r, &port, kept))
            r->spec->ports[r->spec->ports_n++] = port;
    }
}

static const char *const endpoint_words[] = {
    [ENDPOINT_DEFAULT] = "vip", [ENDPOINT_DNSRR] = "dnsrr", [ENDPOINT_VIP] = "vip", NULL};

const struct swarm_part swarm_network_parts[] = {SWARM_NETWORK_FIELDS(SWARM_PART){0}};
