/* SPDX-License-Identifier: Apache-2.0 */
/*
 * macvlan_default_network - a service that is only in macvlan networks also joins its stack's
 * default network, which it needs for DNS, published ports and probes.
 *
 * The Compose reader adds the default network if the file itself declares the macvlan networks. It
 * cannot do so for external networks, because only a node knows their driver. Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_MACVLAN_DEFAULT_NETWORK_H
#define WHERRY_NODE_API_DEPLOY_MACVLAN_DEFAULT_NETWORK_H

struct deploy_request;
struct store;

/* Attach each service of @request that is only in macvlan networks to the network "default". If
 * necessary, add the creation of "default" to @request. */
void default_network_add(struct store *store, struct deploy_request *request);

#endif
