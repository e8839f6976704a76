/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_placement - chooses the node that a new standalone container is pinned to.
 *
 * Docker's clients expect one machine, and create containers one at a time: we cannot know what a
 * later container will need from an earlier one. So a container that others may come to depend on
 * stays on the node that was called.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_CONTAINER_RUN_PLACEMENT_H
#define WHERRY_NODE_API_CONTAINER_RUN_PLACEMENT_H

#include "store/store.h"

/* Return the name of the node to pin @spec to, as a new string. @called is the node that received
 * the request. Returns NULL if the container may run anywhere, or if its constraints, volumes or
 * network already decide where it runs.
 *
 * A container of a Compose project stays with the project's data even if it has bind mounts. If
 * that data is not on @called, this function clears create_source in the mounts of @spec, so that a
 * missing source is an error and is not created as an empty directory. */
char *run_placement_node(struct store *store, const char *called, struct spec *spec);

/* Return the name of the node on which the Compose project of @spec keeps the volumes or writable
 * paths that @spec mounts, as a new string. Returns NULL if there is no such node, or if it is
 * @called. */
char *run_placement_data_node(struct store *store, const char *called, const struct spec *spec);

#endif
