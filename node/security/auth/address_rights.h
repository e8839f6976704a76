/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address_rights - which subnets and host names a deployer may claim.
 *
 * Whoever has an address receives the traffic for it. What a network or a stack has already stays
 * allowed, so an admin can grant an address by deploying it once. Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_ADDRESS_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_ADDRESS_RIGHTS_H

#include "store/model.h"

struct caller;
struct err;
struct network_prefix;
struct store;

/* The full name of @network in @stack. The caller frees it. */
char *address_rights_network_name(const char *stack, const struct deploy_network *network);

/* True if @subnet, of either family, is valid and @network does not have it yet. Sets *@ret. */
bool address_rights_is_new_subnet(struct store *store, const char *network, const char *subnet,
                                  struct network_prefix *ret);

/* ERR_DENIED if @subnet is new for @network and not a private range (RFC 1918, RFC 4193). An empty
 * or malformed subnet passes, and is left to the store. */
int address_rights_check_subnet(struct store *store, const char *network, const char *subnet,
                                struct err *err);

/* Return ERR_DENIED if @token has domains and @host is in none of them, or if a token that is not
 * for @stack has a more specific domain for @host. */
int address_rights_check_domain(struct store *store, const struct token *token, const char *stack,
                                const char *host, struct err *err);

/* ERR_DENIED if @spec adds a host name to @stack that fails that check, or that is below a wildcard
 * of a stack that @caller cannot see, or a wildcard above such a stack's name, or forward-auth by
 * one of its services. */
int address_rights_check_hosts(struct store *store, const struct caller *caller, const char *stack,
                               const struct spec *spec, struct err *err);

#endif
