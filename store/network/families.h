/* SPDX-License-Identifier: Apache-2.0 */
/*
 * families - which nodes have IPv4 and which have IPv6, according to the table of nodes.
 *
 * An IPv4-only node and an IPv6-only node reach each other through a node that has both families.
 * Pure functions.
 */
#ifndef WHERRY_STORE_NETWORK_FAMILIES_H
#define WHERRY_STORE_NETWORK_FAMILIES_H

#include <stddef.h>

struct node;

/* Return true if @node is the only node in @nodes with both families, and the other nodes need it
 * to reach each other. */
bool families_is_last_bridge(const struct node *nodes, size_t n, const struct node *node);

/* Check whether @node is cut off, because it has only one family and all other nodes that are up
 * have only the other family. If so, return the family of @node, "IPv4" or "IPv6". Otherwise return
 * NULL. */
const char *families_stranded(const struct node *nodes, size_t n, const struct node *node);

#endif
