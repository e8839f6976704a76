/* SPDX-License-Identifier: Apache-2.0 */
/*
 * path - what this node knows about the network path to each other node, and how it chooses
 * WireGuard endpoints and relays from that.
 *
 *     detect_nat_between_peers.c       which pairs have no direct IPv4 path, and how their bus
 * connects choose_peer_endpoint.c  where a peer's WireGuard packets go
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
 * Probes (punch.h) leave from WireGuard's port but not through the device. They open the NAT
 * mappings on both sides and test all candidates at once, while a relayed session carries on.
 *
 * A relay is a third node. It forwards the pair's WireGuard packets between their relay addresses
 * (each node's second address on the device), inside its own tunnels to both. Each end accepts them
 * from one relay only, and the two may have no way to talk. They agree because both apply the same
 * rule to the same hints.
 *
 * Pure functions on plain data. All times must come from the same clock.
 *
 * The "bus" is the control connection between nodes. A "hint" is what another node reports about
 * where it sees a peer (hints.h). A "twin" is a peer behind another router that has this
 * node's address. A "pair" is this node and one peer. The "device" is the WireGuard interface. A
 * "candidate" is an endpoint at which the peer may be reachable. A "witness" is a node that only
 * votes.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_PATH_H
#define WHERRY_NODE_NETWORK_MESH_PATH_H

#include "node/network/mesh/hints.h"

enum {
    PATH_ANNOUNCED_MAX = 4,
    PATH_CANDIDATES_MAX = 10,
    PATH_KEEPALIVE_S = 25,  /* many routers forget a mapping after 30 s */
    PATH_ROUND_MS = 1000,   /* between rounds of probes and pings */
    PATH_QUIET_MS = 1500,   /* after this long without a packet, the peer is pinged */
    PATH_SILENCE_MS = 3500, /* after this long without a reply to pings, the tunnel is down */
    /* How long each endpoint is tried. WireGuard repeats a handshake every 5 s. */
    PATH_TRY_MS = 6000,
    PATH_PUNCH_MS = 3000,  /* how long hole punching is tried before a relay is used */
    PATH_EAGER_MS = 15000, /* how long a search sends probes in every round */
    PATH_PROBE_MS = 5000,  /* between probes once PATH_EAGER_MS has passed */
    /* How long answers to probes are ignored after one has led to a path that did not work. */
    PATH_DISTRUST_MS = 600000,
    PATH_NO_BUS_MS = 3000, /* how long the bus gets to connect without a tunnel */
    /* After this long without a relay, this node asks a possible relay for a tunnel. */
    PATH_ASK_MS = 10000,
};

/* How the bus is connected to a node. */
enum path_bus {
    PATH_BUS_NONE,
    PATH_BUS_OUTSIDE, /* directly, outside the tunnel */
    PATH_BUS_MESH,    /* through the tunnel */
};

/* Whether a node that connects from an unexpected address can be dialed at the address that it
 * announces. */
enum path_check {
    PATH_CHECK_NONE, /* there is no reason to check */
    PATH_CHECK_DUE,
    PATH_CHECK_RUNNING,
    PATH_CHECK_OPEN,   /* the node can be dialed */
    PATH_CHECK_CLOSED, /* the node cannot be dialed */
};

/* Whether the bus takes a "detour": it dials a node's mesh address, which is inside the tunnel. */
enum path_detour {
    PATH_DETOUR_NONE,
    PATH_DETOUR_ALSO, /* in addition to the node's announced address */
    PATH_DETOUR_ONLY, /* instead of the node's announced address */
};

/* What this node knows about the path to one peer. */
struct path {
    int64_t id; /* the peer's node ID */
    bool known; /* @witness, @key and @announced are valid */
    bool witness;
    struct wireguard_key key;
    /* The endpoints at which the peer says that it can be reached. */
    struct wireguard_endpoint announced[PATH_ANNOUNCED_MAX];
    size_t announced_n;

    enum path_bus bus;
    struct in6_addr bus_source; /* the address from which the peer's bus connection comes */
    enum path_check check;
    struct hints hints; /* the last hints that the peer sent */
    bool has_hints;
    bool told;          /* the peer has this node's latest hints */
    bool hints_current; /* @hints came on the current bus connection */

    bool indirect;    /* NAT keeps at least one of the pair from being dialed */
    bool apart;       /* neither can dial the other */
    bool translates;  /* the peer sees this node at an address that NAT has translated */
    bool behind_nat;  /* the peer is behind NAT */
    bool asked;       /* this node wants to use the peer as a relay */
    bool asks;        /* the peer wants to use this node as a relay */
    int64_t apart_ms; /* since when other nodes have been connected to the peer, but not this one */
    int64_t unused_ms; /* since when the tunnel has worked without a bus connection */

    bool on_device; /* the peer is configured on the device */
    bool alive;     /* packets from the peer are arriving */
    uint64_t received_bytes;
    int64_t heard_ms;  /* When a packet last arrived, or 0 if none has since the daemon started. */
    int64_t pinged_ms; /* since when pings have had no answer; 0 if no ping is pending */
    bool refreshed;    /* the endpoint was set again during this silence */
    struct wireguard_endpoint current;     /* the endpoint that the device has now */
    struct wireguard_endpoint last_direct; /* the last direct endpoint that worked */
    struct wireguard_endpoint prober;      /* where the peer's last probe came from */
    struct wireguard_endpoint next;        /* the endpoint to set next; port 0 if none */
    size_t tries;                          /* how many candidates this search has tried */
    int64_t try_ms;                        /* when the next candidate is due */
    int64_t search_ms; /* since when there has been no direct path; 0 if there is one */
    int64_t relay;     /* the ID of the node that relays the tunnel, or 0 */
    int64_t relay_ms;  /* from when a relay may be used; 0 if none has been available */
    int64_t probe_ms;  /* when probes are due */
    int64_t probed_ms; /* when an answered probe chose the endpoint; 0 once that has proved good */
    int64_t distrust_ms; /* until when answers to probes are ignored */
};

/* This node's own properties, and its paths to all peers. */
struct paths {
    int64_t self_id;
    bool witness;
    bool has_ipv4, has_ipv6;
    struct wireguard_endpoint own; /* this node's IPv4 address, which a twin may have too */
    struct path *all;
    size_t n;
};

/* Return the path to node @id, or NULL if there is none. */
struct path *paths_find(const struct paths *paths, int64_t id);

/* --- detect_nat_between_peers.c --- */

/* Record that the bus connection to the peer is now of the kind @bus. With PATH_BUS_OUTSIDE,
 * @source is the address that the connection comes from. */
void path_set_bus(const struct paths *paths, struct path *path, enum path_bus bus,
                  const struct in6_addr *source);

/* Return the IPv4 endpoint that the peer has announced, or NULL. */
const struct wireguard_endpoint *path_ipv4(const struct path *path);

/* Store the @hints that the peer has sent, taking ownership of their contents. @source_is_own says
 * whether the address at which the peer sees this node, if the hints name one, is an IPv4 address
 * of this machine. */
void path_take_hints(const struct paths *paths, struct path *path, struct hints *hints,
                     bool source_is_own);

/* Return the hint about the peer from a third node that is connected to both ends, or NULL if there
 * is no such hint. */
const struct hint *path_seen_by_another(const struct paths *paths, const struct path *path);

/* Update @behind_nat, @indirect and @apart of every path from the bus connections and the hints. */
void paths_judge(struct paths *paths, int64_t now_ms);

/* True if the pair's containers need WireGuard whatever the cluster's setting is. */
bool path_needs_encryption(const struct paths *paths, const struct path *path);

/* True if the pair needs a tunnel for container traffic, for the bus, or for relaying. */
bool path_needs_tunnel(const struct paths *paths, const struct path *path);

/* True if this node is behind NAT. */
bool paths_behind_nat(const struct paths *paths);

/* True if the pair's bus may have to run inside the mesh. */
bool path_may_detour(const struct paths *paths, const struct path *path);
/* Return whether the bus should now dial the peer through the tunnel. */
enum path_detour path_detour(const struct paths *paths, const struct path *path, int64_t now_ms);

/* Fill @ret with the hints to send to the other nodes. If there is nothing to send, return false
 * and leave @ret unchanged. */
bool paths_describe(const struct paths *paths, struct hints *ret);

/* Return true if node @id relays for two nodes that no other node could relay for. In that case,
 * @ret_pair gets the IDs of the two nodes. */
bool paths_is_last_relay(const struct paths *paths, int64_t id, int64_t ret_pair[2]);

/* --- choose_peer_endpoint.c --- */

/* Update @path from the @status that was read from the device. @status is NULL if the peer is not
 * on the device. */
void path_observe(struct path *path, const struct wireguard_peer_status *status, int64_t now_ms);

/* Choose endpoints and relays. */
void paths_step(struct paths *paths, int64_t now_ms);

/* Return the endpoint to set on the device now, and clear path->next. The result's port is 0 if the
 * device should keep its endpoint. */
struct wireguard_endpoint path_take_endpoint(struct path *path);

/* Return the endpoint to use when the peer is added to the device. */
struct wireguard_endpoint path_first_endpoint(const struct paths *paths, const struct path *path);

/* Return the port that the peer itself listens on. The peer's router may forward a different port
 * to it. */
uint16_t path_inner_port(const struct path *path);

/* Fill @ret with the peer's candidates, the most promising first. Returns their number. */
size_t path_candidates(const struct paths *paths, const struct path *path,
                       struct wireguard_endpoint ret[PATH_CANDIDATES_MAX]);

/* Return the endpoint at which this node or another node last saw the peer. Its port is 0 if the
 * peer has never been seen. */
struct wireguard_endpoint path_last_seen(const struct paths *paths, const struct path *path);

/* True if the peer is to be pinged, because an idle tunnel looks like a broken one. */
bool path_wants_ping(const struct paths *paths, const struct path *path);

/* True while the pair takes part in probing. */
bool path_is_probing(const struct paths *paths, const struct path *path);

/* Return true if the peer's candidates should be probed now, and if so, schedule the next probes.
 */
bool path_probes_due(const struct paths *paths, struct path *path, int64_t now_ms);

/* Record that a valid probe from the peer has arrived from the endpoint @from. */
void path_on_probe(struct path *path, const struct wireguard_endpoint *from);
/* Handle the peer's answer to our probe, which came from @from. The first answer of a search makes
 * @from the next endpoint. */
void path_on_answer(const struct paths *paths, struct path *path,
                    const struct wireguard_endpoint *from, int64_t now_ms);

/* True if packets arrive without a relay. */
bool path_is_direct(const struct path *path);

/* Return the milliseconds after which the device must be read again for this peer, or 0 if the peer
 * needs no polling. */
int64_t path_poll_ms(const struct paths *paths, const struct path *path);

/* Return the addresses that the device should route to the peer, including those of nodes that the
 * peer relays for. The caller frees the array. */
struct wireguard_route *path_routes(const struct paths *paths, const struct path *path,
                                    size_t *ret_n);

#endif
