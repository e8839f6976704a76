/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_rights - applies an admin's limits on outgoing connections (store/network/egress.h) when a
 * caller deploys a stack or enters a container.
 *
 * Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_EGRESS_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_EGRESS_RIGHTS_H

struct caller;
struct deploy_reply;
struct deploy_request;
struct err;
struct store;

/* Return true if a stack that @caller deploys must be marked as subject to the egress rule of the
 * deployer role. That is the case if @caller has that role and all nodes support egress rules. */
bool egress_rights_marks(struct store *store, const struct caller *caller);

/* If an admin's rule restricts the stack of @request, append warnings to @reply that say which
 * connections remain allowed and what its services lose. */
void egress_rights_warn(struct store *store, const struct caller *caller,
                        const struct deploy_request *request, struct deploy_reply *reply);

/* Return ERR_DENIED if @caller could bypass the egress rule of its role by entering a container of
 * @stack, because the stack is not subject to an admin's rule. */
int egress_rights_check_enter(struct store *store, const struct caller *caller, const char *stack,
                              struct err *err);

#endif
