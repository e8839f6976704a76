/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/docker_mac.h"

#include "node/frontend/docker/common/swarm_json.h"
#include "runtime/net/netname.h"
#include "store/level.h"

enum {
    MAC_LEVEL = 10,
};

/* Tools recreate a container from its own inspect. A copy that kept the MAC derived from an IP
 * address would later clash with the container that gets this address. */
static bool is_only_reported(const json_t *endpoint, const uint8_t mac[MAC_ADDRESS_BYTES])
{
    struct in6_addr address;
    uint8_t derived[MAC_ADDRESS_BYTES];
    if (!netip_parse(docker_json_string(endpoint, "IPAddress"), &address) || !netip_is4(&address))
        return false;
    netname_lan_mac(&address, derived);
    return memcmp(mac, derived, sizeof(derived)) == 0;
}

void docker_mac_read(struct daemon *d, const json_t *json, struct attachment *attachment,
                     struct err *err)
{
    const char *given = swarm_json_text(json, "MacAddress", err);
    uint8_t mac[MAC_ADDRESS_BYTES];
    char text[MAC_ADDRESS_TEXT];
    if (!*given)
        return;
    if (!mac_address_parse(given, mac))
        swarm_json_refuse(err,
                          "invalid MAC address '%.40s': expected a unicast address such as "
                          "02:42:ac:11:00:02",
                          given);
    else if (!attachment->mac && store_level(d->store) >= MAC_LEVEL && !is_only_reported(json, mac))
        attachment->mac = str_copy(mac_address_text(mac, text));
}

static bool is_macvlan(struct daemon *d, const char *stack, const struct attachment *attachment)
{
    cleanup_free char *name = attachment_network(stack, attachment);
    cleanup_of(network) struct network row = {0};
    return store_find(d->store, TABLE_NETWORK, name, &row) == 0 && row.lan.on;
}

void docker_mac_warn(struct daemon *d, const json_t *json, const struct spec *spec,
                     json_t *warnings)
{
    const char *why = NULL;
    uint8_t mac[MAC_ADDRESS_BYTES];
    char text[MAC_ADDRESS_TEXT];
    if (!mac_address_parse(docker_json_string(json, "MacAddress"), mac))
        return;
    mac_address_text(mac, text);
    if (store_level(d->store) < MAC_LEVEL)
        why = "it requires version 0.10 on all nodes";
    else if (spec->networks_n == 0)
        why = "the container has no interface of its own";
    if (why)
        json_array_append_new(warnings, json_sprintf("MAC address %s is ignored: %s", text, why));
}

struct docker_mac docker_mac_show(struct daemon *d, const struct docker_container *c, size_t i)
{
    struct docker_mac shown = {""};
    uint8_t mac[MAC_ADDRESS_BYTES];
    struct in6_addr address;
    if (i >= c->spec.networks_n || i >= c->task.addresses_n)
        return shown;
    const struct attachment *attachment = &c->spec.networks[i];
    const bool macvlan = is_macvlan(d, c->task.stack, attachment);
    if (!mac_address_parse(attachment->mac, mac)) {
        if (c->task.state != TASK_RUNNING)
            return shown;
        if (macvlan && netip_parse(str_or_empty(c->task.addresses[i].address), &address))
            netname_lan_mac(&address, mac);
        else
            netname_inner_mac(c->local, mac);
    }
    mac_address_text(mac, shown.text);
    return shown;
}
