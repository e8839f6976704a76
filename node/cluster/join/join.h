/* SPDX-License-Identifier: Apache-2.0 */
/*
 * join - creates a cluster on this machine, or joins the machine to an existing one.
 *
 * To join, the new machine connects to the bus (the TLS connections between nodes) of any node as
 * an unknown peer (a "stranger"), and presents its token and key. That node asks the leader to add
 * it. The answer has the cluster's CA, the new node's id and the addresses of the other nodes.
 *
 * In the function names, to "found" a cluster means to create it.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_JOIN_H
#define WHERRY_NODE_CLUSTER_JOIN_JOIN_H

#include "store/model.h"

#include <stddef.h>

struct bus_stranger;
struct bytes;
struct daemon;
struct err;

/* Called when creating or joining has ended. err->code is 0 on success. @err is borrowed. */
typedef void (*join_cb)(void *arg, const struct err *err);

/* Create a cluster with this machine as node 1. @pool is the address range for all networks, or ""
 * for the default. @encryption is as in struct init_request. */
void join_found(struct daemon *d, const char *pool, enum encryption encryption, join_cb cb,
                void *arg);

/* Join the cluster of the node at @address with @token. If @address is "", search the local network
 * for a node. If @replace is true, take the place of a node that has this machine's name and is
 * down. */
void join_cluster(struct daemon *d, const char *address, const char *token, bool replace,
                  join_cb cb, void *arg);

/* Finish creating a cluster if a crash interrupted that. It is called when the daemon starts. */
void join_resume_founding(struct daemon *d);

/* Forget a failed attempt to create a cluster, so that it is not resumed and does not supply the
 * new node's first log. Call it before this machine becomes a node in another way. The change is
 * durable after the next file_write() to the identity directory. */
int join_forget_founding(const struct daemon *d, struct err *err);

/* Handle a join request that has arrived on the bus. */
void join_on_stranger(struct daemon *d, struct bus_stranger *stranger,
                      const struct bytes *public_key, const void *data, size_t len);

#endif
