/* SPDX-License-Identifier: Apache-2.0 */
/*
 * joined - find the PID and IPC namespaces of other containers that a starting container
 * joins.
 *
 * The namespaces are looked up at each start, because the other container gets new namespaces
 * whenever it restarts. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_JOINED_H
#define WHERRY_RUNTIME_CONTAINER_JOINED_H

struct container_spec;
struct err;
struct runtime;

/* The paths to pass to the OCI runtime. A path is NULL if the container does not share that
 * resource. */
struct joined {
    char *pid_namespace;
    char *ipc_namespace;
    char *shm_dir; /* the other container's /dev/shm is mounted here until joined_release() */
};

/* Fill the zeroed @joined with the namespaces that @spec joins. Returns ERR_FAILED if the other
 * container is not running. Call joined_release() after the start, and also if this fails. */
int joined_init(struct joined *joined, struct runtime *rt, const struct container_spec *spec,
                struct err *err);

/* If @spec shares a PID namespace, tell the container's supervisor (its shim) to kill all processes
 * in cgroup @group when the first process exits. The instruction is a file in @state_dir. */
int joined_note_cgroup(const struct runtime *rt, const struct container_spec *spec,
                       const char *group, const char *state_dir, struct err *err);

/* Unmount and free what @joined holds. */
void joined_release(struct joined *joined);

/* Remove the /dev/shm mount that a crash during a start of container @id may have left behind. */
void joined_sweep(const struct runtime *rt, const char *id);

#endif
