/* SPDX-License-Identifier: Apache-2.0 */
/*
 * join - a machine founds a cluster, or becomes a member of one.
 *
 * Joining: the new machine shows its token and key to any member's bus as a stranger; that member
 * has the leader add it, and answers with the cluster's CA, the node id and where the others are.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_JOIN_H
#define WHERRY_NODE_CLUSTER_JOIN_JOIN_H

#include "store/model.h"

#include <stdbool.h>
#include <stddef.h>

struct bus_stranger;
struct bytes;
struct daemon;
struct err;

/* The end of founding or joining. err->code 0: done. Borrowed. */
typedef void (*join_cb)(void *arg, const struct err *err);

/* Found a cluster with this machine as node 1. @pool and @encryption as in struct init_request. */
void join_found(struct daemon *d, const char *pool, enum encryption encryption, join_cb cb,
                void *arg);

/* Join the cluster of the member at @address, or with "" of one on our link; @replace: in the place
 * of a member of our name that is down. */
void join_cluster(struct daemon *d, const char *address, const char *token, bool replace,
                  join_cb cb, void *arg);

/* Go on with a founding that a crash cut short; called at start. */
void join_resume_founding(struct daemon *d);

/* Before this machine becomes a member in another way: a founding that failed must not be gone on
 * with, nor make the new member's first log. Durable with the next file_write() to the identity. */
int join_forget_founding(const struct daemon *d, struct err *err);

/* A machine asks to join (bus). */
void join_on_stranger(struct daemon *d, struct bus_stranger *stranger,
                      const struct bytes *public_key, const void *data, size_t len);

#endif
