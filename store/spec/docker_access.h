/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_access - which Docker socket a container gets when it mounts one.
 *
 * The node that takes a deploy writes the choice into spec.docker: from the Compose file, from a
 * label, or from the cluster's default. That field has feature level 10, so a node that cannot
 * serve the viewer socket never receives such a task.
 *
 * Pure functions, except that some read the store; any thread that may.
 */
#ifndef WHERRY_STORE_SPEC_DOCKER_ACCESS_H
#define WHERRY_STORE_SPEC_DOCKER_ACCESS_H

#include "store/model.h"

struct err;
struct store;

#define DOCKER_ACCESS_LABEL "wherry.docker"

/* True if @mount is a bind mount of a docker.sock. */
bool mount_is_docker_socket(const struct mount_spec *mount);

/* The first such mount of @spec, or NULL. */
const struct mount_spec *docker_access_mount(const struct spec *spec);

/* Parse "viewer" or "admin". ERR_INVALID for anything else. */
int docker_access_parse(const char *text, enum docker_role *ret, struct err *err);

/* True if the containers of @spec get the read-only socket. */
bool docker_access_is_viewer(const struct spec *spec);

/* ERR_UNSUPPORTED while the cluster has nodes that cannot serve the viewer socket. */
int docker_access_check_level(struct store *store, struct err *err);

/* Set spec->docker from its label and the cluster's default. @store is NULL outside a cluster.
 * ERR_INVALID if the label is invalid or contradicts the field; ERR_UNSUPPORTED as above. */
int docker_access_resolve(struct store *store, struct spec *spec, struct err *err);

#endif
