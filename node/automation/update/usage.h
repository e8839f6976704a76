/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage - the architectures for which a service needs its image. Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_UPDATE_USAGE_H
#define WHERRY_NODE_AUTOMATION_UPDATE_USAGE_H

struct image_usage;
struct service;
struct store;

/* Required are those of the nodes with tasks of @service or, without tasks, of all nodes that can
 * run its image. Possible are those of all nodes. Equal lists have equal bytes. */
void usage_of_service(struct store *store, const struct service *service, struct image_usage *ret);

#endif
