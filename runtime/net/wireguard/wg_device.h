/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wg_device - the state of a WireGuard device, and the changes needed to reach a configuration. The
 * kernel and wireguard-go share both, and differ only in how they are read and sent.
 *
 * Pure.
 */
#ifndef WHERRY_RUNTIME_NET_WIREGUARD_WG_DEVICE_H
#define WHERRY_RUNTIME_NET_WIREGUARD_WG_DEVICE_H

#include "runtime/net/wireguard/wireguard.h"

struct wg_peer {
    struct wireguard_peer_status status;
    uint16_t keepalive_s;
    struct in_addr *allowed;
    size_t allowed_n;
    struct network_prefix prefix6;
    bool allows_others; /* somebody else allowed more than that */
};

struct wg_device {
    struct wireguard_key private_key;
    uint16_t port;
    struct wg_peer *peers;
    size_t peers_n;
};

/* Free the peers, wipe the key and leave an empty device. */
void wg_device_release(struct wg_device *device);
#define cleanup_wg_device __attribute__((cleanup(wg_device_release)))

/* Append a peer with @key. The result is valid until the next call. */
struct wg_peer *wg_device_add_peer(struct wg_device *device, const struct wireguard_key *key);

/* Record that the device allows @prefix for @peer. */
void wg_peer_allow(struct wg_peer *peer, const struct network_prefix *prefix);

struct wg_peer_change {
    struct wireguard_key public_key;
    const struct wireguard_peer *wanted; /* NULL: remove the peer */
    bool add_allowed;                    /* send all of its addresses */
    bool replace_allowed;                /* and drop its old ones first */
};

/* Borrows from the configuration. */
struct wg_changes {
    const struct wireguard_key *private_key; /* NULL: unchanged */
    uint16_t port;                           /* 0: unchanged */
    struct wg_peer_change *peers;            /* removals come last */
    size_t peers_n;
};

/* Find what turns @device into @config. Release @ret with wg_changes_release(). */
void wg_changes_find(const struct wg_device *device, const struct wireguard_config *config,
                     struct wg_changes *ret);
void wg_changes_release(struct wg_changes *changes);
#define cleanup_wg_changes __attribute__((cleanup(wg_changes_release)))

/* True when there is nothing to send. */
bool wg_changes_empty(const struct wg_changes *changes);

#endif
