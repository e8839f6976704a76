/* SPDX-License-Identifier: Apache-2.0 */
/*
 * network_rights - which networks a deployer may join or take over. An admin may join any.
 *
 * Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_NETWORK_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_NETWORK_RIGHTS_H

struct caller;
struct change_stack_deploy;
struct err;
struct store;

/* ERR_DENIED if @change joins the network of a stack that @caller cannot see, unless the network is
 * attachable or the service is in it already; or if it defines a network that outlived such a
 * stack. ERR_INVALID if it joins one that does not exist. */
int network_rights_check(struct store *store, const struct caller *caller,
                         const struct change_stack_deploy *change, struct err *err);

#endif
