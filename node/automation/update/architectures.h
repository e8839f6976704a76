/* SPDX-License-Identifier: Apache-2.0 */
/*
 * architectures - lists the CPU architectures that the image of a service must support.
 * Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_UPDATE_ARCHITECTURES_H
#define WHERRY_NODE_AUTOMATION_UPDATE_ARCHITECTURES_H

struct architecture_needs;
struct service;
struct store;

/* Fill *@ret with two lists such as "amd64,arm64". ret->required has the architectures of the nodes
 * that have tasks of @service or, without tasks, of all nodes that can run its image. ret->possible
 * has the architectures of all nodes. If the service sets a platform, both lists contain only the
 * architecture of that platform. Unused bytes of *@ret are zero, so results can be compared byte
 * for byte. */
void architectures_of_service(struct store *store, const struct service *service,
                              struct architecture_needs *ret);

#endif
