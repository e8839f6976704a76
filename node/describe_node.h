/* SPDX-License-Identifier: Apache-2.0 */
/*
 * describe_node - builds this node's record for the cluster's table of nodes, from the daemon's
 * command-line options and the kernel. Loop thread.
 */
#ifndef WHERRY_NODE_DESCRIBE_NODE_H
#define WHERRY_NODE_DESCRIBE_NODE_H

struct daemon;
struct err;
struct node;

/* Set the name, labels, resources and port of @d from its options. Values that the options omit are
 * detected from the machine. Returns 0, or a negative code with @err set if an option is invalid.
 */
int daemon_parse_options(struct daemon *d, struct err *err);

/* Fill @ret_node with this node's name, addresses, capacity, version, labels and public key. The
 * caller releases it with record_release(). This is the production implementation of
 * daemon_describe(). */
void describe_node(const struct daemon *d, struct node *ret_node);

#endif
