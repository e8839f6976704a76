/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wireguard - this node's WireGuard device, NETNAME_MESH: the kernel's, or else wireguard-go's.
 *
 * Like the rest of the network, the device is described by one struct, and applying the struct is
 * idempotent. Only differences are sent, because replacing a peer ends its session. The device
 * outlives the daemon, and so does wireguard-go.
 *
 * Blocking. One thread at a time, in the node's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_WIREGUARD_WIREGUARD_H
#define WHERRY_RUNTIME_NET_WIREGUARD_WIREGUARD_H

#include "base/net/netip.h"

#include <netinet/in.h>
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
    struct in_addr source; /* the source address of our packets to @address */
    uint16_t mtu;          /* 0: use the device's MTU */
};

struct wireguard_peer {
    struct wireguard_key public_key;
    /* if its port is 0, WireGuard keeps the endpoint it learned */
    struct wireguard_endpoint endpoint;
    uint16_t keepalive_s; /* 0: none */
    const struct wireguard_route *routes;
    size_t routes_n;
    struct network_prefix prefix6; /* also allowed as a source, but not routed; length 0: none */
};

struct wireguard_config {
    bool allow_userspace;      /* start wireguard-go if the kernel has no WireGuard */
    const char *run_dir;       /* the node's run directory, for wireguard-go's socket */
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
    struct wireguard_endpoint endpoint; /* the endpoint in use */
    int64_t handshake_ms;               /* wall-clock time of the last handshake; 0: never */
    uint64_t received_bytes;
    uint64_t sent_bytes;
};

struct wireguard_status {
    enum wireguard_kind kind; /* WIREGUARD_NONE: there is no device */
    struct wireguard_peer_status *peers;
    size_t peers_n;
};

/* Return the best WireGuard implementation that this machine offers. May load the kernel module.
 * Setting the environment variable WHERRY_WIREGUARD to "userspace" or "none" limits the result. */
enum wireguard_kind wireguard_support(void);

/* Make the device, its addresses, peers and routes agree with @config, creating it if needed.
 * Returns ERR_UNSUPPORTED if the kernel has no WireGuard and wireguard-go is missing or not
 * allowed, and ERR_BUSY if the port is in use. Even after these errors, the address ranges that
 * nodes use inside WireGuard are made unreachable, so that packets for them never follow the
 * default route. */
int wireguard_apply(const struct wireguard_config *config, struct err *err);

/* Read the status of the device and its peers. A missing device is not an error. Release @ret with
 * wireguard_status_release(). */
int wireguard_read(const char *run_dir, struct wireguard_status *ret, struct err *err);
void wireguard_status_release(struct wireguard_status *status);

/* Delete the device and its routes, and stop wireguard-go. A missing device is not an error. If
 * @run_dir is NULL, the call does not wait for wireguard-go, which exits when it loses its device.
 */
int wireguard_remove(const char *run_dir, struct err *err);

/* Generate a new private key. Any thread. */
void wireguard_key_generate(struct wireguard_key *ret_private);

/* Compute the public key of @private_key. Any thread. */
void wireguard_key_public(const struct wireguard_key *private_key, struct wireguard_key *ret);

#endif
