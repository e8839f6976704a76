/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_flags - convert between a daemon's options (WHERRY_NODE_OPTIONS) and a machine_spec of
 * cluster.yaml. Options that have no key in cluster.yaml are left unchanged. Pure.
 */
#ifndef WHERRY_CLI_MACHINE_NODE_FLAGS_H
#define WHERRY_CLI_MACHINE_NODE_FLAGS_H

#include "cli/machine/cluster_file.h"

/* Add @word, which is KEY=VALUE, to the array *@pairs of *@n elements. Fails with ERR_INVALID if a
 * shell or systemd would not read @word as one plain word. */
int node_flags_add_pair(const char *word, struct pair **pairs, size_t *n, struct err *err);

/* Parse the daemon's @options into *@ret, which must be zeroed. */
void node_flags_read(const char *options, struct machine_spec *ret);

/* Rewrite the daemon's @options to match @spec, and return the result in *@ret, which the caller
 * frees. --name, --address and --advertise are kept if @spec does not set them. If @keep is true,
 * every option that @spec does not set is kept. A description of the differences is appended to
 * @changes, which may be NULL. If nothing differs, *@ret equals @options. */
int node_flags_change(const char *options, const struct machine_spec *spec, bool keep, char **ret,
                      struct buf *changes, struct err *err);

#endif
