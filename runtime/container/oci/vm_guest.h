/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm_guest - query a container that runs in a virtual machine (runtime/vm/vm.h), whose processes
 * and ports this machine's kernel does not see.
 *
 * The guest may lie or never answer. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_OCI_VM_GUEST_H
#define WHERRY_RUNTIME_CONTAINER_OCI_VM_GUEST_H

#include <stddef.h>
#include <stdint.h>

struct container_process;
struct container_spec;
struct err;
struct runtime;

enum {
    GUEST_ANSWER_MS = 10000,
};

/* ERR_UNSUPPORTED when @spec cannot work in a virtual machine. */
int vm_guest_check(const struct container_spec *spec, struct err *err);

/* The folder of the virtual machine of container @id's latest run, or NULL when it has none. The
 * caller frees it. */
char *vm_guest_dir(const struct runtime *rt, const char *id);

/* Likewise its file VM_USAGE. */
char *vm_guest_usage_file(const struct runtime *rt, const char *id);

/* Connect to @port in the guest of @dir by @until_ms (boot time). Returns a non-blocking socket,
 * ERR_FAILED when nothing listens there, or ERR_TIMEOUT. */
int vm_guest_dial(const char *dir, uint16_t port, int64_t until_ms, struct err *err);

/* As container_processes(), with the guest's pids. Users are looked up below @root_fd. */
int vm_guest_processes(const char *dir, int root_fd, struct container_process **ret, size_t *ret_n,
                       struct err *err);

#endif
