/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netsync - the networks of this machine follow the store and the agents.
 *
 * Has the whole network state made (netstate.h) from the store and from the containers that are
 * here, and applies it on a thread of its own: at each change that alters it, once for many, when
 * others changed something of the kernel's network (netwatch.h), so that what they took away comes
 * back, and every few seconds, so that what processes of the machine listen on is left to them.
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_NETSYNC_H
#define WHERRY_NODE_TASK_NETWORK_NETSYNC_H

#include "node/task/network/netpath.h"

#include <stdbool.h>
#include <stdint.h>

struct daemon;
struct egress_filter;
struct netsync;
struct network_status_reply;
struct node;

enum {
    NETSYNC_MEND_MS = 10000, /* between two applications while nothing changes */
};

/* Begin: everything happens on the loop of the daemon. @on_applied comes after each attempt. */
struct netsync *netsync_new(struct daemon *d, void (*on_applied)(struct daemon *d));

/* The containers here changed: apply soon. Returns the generation that will contain it; what
 * becomes of each container is told by reconcile_on_network(). */
int64_t netsync_request(struct netsync *n);

/* The index of the state that the last application was made from, whether or not all went well. */
int64_t netsync_applied_index(const struct netsync *n);

/* Whether what runs on @node can be reached from here. */
enum reachability netsync_reachability(const struct netsync *n, const struct node *node);

/* What is known of the path to node @id, or NULL. Borrowed until the loop turns. */
const struct netpath *netsync_path(const struct netsync *n, int64_t id);

/* The filter for egress rules. Use it only in a job on the daemon's network thread. */
struct egress_filter *netsync_egress(struct netsync *n);

/* Why the last attempt failed, "" if it did not. Borrowed. */
const char *netsync_error(const struct netsync *n);

/* Return true once the state has been applied, unless a problem of the network is known. */
bool netsync_is_sound(const struct netsync *n);

/* Return how often other programs have changed the machine's network so far. */
int64_t netsync_changes(const struct netsync *n);

/* The command that lets other members connect to this one, as network_port_advice has it. Borrowed.
 */
const char *netsync_port_advice(const struct netsync *n);

/* Fill the empty @reply with how the network of this machine is. */
void netsync_describe(const struct netsync *n, struct network_status_reply *reply);

#endif
