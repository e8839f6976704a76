/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/wireguard/wg_device.h"

#include "base/base.h"

void wg_device_release(struct wg_device *device)
{
    for (size_t i = 0; i < device->peers_n; i++)
        free(device->peers[i].allowed);
    free(device->peers);
    explicit_bzero(device, sizeof(*device));
}

struct wg_peer *wg_device_add_peer(struct wg_device *device, const struct wireguard_key *key)
{
    struct wg_peer *peer = &LIST_ADD(device->peers);
    *peer = (struct wg_peer){.status.public_key = *key};
    return peer;
}

void wg_peer_allow(struct wg_peer *peer, const struct network_prefix *prefix)
{
    if (netprefix_is4(prefix) && prefix->length == NETIP_BITS)
        LIST_ADD(peer->allowed) = netip_to4(&prefix->address);
    else if (!netprefix_is4(prefix) && prefix->length && !peer->prefix6.length)
        peer->prefix6 = *prefix;
    else
        peer->allows_others = true;
}

static bool same_key(const struct wireguard_key *a, const struct wireguard_key *b)
{
    return memcmp(a->bytes, b->bytes, sizeof(a->bytes)) == 0;
}

/* A device stores the key with five bits fixed (RFC 7748, section 5). */
static bool same_private_key(const struct wireguard_key *a, const struct wireguard_key *b)
{
    const size_t last = WIREGUARD_KEY_BYTES - 1;
    return ((a->bytes[0] ^ b->bytes[0]) & 0xf8) == 0 &&
           ((a->bytes[last] ^ b->bytes[last]) & 0x3f) == 0 &&
           memcmp(a->bytes + 1, b->bytes + 1, last - 1) == 0;
}

static const struct wg_peer *find_present(const struct wg_device *device,
                                          const struct wireguard_key *key)
{
    for (size_t i = 0; i < device->peers_n; i++)
        if (same_key(&device->peers[i].status.public_key, key))
            return &device->peers[i];
    return NULL;
}

static bool is_wanted(const struct wireguard_config *config, const struct wireguard_key *key)
{
    for (size_t i = 0; i < config->peers_n; i++)
        if (same_key(&config->peers[i].public_key, key))
            return true;
    return false;
}

static bool is_allowed(const struct wg_peer *peer, struct in_addr address)
{
    for (size_t i = 0; i < peer->allowed_n; i++)
        if (peer->allowed[i].s_addr == address.s_addr)
            return true;
    return false;
}

static bool is_routed(const struct wireguard_config *config, struct in_addr address)
{
    for (size_t i = 0; i < config->peers_n; i++)
        for (size_t k = 0; k < config->peers[i].routes_n; k++)
            if (config->peers[i].routes[k].address.s_addr == address.s_addr)
                return true;
    return false;
}

/* Replacing a peer's addresses drops its packets for a moment. An address that moves needs no such
 * step: allowing it for the new peer takes it from the old one. */
static bool must_replace(const struct wg_peer *present, const struct wireguard_config *config)
{
    for (size_t i = 0; i < present->allowed_n; i++)
        if (!is_routed(config, present->allowed[i]))
            return true;
    return present->allows_others;
}

static bool same_prefix(const struct network_prefix *a, const struct network_prefix *b)
{
    return a->length == b->length && netip_equal(&a->address, &b->address);
}

static void compare_peer(const struct wg_device *device, const struct wireguard_config *config,
                         const struct wireguard_peer *wanted, struct wg_changes *changes)
{
    const struct wg_peer *present = find_present(device, &wanted->public_key);
    struct wg_peer_change change = {.public_key = wanted->public_key, .wanted = wanted};
    const bool new_prefix = !present || !same_prefix(&present->prefix6, &wanted->prefix6);
    change.replace_allowed =
        present && (must_replace(present, config) || (new_prefix && present->prefix6.length));
    change.add_allowed = new_prefix || change.replace_allowed;
    for (size_t i = 0; i < wanted->routes_n && !change.add_allowed; i++)
        change.add_allowed = !is_allowed(present, wanted->routes[i].address);
    /* An unchanged endpoint is sent too: that makes WireGuard pick its source address again. */
    if (change.add_allowed || wanted->endpoint.port || present->keepalive_s != wanted->keepalive_s)
        LIST_ADD(changes->peers) = change;
}

void wg_changes_find(const struct wg_device *device, const struct wireguard_config *config,
                     struct wg_changes *ret)
{
    *ret = (struct wg_changes){.port = device->port == config->port ? 0 : config->port};
    if (!same_private_key(&device->private_key, &config->private_key))
        ret->private_key = &config->private_key;
    for (size_t i = 0; i < config->peers_n; i++)
        compare_peer(device, config, &config->peers[i], ret);
    for (size_t i = 0; i < device->peers_n; i++) {
        const struct wireguard_key *key = &device->peers[i].status.public_key;
        if (!is_wanted(config, key))
            LIST_ADD(ret->peers) = (struct wg_peer_change){.public_key = *key};
    }
}

void wg_changes_release(struct wg_changes *changes)
{
    free(changes->peers);
    *changes = (struct wg_changes){0};
}

bool wg_changes_empty(const struct wg_changes *changes)
{
    return !changes->private_key && !changes->port && changes->peers_n == 0;
}
