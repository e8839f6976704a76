/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netstate - the network state of this machine (runtime/net/network.h), made from the store and
 * from the containers that are here.
 *
 * Made on the loop; a job may then read it, and leave out ports, on its own thread.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_NETSTATE_H
#define WHERRY_NODE_TASK_NETWORK_NETSTATE_H

#include "runtime/net/egress/egress_state.h"
#include "runtime/net/network.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct daemon;
struct netpaths;
struct task;

/* A network on the machines' own link. */
struct netstate_lan {
    int64_t id;
    struct network_lan of; /* without an address */
};

/* A network state that owns everything it points to. */
struct netstate {
    struct network_state state;
    bool ipv6; /* this machine has it; else rows of IPv6 are left out */
    struct network_prefix *networks;
    int64_t *network_ids; /* in step with networks */
    struct network_endpoint *endpoints;
    struct network_peer *peers;
    bool *reached; /* in step with peers */
    struct network_remote *remotes;
    struct network_publish *publishes;
    struct network_service *services;
    struct network_prefix *internals;
    bool *internal; /* in step with networks */
    bool *used;     /* in step with networks: a container here is in it */
    struct network_identity *identities;
    struct in6_addr *gateways;
    struct netstate_lan *lans;
    size_t lans_n;
    struct egress_state egress;
    struct network_prefix *skipped; /* ranges that contain the address of a node */
    size_t skipped_n;
    char conflict[240];  /* names the first of them; "": none */
    bool *connected;     /* in step with endpoints: for who applies it */
    char (*waiting)[24]; /* containers whose address another here has still */
    size_t waiting_n;
    char held[200]; /* ports that processes here hold, and are not published; "": none */
};

/* Make it; @paths, which may be NULL, say of each member which ways to it work. Loop thread. False,
 * with nothing to release, while there is no cluster in the store. */
bool netstate_init(struct netstate *n, struct daemon *d, const struct netpaths *paths);

/* Return true if applying @a and applying @b would do the same. */
bool netstate_equal(const struct netstate *a, const struct netstate *b);

/* Return the index in @n->networks of the first range of a network, or their number if it has none.
 */
size_t netstate_find_range(const struct netstate *n, int64_t network_id);

/* Return true if @task is to end, and its node is out of reach. */
bool netstate_is_given_up(const struct netstate *n, const struct task *task);

/* Call after @n was applied. True if a container that could not be connected is being removed or
 * is gone, so the error may not be a network failure. Loop thread. */
bool netstate_is_outdated(const struct netstate *n, const struct daemon *d);

/* Leave out published ports that processes of this machine hold: its own server keeps its port.
 * Reads /proc: for a job. */
void netstate_leave_held_ports(struct netstate *n);

/* Leave out gateways that are addresses of this machine's interfaces: their routes are the
 * kernel's. For a job. */
void netstate_leave_held_gateways(struct netstate *n);

void netstate_release(struct netstate *n);

#endif
