/* SPDX-License-Identifier: Apache-2.0 */
/*
 * peer_path - what this node knows about the way to each other node, and the decisions made from
 * it.
 *
 *     path_nat.c       which pairs have no direct IPv4 path, and how their bus connects
 *     path_endpoint.c  where a peer's WireGuard packets go
 *
 * WireGuard follows a peer to wherever its last valid packet came from. So an endpoint is set only
 * while nothing arrives, or to leave a relay:
 *
 *                  packets arrive (path_observe)
 *     searching ─────────────────────────────────► direct
 *       │   ▲  ◄─────────────────────────────────    ▲
 *       │   │       silence (path_observe)           │ a probe is answered (path_on_answer),
 *       ▼   │ no relay is left (paths_step)          │ or the peer's packets arrive directly
 *      relayed ──────────────────────────────────────┘
 *
 * Probes (hole_punch.h) leave from WireGuard's port but not through the device. They open the NAT
 * mappings on both sides and test all candidates at once, while a relayed session carries on.
 *
 * A relay forwards the pair's WireGuard packets between their relay addresses, inside its own
 * tunnels to both. Each end accepts them from one relay only, and the two may have no way to talk.
 * They agree because both apply the same rule to the same hints.
 *
 * Pure functions on plain data. Times are of one clock.
 *
 * The "bus" is the control connection between nodes. A "hint" is what another node reports about
 * where it sees a peer (endpoint_hints.h). A "twin" is a peer behind another router that has this
 * node's address.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_PEER_PATH_H
#define WHERRY_NODE_NETWORK_MESH_PEER_PATH_H

#include "node/network/mesh/endpoint_hints.h"

enum {
    PATH_ANNOUNCED_MAX = 4,
    PATH_CANDIDATES_MAX = 10,
    PATH_KEEPALIVE_S = 25, /* many routers forget a mapping after 30 s */
    PATH_ROUND_MS = 1000,
    PATH_QUIET_MS = 1500,      /* without a packet: the peer is pinged */
    PATH_SILENCE_MS = 3500,    /* of pings without an answer: the tunnel is down */
    PATH_TRY_MS = 6000,        /* for one endpoint; WireGuard repeats a handshake every 5 s */
    PATH_PUNCH_MS = 3000,      /* for hole punching, before a relay is used */
    PATH_EAGER_MS = 15000,     /* of probing every round */
    PATH_PROBE_MS = 5000,      /* between probes after that */
    PATH_DISTRUST_MS = 600000, /* probes are ignored after they led to a path that did not work */
    PATH_NO_BUS_MS = 3000,     /* for the bus to connect by itself */
    PATH_ASK_MS = 10000,       /* without any relay, before a tunnel to one is asked for */
};

/* How the bus is connected to a node. */
enum path_bus {
    PATH_BUS_NONE,
    PATH_BUS_OUTSIDE,
    PATH_BUS_MESH,
};

/* Whether a node that connects from an unexpected address can be dialed at its own. */
enum path_check {
    PATH_CHECK_NONE, /* there is no reason to ask */
    PATH_CHECK_DUE,
    PATH_CHECK_RUNNING,
    PATH_CHECK_OPEN,
    PATH_CHECK_CLOSED,
};

/* Whether the bus dials a node's mesh address. */
enum path_detour {
    PATH_DETOUR_NONE,
    PATH_DETOUR_ALSO,
    PATH_DETOUR_ONLY,
};

struct path {
    int64_t id;
    bool known; /* the following four are */
    bool witness;
    struct wireguard_key key;
    struct wireguard_endpoint announced[PATH_ANNOUNCED_MAX];
    size_t announced_n;

    enum path_bus bus;
    struct in6_addr bus_source;
    enum path_check check;
    struct hints hints; /* the last that it sent */
    bool has_hints;
    bool told;          /* it has this node's latest */
    bool hints_current; /* they came on the present connection */

    bool indirect;     /* NAT keeps at least one of the pair from being dialed */
    bool apart;        /* neither can dial the other */
    bool translates;   /* it sees this node at a translated address */
    bool behind_nat;   /* it is */
    bool asked;        /* this node wants it as a relay */
    bool asks;         /* it wants this node as one */
    int64_t apart_ms;  /* since when others have had a connection to it, and this node none */
    int64_t unused_ms; /* since when the tunnel has worked without a bus connection */

    bool on_device;
    bool alive; /* packets arrive */
    uint64_t received_bytes;
    int64_t heard_ms;                  /* 0: not since the daemon started */
    int64_t pinged_ms;                 /* since when pings have had no answer; 0: none is open */
    bool refreshed;                    /* the endpoint was set again during this silence */
    struct wireguard_endpoint current; /* the device's */
    struct wireguard_endpoint last_direct; /* the last that worked */
    struct wireguard_endpoint prober;      /* where its last probe came from */
    struct wireguard_endpoint next;        /* to be set; port 0: none */
    size_t tries;
    int64_t try_ms;      /* when the next candidate is due */
    int64_t search_ms;   /* since when there has been no direct path; 0: there is one */
    int64_t relay;       /* a node's ID, or 0 */
    int64_t relay_ms;    /* when a relay may be used; 0: none was on offer */
    int64_t probe_ms;    /* when probes are due */
    int64_t probed_ms;   /* when an answered probe chose the endpoint; 0: that has proved good */
    int64_t distrust_ms; /* until when answers are ignored */
};

struct paths {
    int64_t self_id;
    bool witness;
    bool has_ipv4, has_ipv6;
    struct wireguard_endpoint own; /* this node's IPv4 address, which a twin may have too */
    struct path *all;
    size_t n;
};

/* The path to node @id, or NULL. */
struct path *paths_find(const struct paths *paths, int64_t id);

/* --- path_nat.c --- */

/* The bus's connection is @bus now, from @source if that is PATH_BUS_OUTSIDE. */
void path_set_bus(const struct paths *paths, struct path *path, enum path_bus bus,
                  const struct in6_addr *source);

/* The IPv4 endpoint that the node announced, or NULL. */
const struct wireguard_endpoint *path_ipv4(const struct path *path);

/* Take over @hints, which the node has sent. @source_is_own: the address at which it sees this
 * node, if it names one, is an IPv4 address of this machine. */
void path_take_hints(const struct paths *paths, struct path *path, struct hints *hints,
                     bool source_is_own);

/* What a node that is connected to both says about the peer, or NULL. */
const struct hint *path_seen_by_another(const struct paths *paths, const struct path *path);

/* Draw conclusions from the bus and the hints. */
void paths_judge(struct paths *paths, int64_t now_ms);

/* True if the pair's containers need WireGuard whatever the cluster's setting is. */
bool path_needs_encryption(const struct paths *paths, const struct path *path);

/* True if the pair needs a tunnel for that, for the bus, or for relaying. */
bool path_needs_tunnel(const struct paths *paths, const struct path *path);

/* True if this node is behind NAT. */
bool paths_behind_nat(const struct paths *paths);

/* True if the pair's bus may have to run inside the mesh. */
bool path_may_detour(const struct paths *paths, const struct path *path);
enum path_detour path_detour(const struct paths *paths, const struct path *path, int64_t now_ms);

/* What to tell the other nodes. False, and @ret is untouched, if there is nothing to tell. */
bool paths_describe(const struct paths *paths, struct hints *ret);

/* True if node @id relays for a pair that no other node could relay for. Then @ret_pair has it. */
bool paths_is_last_relay(const struct paths *paths, int64_t id, int64_t ret_pair[2]);

/* --- path_endpoint.c --- */

/* The device has @status for the peer; NULL: it does not have the peer. */
void path_observe(struct path *path, const struct wireguard_peer_status *status, int64_t now_ms);

/* Choose endpoints and relays. */
void paths_step(struct paths *paths, int64_t now_ms);

/* The endpoint to set now; its port is 0 if the device's is to stay. */
struct wireguard_endpoint path_take_endpoint(struct path *path);

/* The endpoint with which the peer is added to the device. */
struct wireguard_endpoint path_first_endpoint(const struct paths *paths, const struct path *path);

/* The port that the node itself listens on; its router may forward another one. */
uint16_t path_inner_port(const struct path *path);

/* Where the peer may be, the most promising first. Returns how many there are. */
size_t path_candidates(const struct paths *paths, const struct path *path,
                       struct wireguard_endpoint ret[PATH_CANDIDATES_MAX]);

/* Where the peer was last seen, by this node or by another. The port is 0 if it never was. */
struct wireguard_endpoint path_last_seen(const struct paths *paths, const struct path *path);

/* True if the peer is to be pinged, because an idle tunnel looks like a broken one. */
bool path_wants_ping(const struct paths *paths, const struct path *path);

/* True while the pair takes part in probing. */
bool path_is_probing(const struct paths *paths, const struct path *path);

/* True if the candidates are to be probed now. */
bool path_probes_due(const struct paths *paths, struct path *path, int64_t now_ms);

/* A valid probe of the peer came from @from; or its answer to ours did. */
void path_on_probe(struct path *path, const struct wireguard_endpoint *from);
void path_on_answer(const struct paths *paths, struct path *path,
                    const struct wireguard_endpoint *from, int64_t now_ms);

/* True if packets arrive without a relay. */
bool path_is_direct(const struct path *path);

/* How soon the device must be read again for this peer; 0: there is no need. */
int64_t path_poll_ms(const struct paths *paths, const struct path *path);

/* The addresses behind the peer on the device. The caller frees them. */
struct wireguard_route *path_routes(const struct paths *paths, const struct path *path,
                                    size_t *ret_n);

#endif
