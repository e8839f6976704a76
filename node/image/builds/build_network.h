/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_network - a build that reaches the containers of one network: docker build --network NAME.
 *
 * The build's connections are the node's own (runtime/builder/sandbox_net.h), so it gets no address
 * there. Its filter lets the network's subnet through, and its /etc/hosts has the names that the
 * network has when the build is ordered. Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_BUILDS_BUILD_NETWORK_H
#define WHERRY_NODE_IMAGE_BUILDS_BUILD_NETWORK_H

struct err;
struct network;
struct recipe;
struct store;

/* Check that a build can join the network @name. */
int build_network_check(struct store *store, const char *name, struct err *err);

/* Add the running containers of @network to the extra hosts of @recipe. */
void build_network_add_hosts(struct store *store, const struct network *network,
                             struct recipe *recipe);

#endif
