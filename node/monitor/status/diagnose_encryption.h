/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_encryption - reports unencrypted container traffic between nodes, as findings of `wherry
 * status` (diagnose.h). Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_ENCRYPTION_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_ENCRYPTION_H

struct health_reply;
struct network_status_reply;
struct network_way;

/* Add to @to the findings about WireGuard and encryption on node @name. @net describes the node's
 * paths to all other nodes. */
void diagnose_encryption_node(const char *name, const struct network_status_reply *net,
                              struct health_reply *to);

/* Add a finding to @to if the path @way should be encrypted, but has had no WireGuard handshake.
 * Both of its nodes must have been up for a while. @pair has their names, as in "n1, n2". */
void diagnose_encryption_way(const struct network_way *way, const char *pair,
                             struct health_reply *to);

/* Merge the identical notes about single nodes in @to into one note that names all those nodes.
 * Also remove findings about a missing handshake if @to already says that WireGuard is missing or
 * broken on one of the two nodes. */
void diagnose_encryption_merge(struct health_reply *to);

#endif
