/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_run_node - the node that a new standalone container is pinned to.
 *
 * Docker's clients expect one machine, and create containers one at a time: we cannot know what a
 * later container will need from an earlier one. So a container that others may come to depend on
 * stays on the node that was called.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_CONTAINER_DOCKER_RUN_NODE_H
#define WHERRY_NODE_API_CONTAINER_DOCKER_RUN_NODE_H

#include "store/store.h"

/* The name of the node for @spec, which came in on node @called, as a new string. NULL when it may
 * run anywhere, or its constraints, volumes or network decide.
 *
 * A container of a Compose project stays with the project's data even if it has bind mounts. On a
 * node other than @called their sources must exist, so they lose create_source in @spec. */
char *docker_run_node(struct store *store, const char *called, struct spec *spec);

/* The name of the node, other than @called, on which the Compose project of @spec has the volumes
 * or writable paths that @spec mounts, as a new string; else NULL. */
char *docker_run_data_node(struct store *store, const char *called, const struct spec *spec);

#endif
