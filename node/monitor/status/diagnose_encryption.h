/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_encryption - what `wherry status` says about plain text between nodes (diagnose.h).
 * Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_ENCRYPTION_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_ENCRYPTION_H

struct health_reply;
struct network_status_reply;
struct network_way;

/* Add what node @name has to say about itself. @net has its paths to all other nodes. */
void diagnose_encryption_node(const char *name, const struct network_status_reply *net,
                              struct health_reply *to);

/* Add a finding if @way, between two nodes that have been up for a while, should be encrypted and
 * is not. @pair names them. */
void diagnose_encryption_way(const struct network_way *way, const char *pair,
                             struct health_reply *to);

/* Turn the notes that several nodes added about themselves into one that names them all.
 * Drop the missing handshakes of a node whose WireGuard is reported as missing or broken. */
void diagnose_encryption_merge(struct health_reply *to);

#endif
