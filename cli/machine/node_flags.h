/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_flags - convert between a daemon's options (WHERRY_NODE_OPTIONS) and a machine_spec of
 * cluster.yaml. Options that a definition has no key for stay as they are. Pure.
 */
#ifndef WHERRY_CLI_MACHINE_NODE_FLAGS_H
#define WHERRY_CLI_MACHINE_NODE_FLAGS_H

#include "cli/machine/cluster_file.h"

/* Add @word, which is KEY=VALUE, to the *@n *@pairs. Fails with ERR_INVALID if a shell or systemd
 * would not take it as one plain word. */
int node_flags_add_pair(const char *word, struct pair **pairs, size_t *n, struct err *err);

/* Fill the empty *@ret with what @options say. */
void node_flags_read(const char *options, struct machine_spec *ret);

/* Set *@ret, which the caller frees, to @options changed to match @spec. Name, address and
 * advertise are kept unless @spec has them; with @keep, so are all other options. @changes, which
 * may be NULL, gets a description of the differences. If there are none, *@ret equals @options. */
int node_flags_change(const char *options, const struct machine_spec *spec, bool keep, char **ret,
                      struct buf *changes, struct err *err);

#endif
