/* SPDX-License-Identifier: Apache-2.0 */
/*
 * portcheck - checks whether this node can connect to the port of every other node.
 *
 * Two nodes need only one connection, and either may open it. So a firewall that blocks one
 * direction goes unnoticed until the other machine reboots. This check finds it earlier: when
 * somebody asks for the cluster's status, it opens connections that send no data. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_PORTCHECK_H
#define WHERRY_NODE_CLUSTER_PEERS_PORTCHECK_H

#include <stddef.h>
#include <stdint.h>

struct daemon;
struct node;

enum {
    PORTCHECK_MS = 1300, /* time enough for a second attempt of TCP */
};

/* Called with the result. @closed has the names of the nodes that could not be reached, and is
 * borrowed. */
typedef void (*portcheck_cb)(void *arg, const char *const *closed, size_t n);

/* Try to connect to all @nodes. A node without a valid address counts as open. @cb is called once,
 * within portcheck_time_ms(), or at once if there is no node to try. */
void portcheck_run(struct daemon *d, const struct node *nodes, size_t n, portcheck_cb cb,
                   void *arg);

/* How long a check of @nodes takes at most: PORTCHECK_MS, and longer with a slow link. */
int64_t portcheck_time_ms(const struct daemon *d, const struct node *nodes, size_t n);

#endif
