/* SPDX-License-Identifier: Apache-2.0 */
/*
 * joined_namespaces - find the PID and IPC namespaces of other containers that a starting container
 * joins.
 *
 * They are looked up at each start, because every run of the other container has new ones.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_JOINED_NAMESPACES_H
#define WHERRY_RUNTIME_CONTAINER_JOINED_NAMESPACES_H

struct container_spec;
struct err;
struct runtime;

/* Paths for the OCI runtime; NULL: the container has its own. */
struct joined {
    char *pid_namespace;
    char *ipc_namespace;
    char *shm_dir; /* the other's /dev/shm is mounted here until joined_release() */
};

/* Fill the zeroed @joined for @spec. ERR_FAILED if the other container is not running. Release it
 * after the start, and also on failure. */
int joined_init(struct joined *joined, struct runtime *rt, const struct container_spec *spec,
                struct err *err);

/* If @spec shares a PID namespace, tell the shim of @state_dir to empty cgroup @group when the
 * first process exits. */
int joined_note_cgroup(const struct runtime *rt, const struct container_spec *spec,
                       const char *group, const char *state_dir, struct err *err);

/* Unmount and free what @joined holds. */
void joined_release(struct joined *joined);

/* Remove what a crash during a start of container @id left behind. */
void joined_sweep(const struct runtime *rt, const char *id);

#endif
