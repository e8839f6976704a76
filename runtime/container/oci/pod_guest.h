/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_guest - the one gVisor sandbox or virtual machine in which all containers of a pod run.
 *
 * This "guest" belongs to a container without an image that only idles, the "holder". The pod's
 * other containers name the holder in pod_options.guest, and "join" its guest when they start. They
 * share its kernel, network, IPC namespace and /dev/shm, and they end with it.
 *
 * On the host, a container that has joined is a process that takes its signals and ends with its
 * exit code (runtime/shim/gvisor_stand_in.c, runtime/vm/vm.h). So it has a shim and a cgroup, and
 * is started, stopped and killed like any other. What it uses is charged to the holder's cgroup.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_OCI_POD_GUEST_H
#define WHERRY_RUNTIME_CONTAINER_OCI_POD_GUEST_H

struct container_spec;
struct container_stats;
struct err;
struct runtime;

/* Note in the bundle of @spec which guest it runs in, if any. Call this before each start, after
 * oci_note(). The other functions rely on it. */
int pod_guest_prepare(const struct runtime *rt, const struct container_spec *spec, struct err *err);

/* Return the cgroup of the gVisor sandbox that container @id has joined, or NULL if it has joined
 * none. The caller frees it. */
char *pod_guest_gvisor_group(const struct runtime *rt, const char *id);

/* Return the command that starts container @id, given its OCI runtime's @argv, which this takes.
 * Free the result with image_strings_free(). */
char **pod_guest_run_argv(const struct runtime *rt, const char *id, char **argv);

/* If container @id has joined a gVisor sandbox, replace the CPU time and memory in @stats with what
 * runsc reports. Returns ERR_UNAVAILABLE if it does not answer. */
int pod_guest_read_gvisor_stats(const struct runtime *rt, const char *id,
                                struct container_stats *stats, struct err *err);

/* Clean up after the ended container @id: take its files away from the virtual machine that it had
 * joined, or remove what runsc has left of the sandbox that it held. */
void pod_guest_leave(const struct runtime *rt, const char *id);

#endif
