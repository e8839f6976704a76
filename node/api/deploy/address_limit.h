/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address_limit - refuses a container with more networks than a node can connect it to.
 *
 * What is limited is the container's IP addresses: one for each network, and another for each
 * network with IPv6. Macvlan networks have a limit of their own.
 *
 * The limit is checked by the node that receives the API call, not when the change is applied.
 * Existing Raft logs may contain services over the limit, and must replay with the same result.
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_ADDRESS_LIMIT_H
#define WHERRY_NODE_API_DEPLOY_ADDRESS_LIMIT_H

struct deploy_request;
struct err;
struct spec;
struct store;

/* Fails with ERR_INVALID if a service of @request needs too many addresses or macvlan networks, or
 * if @request turns IPv6 on for a network and a deployed service would then need too many. */
int address_limit_check_deploy(struct store *store, const struct deploy_request *request,
                               struct err *err);

/* Check a standalone container that would be in the networks of both @current and @added. Fails
 * with ERR_INVALID if it needs too many addresses or macvlan networks. */
int address_limit_check_container(struct store *store, const struct spec *current,
                                  const struct spec *added, struct err *err);

#endif
