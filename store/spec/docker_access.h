/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_access - which Docker socket a container gets when it mounts one.
 *
 * There are two sockets: "admin" allows everything, and "viewer" is read-only. The node that
 * receives a deploy writes the choice into spec.docker. The choice comes from the Compose file,
 * from a label, or from the cluster's default. That field requires feature level 10, so a node that
 * cannot serve the viewer socket never receives such a task.
 *
 * Functions that take a store must be called from the store's thread. The others are pure.
 */
#ifndef WHERRY_STORE_SPEC_DOCKER_ACCESS_H
#define WHERRY_STORE_SPEC_DOCKER_ACCESS_H

#include "store/model.h"

struct err;
struct store;

#define DOCKER_ACCESS_LABEL "wherry.docker"

/* True if @mount is a bind mount of a docker.sock. */
bool mount_is_docker_socket(const struct mount_spec *mount);

/* Return the first mount of @spec that is a Docker socket, or NULL. */
const struct mount_spec *docker_access_mount(const struct spec *spec);

/* Parse "viewer" or "admin" into *@ret. Fails with ERR_INVALID for any other text. */
int docker_access_parse(const char *text, enum docker_role *ret, struct err *err);

/* True if the containers of @spec get the read-only socket. */
bool docker_access_is_viewer(const struct spec *spec);

/* Check that all nodes of the cluster can serve the viewer socket. Fails with ERR_UNSUPPORTED if
 * some are too old. */
int docker_access_check_level(struct store *store, struct err *err);

/* Set spec->docker from the spec's DOCKER_ACCESS_LABEL and the cluster's default. @store is NULL
 * outside a cluster. Fails with ERR_INVALID if the label is invalid or contradicts spec->docker.
 * Fails with ERR_UNSUPPORTED if the viewer socket is chosen and some nodes are too old to serve it.
 */
int docker_access_resolve(struct store *store, struct spec *spec, struct err *err);

#endif
