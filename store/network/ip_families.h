/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ip_families - which nodes have IPv4 and which have IPv6, according to the table of nodes.
 *
 * A node with only one family reaches a node with only the other through one that has both.
 * Pure functions.
 */
#ifndef WHERRY_STORE_NETWORK_IP_FAMILIES_H
#define WHERRY_STORE_NETWORK_IP_FAMILIES_H

#include <stdbool.h>
#include <stddef.h>

struct node;

/* True if @node is the only one of @nodes with both families, and the others need it to reach each
 * other. */
bool families_is_last_bridge(const struct node *nodes, size_t n, const struct node *node);

/* "IPv4" or "IPv6" if @node has only that family and all nodes that are up have only the other.
 * Otherwise NULL. */
const char *families_stranded(const struct node *nodes, size_t n, const struct node *node);

#endif
