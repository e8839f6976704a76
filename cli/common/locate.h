/* SPDX-License-Identifier: Apache-2.0 */
/*
 * locate - find the node that has a volume, image or standalone container that the
 * connected node does not have. Each of these exists on one node.
 */
#ifndef WHERRY_CLI_COMMON_LOCATE_H
#define WHERRY_CLI_COMMON_LOCATE_H

struct cli;

/* Ask the nodes that are up for an object of @kind, such as "volume", called exactly @name. If a
 * node has the object, return true and set *@ret_node to the first such node's name, which the
 * caller frees. Takes a few seconds at most. */
bool locate(struct cli *cli, const char *kind, const char *name, char **ret_node);

#endif
