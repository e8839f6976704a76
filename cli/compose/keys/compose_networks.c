/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_reader.h"

#include "base/base.h"
#include "base/dockerfile/recipe.h"
#include "base/net/netip.h"
#include "store/network/network_gateway.h"
#include "store/network/task_network.h"

#include <arpa/inet.h>

/* --- of a service -------------------------------------------------------------------------- */

static struct attachment *attach(struct reader *r, struct compose_draft *draft, const char *name,
                                 const struct yaml *at)
{
    struct spec *spec = &draft->service->spec;
    for (size_t i = 0; i < spec->networks_n; i++)
        if (strcmp(spec->networks[i].network, name) == 0) {
            compose_error(r, at, "network '%.64s' is listed twice", name);
            return NULL;
        }
    if (spec->networks_n == COMPOSE_NETWORKS_MAX) {
        compose_limit_error(r, at, "too many networks (limit %d)", COMPOSE_NETWORKS_MAX);
        return NULL;
    }
    struct attachment *attachment = &LIST_ADD(spec->networks);
    *attachment = (struct attachment){.network = str_copy(name)};
    compose_use(&r->network_uses, draft, name, at);
    return attachment;
}

static void read_aliases(struct reader *r, const struct yaml *value, void *object)
{
    struct attachment *attachment = object;
    if (!compose_is_list(r, value, "a list of names"))
        return;
    for (size_t i = 0; i < value->n && i < COMPOSE_NETWORKS_MAX; i++) {
        char *text = compose_text(r, value->items[i]);
        if (!text)
            continue;
        if (!*text) {
            free(text);
            continue;
        }
        if (strchr(text, '*'))
            compose_warn(r, value->items[i],
                         "aliases do not support wildcards; use 'wherry network dns add' instead");
        else
            compose_check_name(r, value->items[i], text);
        compose_strings_add(&attachment->aliases, &attachment->aliases_n, text);
    }
    if (value->n > COMPOSE_NETWORKS_MAX)
        compose_error(r, value, "too many aliases (limit %d)", COMPOSE_NETWORKS_MAX);
}

static void read_ipv4_address(struct reader *r, const struct yaml *value, void *object)
{
    struct attachment *attachment = object;
    struct in_addr address;
    compose_read_text(r, value, &attachment->address);
    if (attachment->address && inet_pton(AF_INET, attachment->address, &address) != 1)
        compose_error(r, value, "invalid IPv4 address '%.64s'", attachment->address);
}

static void read_ipv6_address(struct reader *r, const struct yaml *value, void *object)
{
    struct attachment *attachment = object;
    struct in6_addr address;
    char text[INET6_ADDRSTRLEN];
    compose_read_text(r, value, &attachment->address6);
    if (!attachment->address6)
        return;
    if (!netip_parse(attachment->address6, &address) || netip_is4(&address)) {
        compose_error(r, value, "invalid IPv6 address '%.64s'", attachment->address6);
        return;
    }
    free(attachment->address6);
    attachment->address6 = str_copy(netip_text(&address, text));
}

static void read_interface_name(struct reader *r, const struct yaml *value, void *object)
{
    struct attachment *attachment = object;
    cleanup_free char *name = value->kind == YAML_SCALAR ? compose_text(r, value) : NULL;
    if (task_network_is_interface_name(name))
        attachment->interface = steal(&name);
    else if (*str_or_empty(name))
        compose_warn(r, value,
                     "'interface_name' is ignored: expected up to 15 letters, digits, '-', '_' and "
                     "'.', such as eth1");
}

static const struct compose_key attachment_keys[] = {
    {"aliases", .read = read_aliases},
    {"interface_name", .read = read_interface_name},
    {"ipv4_address", .read = read_ipv4_address},
    {"ipv6_address", .read = read_ipv6_address},
    {"link_local_ips", .state = KEY_IGNORED},
    {"mac_address", .state = KEY_NOTED}, /* compose_mac_settle */
    {"driver_opts", .state = KEY_IGNORED},
    {"priority", .state = KEY_NOTED},
    {"gw_priority", .state = KEY_IGNORED},
};

void compose_read_attachments(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    if (value->kind == YAML_NULL)
        return;
    draft->networks = value;
    if (value->kind == YAML_MAP) {
        for (size_t i = 0; i < value->n; i++) {
            const struct yaml_pair *pair = &value->pairs[i];
            size_t before = compose_enter(r, pair->key->text);
            struct attachment *attachment = attach(r, draft, pair->key->text, pair->key);
            if (attachment)
                compose_section(r, pair->value, attachment_keys, ARRAY_SIZE(attachment_keys),
                                attachment);
            compose_leave(r, before);
        }
        return;
    }
    if (!compose_is_list(r, value, "a list or a mapping of networks"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        cleanup_free char *text = compose_text(r, value->items[i]);
        if (text)
            attach(r, draft, text, value->items[i]);
    }
}

static void share_network(struct reader *r, struct spec *spec, const char *service)
{
    const struct yaml *mode = yaml_get(yaml_get(r->services, service), "network_mode");
    cleanup_free char *text = mode && mode->kind == YAML_SCALAR ? compose_text(r, mode) : NULL;
    spec->network_of = str_copy(service);
    spec->shares_host_network = spec->options.network_host = str_equal(text, "host");
}

void compose_read_network_mode(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    draft->network_mode = value;
    cleanup_free char *text = compose_text(r, value);
    if (text && strcmp(text, "host") == 0)
        draft->service->spec.options.network_host = true;
    else if (text && str_starts(text, "service:") && text[strlen("service:")] != '\0')
        share_network(r, &draft->service->spec, text + strlen("service:"));
    else if (text && str_starts(text, "container:") && text[strlen("container:")] != '\0')
        draft->network_container = str_copy(text + strlen("container:"));
    else if (text && (strcmp(text, "bridge") == 0 || strcmp(text, "default") == 0))
        draft->network_bridge = true;
    else if (text && strcmp(text, "none") != 0 && content_name_is_valid(text))
        draft->network_name = steal(&text);
    else if (text && strcmp(text, "none") != 0)
        compose_error(r, value,
                      "invalid network_mode '%.64s': expected host, none, service:NAME, "
                      "container:NAME or the name of a network",
                      text);
}

void compose_settle_networks(struct reader *r, struct compose_draft *draft)
{
    struct spec *spec = &draft->service->spec;
    if (draft->network_mode && spec->networks_n > 0)
        compose_error(r, draft->network_mode, "networks and network_mode cannot be used together");
    if (spec->options.network_host && spec->ports_n > 0) {
        compose_warn(
            r, yaml_get(draft->node, "ports"),
            "'ports' is ignored with network_mode host: the program listens directly on the host");
        record_free_list(&port_spec_type, steal(&spec->ports), spec->ports_n);
        spec->ports_n = 0;
    }
    if (draft->network_bridge)
        compose_warn(
            r, draft->network_mode,
            "network_mode: nodes have no default bridge; using the stack's default network");
    if ((!draft->network_mode || draft->network_bridge) && spec->networks_n == 0)
        attach(r, draft, "default", draft->key);
    if (draft->network_name)
        LIST_ADD(spec->networks) =
            (struct attachment){.network = str_copy(draft->network_name), .full = true};
    spec->container_name = str_copy(draft->container_alias);
    if (!draft->container_alias || strcmp(draft->container_alias, draft->service->name) == 0)
        return;
    for (size_t i = 0; i < spec->networks_n; i++)
        compose_strings_add(&spec->networks[i].aliases, &spec->networks[i].aliases_n,
                            str_copy(draft->container_alias));
}

/* --- the top level ------------------------------------------------------------------------- */

static struct deploy_network *network_of(void *object)
{
    return &((struct compose_network *)object)->network;
}

static struct compose_refusal *refusal_of(void *object)
{
    return &((struct compose_network *)object)->refusal;
}

static void read_driver(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (text && strcmp(text, "macvlan") == 0)
        network_of(object)->lan.on = true;
    else if (text && strcmp(text, "bridge") != 0 && strcmp(text, "default") != 0 &&
             strcmp(text, "overlay") != 0)
        compose_refuse_if_used(
            r, refusal_of(object), value,
            str_printf("driver '%.64s' is not supported; use macvlan, bridge or overlay (the last "
                       "two are equivalent)",
                       text));
}

static void read_network_labels(struct reader *r, const struct yaml *value, void *object)
{
    struct deploy_network *network = network_of(object);
    compose_read_label_pairs(r, value, &network->labels, &network->labels_n);
}

static void read_name(struct reader *r, const struct yaml *value, void *object)
{
    struct deploy_network *network = network_of(object);
    compose_read_text(r, value, &network->name);
    if (network->name && !content_name_is_valid(network->name))
        compose_error(r, value,
                      "invalid network name '%.100s': use letters, digits, '.', '_' and '-'",
                      network->name);
    network->full = network->name != NULL;
}

/* true, or as older files have it {name: NAME}. */
static const struct compose_key external_keys[] = {
    {"name", .read = read_name},
};

static void read_external(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_network *def = object;
    def->external = true;
    if (value->kind == YAML_MAP)
        compose_section(r, value, external_keys, ARRAY_SIZE(external_keys), object);
    else
        compose_read_bool(r, value, &def->external);
}

static void read_subnet(struct reader *r, const struct yaml *value, void *object)
{
    struct deploy_network *network = network_of(object);
    struct network_prefix range;
    char *text = NULL;
    compose_read_text(r, value, &text);
    if (!text)
        return;
    char **to = strchr(text, ':') ? &network->prefix6 : &network->prefix;
    if (!netprefix_parse(text, &range))
        compose_error(
            r, value,
            "invalid subnet '%.64s': expected a prefix such as 172.28.0.0/16 or fd00:28::/64",
            text);
    else if (*to)
        compose_error(r, value, "a network can have only one IPv4 subnet and one IPv6 subnet");
    else
        *to = steal(&text);
    free(text);
}

static void read_ip_range(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (text && strchr(text, ':')) {
        compose_warn(r, value,
                     "is ignored for IPv6: IPv6 addresses are derived from the IPv4 addresses");
        return;
    }
    compose_read_text(r, value, &network_of(object)->ip_range);
}

static void read_gateway(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_network *def = object;
    cleanup_free char *text = compose_text(r, value);
    if (text && strchr(text, ':')) {
        if (!str_ends(text, "::1"))
            compose_warn(r, value,
                         "is ignored for IPv6: the gateway is the subnet's first address");
        return;
    }
    def->gateway_at = value;
    free(def->network.lan.gateway);
    def->network.lan.gateway = steal(&text);
}

static const struct compose_key range_keys[] = {
    {"subnet", .read = read_subnet},
    {"ip_range", .read = read_ip_range},
    {"gateway", .read = read_gateway},
    {"aux_addresses", KEY_IGNORED, .advice = "keep those addresses outside ip_range"},
};

static void read_ranges(struct reader *r, const struct yaml *value, void *object)
{
    if (!compose_is_list(r, value, "a list of ranges"))
        return;
    for (size_t i = 0; i < value->n; i++)
        compose_section(r, value->items[i], range_keys, ARRAY_SIZE(range_keys), object);
}

static void read_ipam_driver(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = compose_text(r, value);
    if (text && strcmp(text, "default") != 0)
        compose_refuse_if_used(r, refusal_of(object), value,
                               str_printf("'%.64s' must be default", text));
}

static const struct compose_key ipam_keys[] = {
    {"driver", .read = read_ipam_driver},
    {"config", .read = read_ranges},
    {"options", .state = KEY_IGNORED},
};

static void read_driver_opts(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_network *def = object;
    const struct yaml *mode = value->kind == YAML_MAP ? yaml_get(value, "macvlan_mode") : NULL;
    const struct yaml *parent = value->kind == YAML_MAP ? yaml_get(value, "parent") : NULL;
    if (value->kind == YAML_MAP && value->n > 0)
        def->options_at = value;
    if (parent)
        compose_read_text(r, parent, &def->network.lan.parent);
    cleanup_free char *text = mode ? compose_text(r, mode) : NULL;
    if (text && strcmp(text, "bridge") != 0)
        compose_refuse_if_used(
            r, &def->refusal, mode,
            str_printf("macvlan_mode '%.40s' is not supported; use bridge", text));
}

/* The first address is the gateway anyway, and needs no label that would change the network. */
static void settle_gateway(struct reader *r, const struct yaml *at, struct deploy_network *network)
{
    cleanup_free char *text = at ? compose_text(r, at) : NULL;
    struct network_prefix subnet;
    struct in6_addr gateway;
    if (!*str_or_empty(text))
        return;
    if (!netip_parse(text, &gateway) || !netprefix_parse(str_or_empty(network->prefix), &subnet) ||
        !netprefix_contains(&subnet, &gateway)) {
        compose_warn(r, at, "this gateway is ignored: it is not an address in the subnet");
        return;
    }
    const struct in6_addr first = netip_plus(&subnet.address, 1);
    if (network->internal)
        compose_warn(r, at, "the tasks of an internal network cannot reach its gateway");
    if (!netip_equal(&gateway, &first))
        recipe_set(&network->labels, &network->labels_n, NETWORK_GATEWAY_LABEL, text);
}

/* What only the machines' own link has. MTU follows the path elsewhere, and a network between
 * members is no bridge. */
static void settle_lan(struct reader *r, const struct yaml *at, struct compose_network *def)
{
    struct deploy_network *network = &def->network;
    if (network->lan.on) {
        if (!*str_or_empty(network->prefix))
            compose_refuse_if_used(r, &def->refusal, at,
                                   str_copy("a macvlan network requires the subnet of the nodes' "
                                            "physical network under ipam"));
        if (network->internal)
            compose_refuse_if_used(
                r, &def->refusal, at,
                str_copy("a macvlan network does not support internal: omit the gateway instead"));
        if (network->ipv6) {
            compose_warn(
                r, at,
                "'enable_ipv6', the IPv6 subnet and 'ipv6_address' are ignored: containers "
                "in a macvlan network get the IPv6 addresses that its routers advertise");
            network->ipv6 = false;
            def->ipv6_ignored = true;
            free(steal(&network->prefix6));
        }
        return;
    }
    if (def->options_at && yaml_get(def->options_at, "encrypted"))
        compose_warn(r, def->options_at,
                     "'driver_opts' is ignored: encryption is a setting of the cluster, see "
                     "'wherry network encrypt'");
    else if (def->options_at)
        compose_warn(r, def->options_at,
                     "'driver_opts' is ignored: these options only apply to Docker's drivers");
    settle_gateway(r, def->gateway_at, network);
    record_release(&lan_spec_type, &network->lan);
}

static void read_enable_ipv4(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_free char *text = value->kind == YAML_SCALAR ? compose_text(r, value) : NULL;
    (void)object;
    if (text && strcasecmp(text, "false") == 0)
        compose_warn(r, value, "is ignored: every network has IPv4");
}

static const struct compose_key network_keys[] = {
    {"driver", .read = read_driver},
    {"driver_opts", .read = read_driver_opts},
    {"ipam", SECTION(ipam_keys)},
    {"external", .read = read_external},
    {"internal", IN(struct compose_network, network.internal, VALUE_BOOL)},
    {"enable_ipv4", .read = read_enable_ipv4},
    {"enable_ipv6", IN(struct compose_network, network.ipv6, VALUE_BOOL)},
    {"attachable", IN(struct compose_network, network.attachable, VALUE_BOOL)},
    {"labels", .read = read_network_labels},
    {"name", .read = read_name},
};

static void read_network(struct reader *r, const struct yaml_pair *pair)
{
    struct compose_network *def = &LIST_ADD(r->network_defs);
    *def = (struct compose_network){.key = str_copy(pair->key->text)};
    compose_section(r, pair->value, network_keys, ARRAY_SIZE(network_keys), def);
    if (def->external && !def->network.full)
        def->network.full = true;
    if (!*str_or_empty(def->network.name))
        def->network.name = str_copy(def->key);
    if (*str_or_empty(def->network.ip_range) && !*str_or_empty(def->network.prefix))
        compose_error(r, pair->key, "ip_range requires a subnet");
    if (!def->external)
        settle_lan(r, pair->key, def);
    if (*str_or_empty(def->network.prefix6) && !def->network.ipv6) {
        compose_warn(r, pair->key, "the IPv6 subnet is ignored without 'enable_ipv6: true'");
        free(steal(&def->network.prefix6));
    }
}

void compose_read_networks(struct reader *r, const struct yaml *value)
{
    if (value->kind == YAML_NULL || !compose_is_map(r, value, "a mapping of networks"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        const struct yaml_pair *pair = &value->pairs[i];
        compose_check_name(r, pair->key, pair->key->text);
        size_t before = compose_enter(r, pair->key->text);
        read_network(r, pair);
        compose_leave(r, before);
    }
}

/* --- both ---------------------------------------------------------------------------------- */

/* The macvlan network of this file that @attachment is to, or NULL. */
static const struct compose_network *find_lan(const struct reader *r,
                                              const struct attachment *attachment)
{
    for (size_t i = 0; i < r->network_defs_n && !attachment->full; i++) {
        const struct compose_network *def = &r->network_defs[i];
        if (strcmp(def->key, attachment->network) == 0 && !def->external && def->network.lan.on)
            return def;
    }
    return NULL;
}

void compose_settle_lans(struct reader *r)
{
    for (size_t i = 0; i < r->drafts_n; i++) {
        struct compose_draft *draft = &r->drafts[i];
        const struct spec *spec = &draft->service->spec;
        size_t lans = 0;
        for (size_t k = 0; k < spec->networks_n; k++) {
            const struct compose_network *lan = find_lan(r, &spec->networks[k]);
            lans += lan != NULL;
            if (lan && lan->ipv6_ignored)
                free(steal(&spec->networks[k].address6));
        }
        if (lans > 0 && lans == spec->networks_n)
            attach(r, draft, "default", draft->key);
    }
}

static bool is_in(const struct spec *spec, const char *network)
{
    for (size_t i = 0; i < spec->networks_n; i++)
        if (str_equal(spec->networks[i].network, network))
            return true;
    return false;
}

static void settle_subnet(struct reader *r, const struct compose_network *def)
{
    const int64_t unusable = 3; /* the first two and the last */
    struct network_prefix range;
    int64_t needed = unusable;
    if (def->external || def->network.lan.on ||
        !netprefix_parse(str_or_empty(def->network.prefix), &range))
        return;
    for (size_t i = 0; i < r->drafts_n; i++) {
        const struct spec *spec = &r->drafts[i].service->spec;
        if (is_in(spec, def->key) && !mode_is_job(spec->mode))
            needed += (spec->autoscale.max ? spec->autoscale.max : spec->replicas) +
                      (spec->endpoint_mode != ENDPOINT_DNSRR);
    }
    if (needed <= INT64_C(1) << (NETIP_BITS - range.length))
        return;
    compose_warn(r, yaml_get(r->networks, def->key),
                 "subnet %s is too small for one address per service; using 'endpoint_mode: dnsrr'",
                 def->network.prefix);
    for (size_t i = 0; i < r->drafts_n; i++) {
        struct spec *spec = &r->drafts[i].service->spec;
        if (is_in(spec, def->key) && spec->endpoint_mode == ENDPOINT_DEFAULT)
            spec->endpoint_mode = ENDPOINT_DNSRR;
    }
}

void compose_settle_subnets(struct reader *r)
{
    for (size_t i = 0; i < r->network_defs_n; i++)
        settle_subnet(r, &r->network_defs[i]);
}
