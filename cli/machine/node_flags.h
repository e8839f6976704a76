/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_flags - a daemon's options, as WHERRY_NODE_OPTIONS has them, read as a machine_spec and
 * written from one. Options that a definition has no key for stay as they are. Pure.
 */
#ifndef WHERRY_CLI_MACHINE_NODE_FLAGS_H
#define WHERRY_CLI_MACHINE_NODE_FLAGS_H

#include "cli/machine/cluster_file.h"

/* Add KEY=VALUE to a list. ERR_INVALID if a shell or systemd would not take it as one plain word.
 */
int node_flags_add_pair(const char *word, struct pair **pairs, size_t *n, struct err *err);

/* Fill the empty *@ret with what @options say. */
void node_flags_read(const char *options, struct machine_spec *ret);

/* @options changed to say @spec; the caller frees *@ret. Name, address and advertise stay unless
 * @spec has them; with @keep all the rest does too. @changes, which may be NULL, gets what differs,
 * in words. If nothing does, *@ret equals @options. */
int node_flags_change(const char *options, const struct machine_spec *spec, bool keep, char **ret,
                      struct buf *changes, struct err *err);

#endif
