/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_network - keep limited deployers out of the cluster network (cluster_network.h).
 *
 * The cluster network connects services of different stacks. A "limited deployer" is a token with
 * the deployer role that is limited to certain stacks.
 *
 * Deployed files join the cluster network by default. So an admin's deploy does not grant access to
 * it, as it does for other networks. The outcome depends on whether the token or the stack existed
 * first:
 *
 *     the token first    the stack's services are left out of the network, whoever deploys them
 *     the stack first    the token cannot change or enter the stack until its next deploy
 *
 * Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_CLUSTER_NETWORK_H
#define WHERRY_NODE_SECURITY_AUTH_CLUSTER_NETWORK_H

struct caller;
struct deploy_reply;
struct deploy_request;
struct err;
struct spec;
struct store;

/* Remove the services of @request from the cluster network if a limited deployer's token covers the
 * stack. A service that has no other network is left in, so that the checks below refuse it. Sets
 * *@ret_warning to a new string if any service was removed, and otherwise to NULL. */
void cluster_network_leave_out(struct store *store, struct deploy_request *request,
                               char **ret_warning);

/* Add a warning to @reply if a service in @request has a DNS name that another stack also has in
 * the cluster network. */
void cluster_network_warn_of_names(struct store *store, const struct deploy_request *request,
                                   struct deploy_reply *reply);

/* Return ERR_DENIED if @caller is a limited deployer and @network is the cluster network. */
int cluster_network_check_name(const struct caller *caller, const char *network, struct err *err);

/* Return ERR_DENIED if @caller is a limited deployer and @spec, a service of @stack, would be in
 * the cluster network. If @spec is NULL, check instead whether any service or task of @stack is in
 * that network. */
int cluster_network_check(struct store *store, const struct caller *caller, const char *stack,
                          const struct spec *spec, struct err *err);

#endif
