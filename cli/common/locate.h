/* SPDX-License-Identifier: Apache-2.0 */
/*
 * locate - which member has a thing that the called one has not: volumes, images and
 * containers of no stack are each on one machine.
 */
#ifndef WHERRY_CLI_COMMON_LOCATE_H
#define WHERRY_CLI_COMMON_LOCATE_H

#include <stdbool.h>

struct cli;

/* Ask the members that are up for the @kind ("volume") called @name exactly. True: *@ret_node is
 * the name of the first that has it, which the caller frees. Takes a few seconds at most. */
bool locate(struct cli *cli, const char *kind, const char *name, char **ret_node);

#endif
