/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_rights - how an admin's egress rules (store/network/egress.h) bear on what a caller does.
 *
 * Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_EGRESS_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_EGRESS_RIGHTS_H

#include <stdbool.h>

struct caller;
struct deploy_reply;
struct deploy_request;
struct err;
struct store;

/* True if a deploy by @caller is to put its stack under the deployer role's rule. */
bool egress_rights_marks(struct store *store, const struct caller *caller);

/* Add warnings about what an admin's rule takes away from the services of @request. */
void egress_rights_warn(struct store *store, const struct caller *caller,
                        const struct deploy_request *request, struct deploy_reply *reply);

/* ERR_DENIED if @caller would get around its role's rule by entering a container of @stack. */
int egress_rights_check_enter(struct store *store, const struct caller *caller, const char *stack,
                              struct err *err);

#endif
