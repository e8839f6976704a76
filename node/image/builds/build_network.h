/* SPDX-License-Identifier: Apache-2.0 */
/*
 * build_network - lets a build reach the containers of one network: docker build --network NAME.
 *
 * The node makes a build's connections on its behalf (runtime/builder/sandbox_net.h), so the build
 * gets no address in the network. Instead, the build's connection filter allows the network's
 * subnet, and its /etc/hosts lists the names that exist in the network when the build is requested.
 * Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_BUILDS_BUILD_NETWORK_H
#define WHERRY_NODE_IMAGE_BUILDS_BUILD_NETWORK_H

struct err;
struct network;
struct recipe;
struct store;

/* Return 0 if a build can join the network @name, ERR_NOTFOUND if there is no such network, or
 * ERR_UNSUPPORTED if it is a macvlan network. */
int build_network_check(struct store *store, const char *name, struct err *err);

/* Add the names and addresses of the services and running containers in @network to the build
 * settings @recipe, as extra lines for /etc/hosts. */
void build_network_add_hosts(struct store *store, const struct network *network,
                             struct recipe *recipe);

#endif
