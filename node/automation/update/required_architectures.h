/* SPDX-License-Identifier: Apache-2.0 */
/*
 * required_architectures - the architectures for which a service needs its image. Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_UPDATE_REQUIRED_ARCHITECTURES_H
#define WHERRY_NODE_AUTOMATION_UPDATE_REQUIRED_ARCHITECTURES_H

struct image_usage;
struct service;
struct store;

/* The required architectures are those of the nodes that have tasks of @service or, if it has no
 * tasks, of all nodes that can run its image. The possible ones are those of all nodes. Equal lists
 * are equal byte for byte. */
void usage_of_service(struct store *store, const struct service *service, struct image_usage *ret);

#endif
