/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address_clash - refuses a joining machine whose --address belongs to another node, unless the two
 * may be behind different NAT routers.
 *
 * Two sites may both have a node at 192.168.1.10, so the cluster state allows duplicate addresses.
 * The check runs on the node that receives the join request, because only that node sees where the
 * machine connects from. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_ADDRESS_CLASH_H
#define WHERRY_NODE_CLUSTER_JOIN_ADDRESS_CLASH_H

struct daemon;
struct err;
struct node;

/* Fail with ERR_EXISTS if a node that is up has the address of @joiner, and no NAT can lie between
 * the two. The joining machine connects from the IP address @source. */
int address_clash_check(struct daemon *d, const struct node *joiner, const char *source,
                        struct err *err);

#endif
