/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_network_rights - keep limited deployers out of the cluster network (cluster_network.h).
 *
 * Files join that network by default, so unlike with other networks, an admin's deploy grants
 * nothing. Which came first matters:
 *
 *     the token first    the stack's services are left out of the network, whoever deploys them
 *     the stack first    the token cannot change or enter the stack until its next deploy
 *
 * Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_CLUSTER_NETWORK_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_CLUSTER_NETWORK_RIGHTS_H

struct caller;
struct deploy_reply;
struct deploy_request;
struct err;
struct spec;
struct store;

/* Take the services of @request out of the network if a limited deployer's token covers its stack.
 * One that has no other network stays, for the checks below to refuse. @ret_warning is set to a new
 * string if that did anything, and else to NULL. */
void cluster_network_leave_out(struct store *store, struct deploy_request *request,
                               char **ret_warning);

/* Warn of names in @request that another stack has in that network too. */
void cluster_network_warn_of_names(struct store *store, const struct deploy_request *request,
                                   struct deploy_reply *reply);

/* ERR_DENIED if @caller is a limited deployer and @network is that network. */
int cluster_network_check_name(const struct caller *caller, const char *network, struct err *err);

/* ERR_DENIED if @caller is a limited deployer and @spec, a service of @stack, would be in that
 * network; with a NULL @spec, if anything of @stack is in it. */
int cluster_network_check(struct store *store, const struct caller *caller, const char *stack,
                          const struct spec *spec, struct err *err);

#endif
