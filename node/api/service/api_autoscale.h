/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_autoscale - the parts of the API about autoscaling that other files call. Loop thread.
 */
#ifndef WHERRY_NODE_API_SERVICE_API_AUTOSCALE_H
#define WHERRY_NODE_API_SERVICE_API_AUTOSCALE_H

#include "cluster/rpc/wire.h"

struct daemon;
struct service;

/* If @call is the leader's question for this node's counters, answer it and return true. @cb comes
 * exactly once then, and borrows the reply. */
bool api_autoscale_on_call(struct daemon *d, const struct call *call,
                           void (*cb)(void *arg, const struct reply *reply), void *arg);

/* The last change of the count of the autoscaled service @s, as a new string. */
char *api_autoscale_last_decision(const struct service *s, int64_t now_ms);

#endif
