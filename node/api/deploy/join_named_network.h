/* SPDX-License-Identifier: Apache-2.0 */
/*
 * join_named_network - a stack joins a network that it declares with "name:" if another stack has
 * declared it first, as in Docker Compose.
 *
 * The deploy then treats the network as external, so the usual rules decide who may join. The
 * declaration is kept, and the deploy is later refused, if the existing network is less isolated
 * than the declaration asks for. It is also kept if either stack belongs to a tenant (a user who is
 * limited to certain stacks) or is the preview of a git branch: such stacks share a network only
 * when a file says "external". Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_JOIN_NAMED_NETWORK_H
#define WHERRY_NODE_API_DEPLOY_JOIN_NAMED_NETWORK_H

struct deploy_reply;
struct deploy_request;
struct store;

/* Remove from @request the declarations of networks that the stack joins in this way, and add a
 * warning to @reply for each. */
void declared_network_join(struct store *store, struct deploy_request *request,
                           struct deploy_reply *reply);

#endif
