/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netstate_identities - the tasks that this node's containers see at the address of their service.
 *
 * Programs such as Redis Sentinel take a peer's name and its source address for two hosts unless
 * they agree. The name of a service must keep its address, so the source is what changes.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_NETSTATE_IDENTITIES_H
#define WHERRY_NODE_TASK_NETWORK_NETSTATE_IDENTITIES_H

#include <stddef.h>

struct netstate;
struct service;
struct task;

/* Add the identities of @service to @net, which must have its endpoints. The @n @tasks are all of
 * the cluster's. Pure. */
void netstate_identities_add(struct netstate *net, const struct service *service,
                             const struct task *tasks, size_t n);

#endif
