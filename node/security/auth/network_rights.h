/* SPDX-License-Identifier: Apache-2.0 */
/*
 * network_rights - checks which networks a deployer (a token with the role that may deploy stacks)
 * may join or take over. An admin may join any network.
 *
 * Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_NETWORK_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_NETWORK_RIGHTS_H

struct caller;
struct change_stack_deploy;
struct err;
struct store;

/* Check the networks of the deploy @change. Returns ERR_DENIED if a service joins the network of a
 * stack that @caller cannot see, unless the network is attachable or the service is already in it.
 * Also returns ERR_DENIED if @change defines a network that such a stack left behind when it was
 * removed. Returns ERR_INVALID if a service joins a network that does not exist. */
int network_rights_check(struct store *store, const struct caller *caller,
                         const struct change_stack_deploy *change, struct err *err);

/* Return an error unless the network @name belongs to a stack of the limited @caller. Another
 * stack's network gives the same error as one that does not exist. */
int network_rights_check_remove(struct store *store, const struct caller *caller, const char *name,
                                struct err *err);

#endif
