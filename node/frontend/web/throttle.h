/* SPDX-License-Identifier: Apache-2.0 */
/*
 * throttle - limits the requests to the published web UI that have no valid token.
 *
 * Each source has a budget, and all of them together have another. So strangers can take only a
 * small part of a node's time, and never keep out somebody who is logged in. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_THROTTLE_H
#define WHERRY_NODE_FRONTEND_WEB_THROTTLE_H

#include "cluster/source.h"

enum {
    THROTTLE_SOURCE_BURST = 100,
    THROTTLE_SOURCE_PER_SECOND = 5,
    THROTTLE_ALL_BURST = 1000,
    THROTTLE_ALL_PER_SECOND = 200,
};

/* It is zeroed at first. */
struct throttle {
    struct sources each, all;
};

/* Count a request from @address, and return false if it is over a limit. An IPv6 address counts for
 * its /64. */
bool throttle_admit(struct throttle *throttle, const char *address, int64_t now_ms);

#endif
