/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shadowed_hosts - report the networks that hide a route, a name server or a connected host from
 * this node. Loop thread.
 */
#ifndef WHERRY_NODE_API_CLUSTER_SHADOWED_HOSTS_H
#define WHERRY_NODE_API_CLUSTER_SHADOWED_HOSTS_H

struct daemon;
struct health_reply;

/* Add the findings to @reply and then call @done, possibly inside this call. If the machine cannot
 * be surveyed within a moment, the findings come from the last survey. */
void shadowed_hosts_diagnose(struct daemon *d, struct health_reply *reply, void (*done)(void *arg),
                             void *arg);

#endif
