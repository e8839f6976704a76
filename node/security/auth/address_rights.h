/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address_rights - which subnets and host names a token with the deployer role may claim.
 *
 * Whoever has an address receives the traffic for it. An address that a network or a stack already
 * has stays allowed, so an admin can grant an address by deploying it once. Reads the store; loop
 * thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_ADDRESS_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_ADDRESS_RIGHTS_H

#include "store/model.h"

struct caller;
struct change_stack_deploy;
struct err;
struct network_prefix;
struct store;

/* Return the cluster-wide name of @network in @stack. The caller frees it. */
char *address_rights_network_name(const char *stack, const struct deploy_network *network);

/* Return true if @subnet is a valid IPv4 or IPv6 subnet that @network does not have yet. The parsed
 * subnet is stored in *@ret. */
bool address_rights_is_new_subnet(struct store *store, const char *network, const char *subnet,
                                  struct network_prefix *ret);

/* Return ERR_DENIED if @subnet is new for @network and is not a private range (RFC 1918, RFC 4193).
 * An empty or malformed subnet passes, because the store validates it later. */
int address_rights_check_subnet(struct store *store, const char *network, const char *subnet,
                                struct err *err);

/* Return ERR_DENIED if @caller is limited to stacks, and a new subnet of @change would leave too
 * little of the private ranges to others. The subnets that the stack has already may stay. */
int address_rights_check_sizes(struct store *store, const struct caller *caller,
                               const struct change_stack_deploy *change, struct err *err);

/* Return ERR_DENIED if @token is limited to domains and @host is in none of them, or if a token
 * that does not cover @stack has a more specific domain that contains @host. */
int address_rights_check_domain(struct store *store, const struct token *token, const char *stack,
                                const char *host, struct err *err);

/* Check the host names that @spec adds to @stack. Returns ERR_DENIED if a name fails
 * address_rights_check_domain(), or if it overlaps a name of a stack that @caller cannot see,
 * because one of the two is a wildcard that covers the other. Also returns ERR_DENIED if @spec
 * begins to use a service of such a stack for forward-auth. */
int address_rights_check_hosts(struct store *store, const struct caller *caller, const char *stack,
                               const struct spec *spec, struct err *err);

#endif
