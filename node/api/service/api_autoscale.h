/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_autoscale - the parts of the API about autoscaling that other files call. Loop thread.
 */
#ifndef WHERRY_NODE_API_SERVICE_API_AUTOSCALE_H
#define WHERRY_NODE_API_SERVICE_API_AUTOSCALE_H

#include "cluster/rpc/wire.h"

struct daemon;
struct service;

/* If @call is the leader's request for this node's load counters, read the counters and return
 * true. @cb is then called exactly once, and borrows the reply. Return false for any other call. */
bool api_autoscale_on_call(struct daemon *d, const struct call *call,
                           void (*cb)(void *arg, const struct reply *reply), void *arg);

/* Describe the last time that the autoscaler changed the number of tasks of @s, as a new string
 * such as "scaled from 2 to 3 tasks 5m ago: ...". */
char *api_autoscale_last_decision(const struct service *s, int64_t now_ms);

#endif
