/* SPDX-License-Identifier: Apache-2.0 */
/*
 * portcheck - whether this member can connect to the port of each other one.
 *
 * Two members need one connection only, which either may have made: what blocks it one way shows
 * when the other machine boots. So it is tried, by connections that say nothing, when somebody asks
 * how the cluster is. Loop thread.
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

/* The end of it: @closed are the names of those that could not be connected to. Borrowed. */
typedef void (*portcheck_cb)(void *arg, const char *const *closed, size_t n);

/* Try all @nodes, of which one whose address is none counts as open. @cb comes once, within
 * portcheck_time_ms(), and at once when there is none to try. */
void portcheck_run(struct daemon *d, const struct node *nodes, size_t n, portcheck_cb cb,
                   void *arg);

/* How long a check of @nodes takes at most: PORTCHECK_MS, and longer with a slow link. */
int64_t portcheck_time_ms(const struct daemon *d, const struct node *nodes, size_t n);

#endif
