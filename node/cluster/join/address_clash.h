/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address_clash - tells a mistaken --address from a node behind another router.
 *
 * Two homes may both have a node at 192.168.1.10, so the state accepts that. Only the node that is
 * asked to admit a machine sees where it connects from. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_ADDRESS_CLASH_H
#define WHERRY_NODE_CLUSTER_JOIN_ADDRESS_CLASH_H

struct daemon;
struct err;
struct node;

/* ERR_EXISTS if a node that is up has the address of @joiner, and no NAT can lie between the two.
 * @source is the IP address that @joiner connects from. */
int address_clash_check(struct daemon *d, const struct node *joiner, const char *source,
                        struct err *err);

#endif
