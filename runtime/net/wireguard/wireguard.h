/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wireguard - this node's WireGuard device, NETNAME_MESH: the kernel's, or else wireguard-go's.
 *
 * Like the rest of the network, it is described by one struct, and applying that is idempotent.
 * Only differences are sent, because replacing a peer ends its session. The device outlives the
 * daemon, and so does wireguard-go.
 *
 * Blocking. One thread at a time, in the node's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_WIREGUARD_WIREGUARD_H
#define WHERRY_RUNTIME_NET_WIREGUARD_WIREGUARD_H

#include "base/net/netip.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;

enum {
    WIREGUARD_KEY_BYTES = 32,
    WIREGUARD_OVERHEAD4 = 60, /* bytes added to a packet that leaves over IPv4 */
    WIREGUARD_OVERHEAD6 = 80,
};

enum wireguard_kind {
    WIREGUARD_NONE,
    WIREGUARD_USERSPACE, /* wireguard-go */
    WIREGUARD_KERNEL,
};

struct wireguard_key {
    uint8_t bytes[WIREGUARD_KEY_BYTES];
};

struct wireguard_endpoint {
    struct in6_addr address; /* of either family, as in base/net/netip.h */
    uint16_t port;           /* 0: no endpoint */
};

/* An address behind a peer: it is allowed as a source, and routed to the device. */
struct wireguard_route {
    struct in_addr address;
    struct in_addr source; /* which of our addresses talks to it */
    uint16_t mtu;          /* 0: the device's */
};

struct wireguard_peer {
    struct wireguard_key public_key;
    struct wireguard_endpoint endpoint; /* set if given; otherwise the learned one stays */
    uint16_t keepalive_s;               /* 0: none */
    const struct wireguard_route *routes;
    size_t routes_n;
    struct network_prefix prefix6; /* allowed too, but not routed; length 0: none */
};

struct wireguard_config {
    bool allow_userspace;      /* start wireguard-go if the kernel has no WireGuard */
    const char *run_dir;       /* the node's, for wireguard-go's socket */
    const char *cgroup_parent; /* wireguard-go runs below it, outside the daemon's cgroup */
    struct wireguard_key private_key;
    uint16_t port;
    uint16_t mtu;
    const struct in_addr *addresses; /* of the device, each /32 */
    size_t addresses_n;
    const struct wireguard_peer *peers;
    size_t peers_n;
};

struct wireguard_peer_status {
    struct wireguard_key public_key;
    struct wireguard_endpoint endpoint; /* the one in use */
    int64_t handshake_ms;               /* wall time of the last one; 0: never */
    uint64_t received_bytes;
    uint64_t sent_bytes;
};

struct wireguard_status {
    enum wireguard_kind kind; /* WIREGUARD_NONE: there is no device */
    struct wireguard_peer_status *peers;
    size_t peers_n;
};

/* The best that this machine offers. May load the kernel's module. The environment variable
 * WHERRY_WIREGUARD, "userspace" or "none", limits the result. */
enum wireguard_kind wireguard_support(void);

/* Make the device, its addresses, peers and routes agree with @config, creating it if needed.
 * ERR_UNSUPPORTED: neither the kernel nor an allowed wireguard-go can. ERR_BUSY: the port is in
 * use. Even then the mesh's address ranges are made unreachable, so that packets for them never
 * follow the default route. */
int wireguard_apply(const struct wireguard_config *config, struct err *err);

/* Read the device. No device is not an error. Release @ret with wireguard_status_release(). */
int wireguard_read(const char *run_dir, struct wireguard_status *ret, struct err *err);
void wireguard_status_release(struct wireguard_status *status);

/* Delete the device and its routes, and stop wireguard-go. No device is not an error. Without
 * @run_dir, wireguard-go is not waited for: it ends when it loses its device. */
int wireguard_remove(const char *run_dir, struct err *err);

/* A new private key, and the public key of one. Any thread. */
void wireguard_key_generate(struct wireguard_key *ret_private);
void wireguard_key_public(const struct wireguard_key *private_key, struct wireguard_key *ret);

#endif
