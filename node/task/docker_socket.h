/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_socket - puts this node's docker.sock where tools look for Docker's: as a symlink on the
 * host, and as a mount in containers. A real Docker's socket is only replaced for viewers.
 * Blocking; any thread.
 */
#ifndef WHERRY_NODE_TASK_DOCKER_SOCKET_H
#define WHERRY_NODE_TASK_DOCKER_SOCKET_H

#include "store/model.h"

struct runtime;

/* The socket's absolute path. The caller frees it. */
char *docker_socket_path(const char *run_dir);

/* The same for the read-only socket (store/spec/docker_access.h). It has a directory of its own. */
char *docker_socket_viewer_path(const char *run_dir);

/* Put the link at @path, or nowhere if that is "", and remember it. ERR_EXISTS: something is there.
 */
int docker_socket_link(const char *data_dir, const char *run_dir, const char *path,
                       struct err *err);

/* Make the remembered link again, as after a reboot. */
int docker_socket_relink(const char *data_dir, const char *run_dir, struct err *err);

/* True when @spec mounts a docker.sock. Pure. */
bool docker_socket_is_wanted(const struct spec *spec);

/* The socket of ours that @mount of @spec gets, or NULL. A viewer always gets the read-only one.
 * Others get the admin socket if they name it, or a docker.sock that is not there. The caller frees
 * the path. */
char *docker_socket_source(const char *run_dir, const struct spec *spec,
                           const struct mount_spec *mount);

/* Mount the current socket in the running container @id. Its old mount still has the socket of the
 * previous daemon. */
int docker_socket_remount(struct runtime *rt, const char *run_dir, const char *id,
                          const struct spec *spec, struct err *err);

/* The same for a standalone container, which has no spec. */
int docker_socket_remount_standalone(struct runtime *rt, const char *run_dir, const char *id,
                                     struct err *err);

#endif
