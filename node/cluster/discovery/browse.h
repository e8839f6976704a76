/* SPDX-License-Identifier: Apache-2.0 */
/*
 * browse - searches this node's local networks for Wherry daemons, with multicast DNS, for a few
 * seconds.
 *
 * Anybody on a link can answer, so a result is only a hint. Addresses outside the link's subnets
 * are dropped: an answer cannot make us connect to another network. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_DISCOVERY_BROWSE_H
#define WHERRY_NODE_CLUSTER_DISCOVERY_BROWSE_H

#include "node/cluster/discovery/mdns.h"

struct browse;
struct daemon;
struct err;

struct browse_config {
    enum mdns_kind kind; /* which kind of daemon to search for */
    int64_t duration_ms;
    /* Called for each answer, possibly several times for the same daemon. The callback must not
     * call browse_cancel(). */
    void (*on_found)(void *arg, const struct mdns_service *service);
    /* Called when the time is over or the daemon stops. The struct browse must no longer be used.
     */
    void (*on_end)(void *arg);
    void *arg;
};

/* Start a search with a copy of @config. *@ret is valid until on_end is called or browse_cancel()
 * frees it. Fails with ERR_UNSUPPORTED if discovery is turned off, and with ERR_UNAVAILABLE if the
 * node is on no local network with multicast. */
int browse_start(struct daemon *d, const struct browse_config *config, struct browse **ret,
                 struct err *err);

/* Return the name of the network interface that @b searches on, or of the first interface if there
 * are several. The string is borrowed. */
const char *browse_link(const struct browse *b);

/* End the search and free @b, without calling on_end. @b may be NULL. */
void browse_cancel(struct browse *b);

#endif
