/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_network - the built-in network that services of different stacks can join.
 *
 * The first deploy that joins it creates it, and no stack owns it. Everything in it reaches
 * everything else, so tokens that are limited to some stacks may not join it
 * (cluster_network.h).
 */
#ifndef WHERRY_STORE_NETWORK_CLUSTER_NETWORK_H
#define WHERRY_STORE_NETWORK_CLUSTER_NETWORK_H

#define CLUSTER_NETWORK "wherry-cluster"

enum {
    CLUSTER_NETWORK_LEVEL = 10, /* the cluster feature level from which deploys create it */
};

#endif
