/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pool_watch - tell the cluster which parts of the address pool this node needs for other things
 * (store/network/outside_use.h).
 *
 * The machine is surveyed at the start, after its routes or the cluster's settings change, and on
 * request. No timer runs otherwise. With very many routes, as from BGP, surveys are minutes apart,
 * and requests use the last one. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_POOL_WATCH_H
#define WHERRY_NODE_CLUSTER_MEMBER_POOL_WATCH_H

#include <stdint.h>

struct daemon;
struct host_survey;

/* Start the watch. On a node without it, the other functions find nothing. */
void pool_watch_start(struct daemon *d);

/* Note that another program has changed the machine's network. */
void pool_watch_on_routes(struct daemon *d);

/* Survey the machine and report the result. @done is called afterwards or after @wait_ms, possibly
 * inside this call. */
void pool_watch_refresh(struct daemon *d, int64_t wait_ms, void (*done)(void *arg), void *arg);

/* Do the same before a network is created. This also reports the node's ssh clients, and @caller if
 * it is an IP address. */
void pool_watch_protect(struct daemon *d, const char *caller, void (*done)(void *arg), void *arg);

/* Return the last survey, which is valid until the caller returns to the loop, or NULL. */
const struct host_survey *pool_watch_survey(const struct daemon *d);

#endif
