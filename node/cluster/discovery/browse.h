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

#include "node/cluster/discovery/mdns_message.h"

struct browse;
struct daemon;
struct err;

struct browse_config {
    enum mdns_kind kind;
    int64_t duration_ms;
    /* An answer. The same one may come several times. It must not call browse_cancel(). */
    void (*on_found)(void *arg, const struct mdns_service *service);
    /* The time is over, or the daemon stops. The browse is gone by now. */
    void (*on_end)(void *arg);
    void *arg;
};

/* Start a search with a copy of @config. *@ret is valid until on_end is called or browse_cancel()
 * frees it. Fails with ERR_UNSUPPORTED if discovery is turned off, and with ERR_UNAVAILABLE if the
 * node is on no local network with multicast. */
int browse_start(struct daemon *d, const struct browse_config *config, struct browse **ret,
                 struct err *err);

/* The name of the link that it asks on, or of the first one. Borrowed. */
const char *browse_link(const struct browse *b);

/* End without on_end. NULL is fine. */
void browse_cancel(struct browse *b);

#endif
