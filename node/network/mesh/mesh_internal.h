/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mesh_internal - what the files of node/network/mesh share. Loop thread.
 *
 * A "card" has what others need for a tunnel to a node, such as its public key. A "knock" is a TCP
 * connection through a tunnel, which proves that packets cross it both ways. A "pair" is this node
 * and one peer (peer_pair.h). The "bus" is the control connection between nodes, and
 * the "book" is the list of their signed addresses. The "device" is the WireGuard interface, which
 * a background "job" configures and reads. The "file" is described in mesh_file.h. A peer is
 * "listed" if it should be configured on the device. A "step" is one round in which the mesh makes
 * all its decisions again. A "witness" is a node that only votes. Times are on the boot clock.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_MESH_INTERNAL_H
#define WHERRY_NODE_NETWORK_MESH_MESH_INTERNAL_H

#include "base/buf.h"
#include "node/cluster/peers/book.h"
#include "node/common/controller.h"
#include "node/network/mesh/mesh.h"
#include "node/network/mesh/mesh_file.h"
#include "node/network/mesh/peer_pair.h"
#include "runtime/net/wireguard/wireguard.h"

#include <uv.h>

enum {
    MESH_KEEPALIVE_S = 25,
    MESH_LINK_MTU = 1500, /* assumed if the link's MTU is unknown, or outside the bounds below */
    MESH_LINK_MTU_MIN = 1000,
    MESH_LINK_MTU_MAX = 9216,
    MESH_SESSION_MS = 180000, /* WireGuard discards a session of this age */
};

/* How a peer is reached. Only routing.c writes this struct. */
struct mesh_route {
    bool needed; /* the pair has no direct IPv4 path, so its containers' traffic needs the tunnel */
    bool through_nat; /* NAT keeps at least one of the pair from being dialed */
    bool listed; /* keep a tunnel even if containers do not use it: for the bus, or for a relay */
    struct wireguard_endpoint endpoint; /* set on the device once, then cleared; port 0: none */
    uint16_t port;                      /* the port that the peer itself listens on */
    int64_t relay;                      /* the node that relays for the pair; 0 if direct */
    uint16_t keepalive_s;               /* 0 means MESH_KEEPALIVE_S */
    /* allocated; if empty, only the peer's mesh address is routed */
    struct wireguard_route *routes;
    size_t routes_n;
};

struct mesh_peer {
    int64_t id;
    char *name;
    bool is_witness;
    bool twin;               /* as in struct mesh_view */
    bool present;            /* set during a refresh if the node still exists */
    struct tunnel_card card; /* from the book; has no key until the peer's card arrives */
    struct mesh_route route;
    bool listed;                         /* the peer should be configured on the device */
    bool installed;                      /* the peer was on the device at the last read */
    struct wireguard_peer_status status; /* as last read; zero unless installed */
    /* the last endpoint that the device had for the peer */
    struct wireguard_endpoint last_endpoint;
    int64_t listed_ms; /* since when the peer has been listed with this key */
    /* The tunnel is kept until this time, for packets in flight. INT64_MAX while it carries
     * traffic. */
    int64_t drained_ms;

    struct pair_facts facts;
    struct pair_state pair;
    enum pair_stage live;      /* the stage that the container network has been given */
    uint16_t live_mtu;         /* the MTU that the container network has been given */
    struct pair_report report; /* the last report from the peer */
    bool reported;             /* @report is valid */
    struct pair_report told;   /* the last report that we sent on this connection */
    bool has_told;             /* @told is valid */
    struct mesh_knock *knock;  /* the knock in progress, or NULL */
};

struct mesh {
    struct daemon *daemon;
    void (*on_change)(struct daemon *d);
    struct routing *routing; /* the state of NAT traversal (routing.h) */
    struct mesh_peer *peers; /* sorted by ID; pointers are valid until the mesh's next step */
    size_t peers_n;
    enum tunnel_support support; /* which WireGuard implementation this machine has */
    enum wireguard_kind kind;    /* the device's implementation at the last read */
    uint16_t mtu;                /* of the device */
    char error[240];             /* why the device is not set up correctly, or "" */

    char *firewall; /* the command given to mesh_on_firewall(); may be NULL */
    /* On a witness, the generation of nftables at which other firewalls were last opened. */
    uint32_t opened_generation;

    struct mesh_file file;      /* the contents that the file should have */
    struct mesh_file stored;    /* the contents that are on disk */
    struct mesh_file attempted; /* the contents that the last job was given */
    struct wireguard_key public_key;
    struct buf applied;     /* a fingerprint of the last job's configuration */
    int64_t key_generation; /* the generation of the cluster key */
    struct controller *controller;
    /* When the mesh started, and when a peer's key or the set of listed peers last changed. */
    int64_t started_ms, changed_ms;
    int64_t poll_ms;    /* when the device is read again; 0 for never */
    int64_t publish_ms; /* a new key is not published before this time */
    /* The values of mesh_generation(): the current one, the last one that was announced through
     * @on_change, and the last one that was passed to mesh_on_applied(). */
    int64_t generation, announced_generation, applied_generation;
    bool active;   /* see mesh_is_active() */
    bool stale;    /* the book or the state has changed since the peers were refreshed */
    bool damaged;  /* the file could not be read, and the peers are not listed yet */
    bool probe;    /* the next job checks which WireGuard this machine has */
    bool probed;   /* a job has made that check */
    bool admitted; /* another node has accepted our connection, so we are not a cloned disk */
    bool running;  /* a job is running */
};

/* Return the peer with @id, or NULL if there is none. */
struct mesh_peer *mesh_find(const struct mesh *m, int64_t id);

/* Schedule a step of the mesh, which makes all decisions again and starts a job if the device must
 * change. */
void mesh_wake(struct mesh *m);

/* True if the tunnel to @peer has a session that WireGuard still uses. */
bool mesh_has_session(const struct mesh_peer *peer);

/* Return false while another firewall blocks the tunnel, so that traffic to @peer must stay
 * unencrypted. */
bool mesh_admits(const struct mesh *m, const struct mesh_peer *peer);

/* mesh_peers.c: bring the list of peers, their cards and their facts up to date. */
void mesh_peers_refresh(struct mesh *m);
void mesh_peers_release(struct mesh *m);

/* mesh_peers.c: sign and publish this node's card if it has changed. */
void mesh_publish_card(struct mesh *m);

/* mesh_device.c: start a job that stores the file, configures the device and reads it, if there is
 * anything to change or if @poll is true. Returns true if a job was started. The job ends with
 * mesh_wake(). */
bool mesh_device_sync(struct mesh *m, bool poll);

/* Convert @kind, a WireGuard implementation (kernel, userspace or none), to enum tunnel_support. */
enum tunnel_support mesh_support_of(enum wireguard_kind kind);

/* mesh_reachability_probe.c: knock through the tunnel to @peer, unless a knock is under way or
 * answered. An answer sets peer->facts.answered and wakes the mesh. A failed knock is not repeated
 * until this is called again.
 */
void mesh_knock(struct mesh *m, struct mesh_peer *peer);

/* mesh_reachability_probe.c: cancel the knock at @peer, and forget its answer. */
void mesh_knock_forget(struct mesh_peer *peer);

/* mesh_reports.c: send each peer our current report, unless the peer has that report already. */
void mesh_send_reports(struct mesh *m);

#endif
