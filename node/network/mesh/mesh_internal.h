/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mesh_internal - what the files of node/network/mesh share. Loop thread.
 *
 * A "card" has what others need for a tunnel to a node, such as its public key. A "knock" is a TCP
 * connection through a tunnel, which proves that packets cross it both ways. A "pair" is this node
 * and one peer (key_value_pair.h). The "bus" is the control connection between nodes, and the
 * "book" is the list of their signed addresses.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_MESH_INTERNAL_H
#define WHERRY_NODE_NETWORK_MESH_MESH_INTERNAL_H

#include "base/buf.h"
#include "node/cluster/peers/book.h"
#include "node/common/controller.h"
#include "node/network/mesh/mesh.h"
#include "node/network/mesh/mesh_file.h"
#include "node/network/mesh/peer_encryption_state.h"
#include "runtime/net/wireguard/wireguard.h"

#include <uv.h>

enum {
    MESH_KEEPALIVE_S = 25,
    MESH_LINK_MTU = 1500, /* if the link's is unknown, or outside these bounds: */
    MESH_LINK_MTU_MIN = 1000,
    MESH_LINK_MTU_MAX = 9216,
    MESH_SESSION_MS = 180000, /* WireGuard discards a session of this age */
};

/* How a peer is reached. Only routing.h writes it. */
struct mesh_route {
    bool needed; /* the pair has no direct IPv4 path, so its containers' traffic needs the tunnel */
    bool through_nat;
    bool listed; /* keep a tunnel even if containers do not use it: for the bus, or for a relay */
    struct wireguard_endpoint endpoint; /* set on the device once, then cleared; port 0: none */
    uint16_t port;                      /* the one that the peer itself listens on */
    int64_t relay;                      /* the node that relays for the pair; 0: direct */
    uint16_t keepalive_s;               /* 0: MESH_KEEPALIVE_S */
    struct wireguard_route *routes;     /* on the heap; none: only its mesh address */
    size_t routes_n;
};

struct mesh_peer {
    int64_t id;
    char *name;
    bool is_witness;
    bool twin;               /* as in struct mesh_view */
    bool present;            /* used while the list is refreshed */
    struct tunnel_card card; /* from its signed record; no key: none has arrived */
    struct mesh_route route;
    bool listed;                             /* it is to be a peer of the device */
    bool installed;                          /* it was one when the device was last read */
    struct wireguard_peer_status status;     /* as last read; zero unless installed */
    struct wireguard_endpoint last_endpoint; /* that the device had for it */
    int64_t listed_ms;                       /* boot time since when it is listed with this key */
    int64_t drained_ms; /* boot time until which its tunnel stays; INT64_MAX: it carries traffic */

    struct pair_facts facts;
    struct pair_state pair;
    enum pair_stage live;      /* the stage that the container network is told */
    uint16_t live_mtu;         /* likewise */
    struct pair_report report; /* the last one from the peer */
    bool reported;             /* there is one */
    struct pair_report told;   /* the last one that we sent on this connection */
    bool has_told;
    struct mesh_knock *knock; /* the one that is under way, or NULL */
};

struct mesh {
    struct daemon *daemon;
    void (*on_change)(struct daemon *d);
    struct routing *routing;
    struct mesh_peer *peers; /* by ID; pointers last until the next step */
    size_t peers_n;
    enum tunnel_support support; /* what this machine offers */
    enum wireguard_kind kind;    /* of the device as last read */
    uint16_t mtu;                /* of the device */
    char error[240];             /* why the device is not as it should be; "": it is */

    char *firewall; /* as in mesh_on_firewall(); may be NULL */

    struct mesh_file file;      /* as it is to be */
    struct mesh_file stored;    /* as it is on disk */
    struct mesh_file attempted; /* as the last job had it */
    struct wireguard_key public_key;
    struct buf applied;     /* a fingerprint of the last job's configuration */
    int64_t key_generation; /* the cluster's */
    struct controller *controller;
    int64_t started_ms,
        changed_ms;     /* boot times; the latter of a peer's key, or of who is listed */
    int64_t poll_ms;    /* boot time at which the device is read again; 0: never */
    int64_t publish_ms; /* boot time before which a new key is not published */
    int64_t generation, announced_generation, applied_generation;
    bool active;   /* see mesh_is_active() */
    bool stale;    /* the book or the state has changed since the peers were refreshed */
    bool damaged;  /* the file could not be read, and the peers are not listed yet */
    bool probe;    /* the next job finds out what this machine offers */
    bool probed;   /* a job has */
    bool admitted; /* another node has accepted our connection, so we are not a cloned disk */
    bool running;  /* a job */
};

/* The peer @id, or NULL. */
struct mesh_peer *mesh_find(const struct mesh *m, int64_t id);

/* Decide everything again soon, and run a job if that changes the device. */
void mesh_wake(struct mesh *m);

/* True if the tunnel to @peer has a session that WireGuard still uses. */
bool mesh_has_session(const struct mesh_peer *peer);

/* False while another firewall keeps the pair with @peer plain. */
bool mesh_admits(const struct mesh *m, const struct mesh_peer *peer);

/* mesh_peers.c: bring the list of peers, their cards and their facts up to date. */
void mesh_peers_refresh(struct mesh *m);
void mesh_peers_release(struct mesh *m);

/* mesh_peers.c: sign our card if it has changed. */
void mesh_publish_card(struct mesh *m);

/* mesh_device.c: start a job that stores the file, configures the device and reads it, if there is
 * anything to change or if @poll. Returns whether it did. The job ends with mesh_wake(). */
bool mesh_device_sync(struct mesh *m, bool poll);

enum tunnel_support mesh_support_of(enum wireguard_kind kind);

/* mesh_reachability_probe.c: knock through the tunnel to @peer, unless a knock is under way or
 * answered. An answer sets peer->facts.answered and wakes the mesh. After a failure, call it again.
 */
void mesh_knock(struct mesh *m, struct mesh_peer *peer);

/* mesh_reachability_probe.c: cancel the knock at @peer, and forget its answer. */
void mesh_knock_forget(struct mesh_peer *peer);

/* mesh_reports.c: send each peer our report, if it does not have it. */
void mesh_send_reports(struct mesh *m);

#endif
