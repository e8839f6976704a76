/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ipv6_port_warning - warns of published ports that no client can reach on a node with only IPv6.
 */
#ifndef WHERRY_NODE_API_DEPLOY_IPV6_PORT_WARNING_H
#define WHERRY_NODE_API_DEPLOY_IPV6_PORT_WARNING_H

struct deploy_reply;
struct deploy_request;
struct store;

/* If the cluster has a node with only IPv6, add a warning to @reply for each service of @request
 * that publishes ports and is in no network with IPv6. */
void ipv6_note_warn(struct store *store, const struct deploy_request *request,
                    struct deploy_reply *reply);

#endif
