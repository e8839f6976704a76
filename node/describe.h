/* SPDX-License-Identifier: Apache-2.0 */
/*
 * describe - describes this node, from the daemon's options and the kernel. Loop thread.
 */
#ifndef WHERRY_NODE_DESCRIBE_H
#define WHERRY_NODE_DESCRIBE_H

struct daemon;
struct err;
struct node;

/* Take name, address and labels from the options; what is not given comes from the machine. */
int daemon_parse_options(struct daemon *d, struct err *err);

/* The real daemon's daemon_describe(). */
void describe_node(const struct daemon *d, struct node *ret_node);

#endif
