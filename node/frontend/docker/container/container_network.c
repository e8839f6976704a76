/* SPDX-License-Identifier: Apache-2.0 */
/* The networks, links and published ports of a container. */
#include "base/list.h"
#include "base/net/netip.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/container/docker_mac.h"
#include "node/frontend/docker/swarm/docker_network.h"
#include "runtime/net/network.h"
#include "store/network/network_gateway.h"

enum {
    PICK_FROM = 30000,
    PICK_TO = 32767,
    PORTS_MAX = 20000,
};

/* "CONTAINER[:ALIAS]" */
static void read_links(const json_t *json, const char *path, struct spec *spec, struct err *err)
{
    const json_t *item, *list = swarm_json_list(json, path, err);
    swarm_json_expect_strings(json, path, err);
    JSON_EACH (item, list) {
        const char *text = docker_json_string(item, ""), *alias = strrchr(text, ':');
        text += *text == '/';
        if (alias && strchr(alias, '/'))
            alias = strrchr(alias, '/');
        if (alias)
            LIST_ADD(spec->links) = (struct pair){
                str_copy(alias + 1), str_printf("%.*s", (int)strcspn(text, ":"), text)};
    }
}

/* The name of the network that @text names, or whose id it begins. NULL: there is none. */
static char *network_name(struct daemon *d, const char *text)
{
    cleanup_of(network) struct network network = {0};
    struct err err;
    if (!*text || str_equal(text, "default") ||
        str_equal(docker_network_builtin(d, text), SOLO_NETWORK))
        return str_copy(SOLO_NETWORK);
    return swarm_find(d, TABLE_NETWORK, text, &network, &err) == 0 ? steal(&network.name) : NULL;
}

struct attachment *docker_attachment(const struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->networks_n; i++)
        if (str_equal(spec->networks[i].network, name))
            return &spec->networks[i];
    return NULL;
}

void docker_endpoint_warn(const json_t *endpoint, json_t *warnings)
{
    static const char *const ignored[] = {"IPAMConfig.LinkLocalIPs", "DriverOpts", "GwPriority"};
    for (size_t i = 0; i < ARRAY_SIZE(ignored); i++)
        if (!swarm_json_is_empty(docker_json_get(endpoint, ignored[i])))
            json_array_append_new(warnings, json_sprintf("Wherry ignores %s", ignored[i]));
}

int docker_endpoint_read(struct docker_request *q, const char *text, const json_t *endpoint,
                         struct spec *spec, struct err *err)
{
    cleanup_free char *name = network_name(q->daemon, text);
    struct attachment a = {.full = true};
    if (!name)
        return err_set(err, ERR_NOTFOUND, "network %.130s not found", text);
    if (docker_attachment(spec, name))
        return 0;
    a.network = steal(&name);
    a.address = str_copy(swarm_json_text(endpoint, "IPAMConfig.IPv4Address", err));
    a.address6 = str_copy(swarm_json_text(endpoint, "IPAMConfig.IPv6Address", err));
    swarm_json_expect_strings(endpoint, "Aliases", err);
    docker_json_read_strings(swarm_json_list(endpoint, "Aliases", err), &a.aliases, &a.aliases_n);
    docker_mac_read(q->daemon, endpoint, &a, err);
    LIST_ADD(spec->networks) = a;
    read_links(endpoint, "Links", spec, err);
    return 0;
}

/* @key is "80/tcp"; the HostPort of @binding is "8080", "8000-8010" or empty. */
static int read_port(const char *key, const json_t *binding, struct spec *spec, struct err *err)
{
    const char *ip = swarm_json_text(binding, "HostIp", err),
               *host = swarm_json_text(binding, "HostPort", err);
    char *protocol, *end, text[INET6_ADDRSTRLEN];
    struct in6_addr address;
    struct port_spec port = {.target = strtol(key, &protocol, 10)};
    long first = strtol(host, &end, 10), last = *end == '-' ? strtol(end + 1, &end, 10) : first;
    bool all = !*ip || str_equal(ip, "0.0.0.0") || str_equal(ip, "::");
    port.protocol = str_equal(protocol, "/udp") ? PROTOCOL_UDP : PROTOCOL_TCP;
    if (*protocol && port.protocol == PROTOCOL_TCP && !str_equal(protocol, "/tcp"))
        return err_set(err, ERR_INVALID,
                       "invalid port %.40s: only tcp and udp ports can be published", key);
    if (*end || first < 0 || last < first || last > 65535 || port.target < 1 ||
        port.target > 65535 || (!all && !netip_parse(ip, &address)))
        return err_set(err, ERR_INVALID, "invalid port specification: %.50s:%.20s:%.20s", ip, host,
                       key);
    if (spec->solo.ports_n == PORTS_MAX)
        return err_set(err, ERR_INVALID, "too many published ports (limit %d)", PORTS_MAX);
    if (first > 0 && first == last) {
        port.published = first;
    } else {
        port.pick_from = first ? first : PICK_FROM;
        port.pick_to = first ? last : PICK_TO;
    }
    port.host_ip = all ? NULL : str_copy(netip_text(&address, text));
    /* Once for 0.0.0.0 and once for "::" is the same here. */
    if (all && spec->solo.ports_n > 0 &&
        record_equal(&port_spec_type, &port, &spec->solo.ports[spec->solo.ports_n - 1]))
        return 0;
    LIST_ADD(spec->solo.ports) = port;
    return 0;
}

static int read_ports(const json_t *body, struct spec *spec, struct err *err)
{
    json_t *bound = swarm_json_map(body, "HostConfig.PortBindings", err);
    json_t *rest = swarm_json_flag(body, "HostConfig.PublishAllPorts", err)
                       ? docker_json_get(body, "ExposedPorts")
                       : NULL;
    const json_t *item;
    for (void *at = json_object_iter(bound); at; at = json_object_iter_next(bound, at)) {
        JSON_EACH (item, swarm_json_list(json_object_iter_value(at), "", err))
            if (read_port(json_object_iter_key(at), item, spec, err) < 0)
                return err->code;
    }
    for (void *at = json_object_iter(rest); at; at = json_object_iter_next(rest, at))
        if (json_array_size(json_object_get(bound, json_object_iter_key(at))) == 0 &&
            read_port(json_object_iter_key(at), NULL, spec, err) < 0)
            return err->code;
    return 0;
}

int docker_networks_read(struct docker_request *q, struct spec *spec, struct err *err)
{
    const char *mode = swarm_json_text(q->body, "HostConfig.NetworkMode", err);
    const char *builtin = docker_network_builtin(q->daemon, mode);
    json_t *all = swarm_json_map(q->body, "NetworkingConfig.EndpointsConfig", err);
    spec->options.network_host = str_equal(builtin, "host");
    if (spec->options.network_host || str_equal(builtin, "none") ||
        str_starts(mode, "container:") || swarm_json_flag(q->body, "NetworkDisabled", err))
        return 0;
    for (void *at = json_object_iter(all); at; at = json_object_iter_next(all, at))
        if (docker_endpoint_read(q, json_object_iter_key(at), json_object_iter_value(at), spec,
                                 err) < 0)
            return err->code;
    bool named = *mode && !str_equal(mode, "default");
    if ((named || spec->networks_n == 0) && docker_endpoint_read(q, mode, NULL, spec, err) < 0)
        return err->code;
    cleanup_free char *primary = network_name(q->daemon, mode);
    struct attachment *first = docker_attachment(spec, primary);
    if (spec->networks_n > 0) /* before API 1.44, clients send the MAC address here */
        docker_mac_read(q->daemon, q->body, first ? first : spec->networks, err);
    read_links(q->body, "HostConfig.Links", spec, err);
    return read_ports(q->body, spec, err);
}

static int prefix_length(const char *prefix)
{
    const char *slash = strchr(str_or_empty(prefix), '/');
    return slash ? (int)strtol(slash + 1, NULL, 10) : 0;
}

static json_t *show_gateway(const struct network *network, bool six)
{
    struct in6_addr address;
    char text[INET6_ADDRSTRLEN];
    if (network_gateway(network, six, &address))
        return json_string(netip_text(&address, text));
    return json_string(six ? "" : NETWORK_GATEWAY);
}

/* A link counts in all networks of its container. Those of "bridge" are in HostConfig. */
static json_t *show_links(const struct spec *spec, const struct network *network)
{
    if (spec->links_n == 0 || !spec_is_standalone(spec) || str_equal(network->name, SOLO_NETWORK))
        return json_null();
    json_t *links = json_array();
    for (size_t i = 0; i < spec->links_n; i++)
        json_array_append_new(links,
                              json_sprintf("%s:%s", spec->links[i].value, spec->links[i].key));
    return links;
}

/* Compose 1 connects a container again unless its short id is among the aliases. */
static void show_endpoint(struct daemon *d, const struct docker_container *c, size_t i,
                          json_t *networks)
{
    const struct task_address *at = &c->task.addresses[i];
    const struct attachment *a = &c->spec.networks[i];
    cleanup_of(network) struct network network = {0};
    char id[DOCKER_ID_TEXT], endpoint[DOCKER_ID_TEXT];
    if (store_get(d->store, TABLE_NETWORK, at->network_id, &network) < 0)
        return;
    json_t *aliases = docker_json_strings(a->aliases, a->aliases_n);
    json_array_append_new(aliases, spec_is_standalone(&c->spec)
                                       ? json_sprintf("%.12s", c->id)
                                       : docker_json_text(c->task.service));
    json_t *fixed =
        *str_or_empty(a->address) || *str_or_empty(a->address6)
            ? json_pack("{ss* ss*}", "IPv4Address", a->address, "IPv6Address", a->address6)
            : NULL;
    docker_container_id(d, "network", network.id, id);
    docker_container_id(d, c->id, network.id, endpoint);
    json_object_set_new(
        networks, network.name,
        json_pack("{ss ss so so? so so si so si so so ss}", "NetworkID", id, "EndpointID", endpoint,
                  "Aliases", aliases, "IPAMConfig", fixed, "Links", show_links(&c->spec, &network),
                  "IPAddress", docker_json_text(at->address), "IPPrefixLen",
                  prefix_length(network.prefix), "GlobalIPv6Address",
                  docker_json_text(at->address6), "GlobalIPv6PrefixLen",
                  prefix_length(network.prefix6), "Gateway", show_gateway(&network, false),
                  "IPv6Gateway", show_gateway(&network, true), "MacAddress",
                  docker_mac_show(d, c, i).text));
}

const char *docker_network_mode(const struct docker_container *c)
{
    json_auto_t *given =
        c->spec.networks_n == 0 ? json_loads(str_or_empty(c->spec.solo.given), 0, NULL) : NULL;
    if (c->spec.options.network_host)
        return "host";
    return str_equal(docker_json_string(given, "HostConfig.NetworkMode"), "none") ? "none" : NULL;
}

json_t *docker_networks_show(struct daemon *d, const struct docker_container *c, json_t *exposed)
{
    json_t *networks = json_object(), *ports = json_object();
    for (size_t i = 0; i < c->task.addresses_n && i < c->spec.networks_n; i++)
        show_endpoint(d, c, i, networks);
    const char *mode = docker_network_mode(c);
    if (mode)
        json_object_set_new(networks, mode,
                            json_pack("{ss ss sn sn sn ss si ss si ss ss ss}", "NetworkID",
                                      swarm_named_id(d, "network", mode).text, "EndpointID", "",
                                      "Aliases", "IPAMConfig", "Links", "IPAddress", "",
                                      "IPPrefixLen", 0, "GlobalIPv6Address", "",
                                      "GlobalIPv6PrefixLen", 0, "Gateway", "", "IPv6Gateway", "",
                                      "MacAddress", ""));
    for (void *at = json_object_iter(exposed); at; at = json_object_iter_next(exposed, at))
        json_object_set_new(ports, json_object_iter_key(at), json_null());
    for (size_t i = 0; i < c->spec.ports_n; i++) {
        const struct port_spec *p = &c->spec.ports[i];
        cleanup_free char *key =
            str_printf("%" PRId64 "/%s", p->target, protocol_names[p->protocol]);
        if (json_array_size(json_object_get(ports, key)) == 0)
            json_object_set_new(ports, key, json_array());
        json_array_append_new(json_object_get(ports, key),
                              json_pack("{ss so}", "HostIp",
                                        *str_or_empty(p->host_ip) ? p->host_ip : "0.0.0.0",
                                        "HostPort", json_sprintf("%" PRId64, p->published)));
    }
    return json_pack("{so so ss ss ss}", "Networks", networks, "Ports", ports, "IPAddress",
                     docker_json_string(networks, SOLO_NETWORK ".IPAddress"), "Gateway",
                     docker_json_string(networks, SOLO_NETWORK ".Gateway"), "MacAddress",
                     docker_json_string(networks, SOLO_NETWORK ".MacAddress"));
}
