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
    GUEST_ANSWER_MS = 10000, /* how long to wait for the guest to answer */
};

/* Return ERR_UNSUPPORTED if @spec cannot work in a virtual machine, and 0 otherwise. */
int vm_guest_check(const struct container_spec *spec, struct err *err);

/* Return the directory of the virtual machine that container @id last ran in, or NULL if there is
 * none. The caller frees the path. */
char *vm_guest_dir(const struct runtime *rt, const char *id);

/* Return the path of the virtual machine's resource usage file (VM_USAGE), or NULL if container @id
 * has no virtual machine. The caller frees the path. */
char *vm_guest_usage_file(const struct runtime *rt, const char *id);

/* Connect to @port in the virtual machine whose directory is @dir. Returns a non-blocking socket,
 * ERR_FAILED if nothing listens on the port, or ERR_TIMEOUT if there is no answer by @until_ms on
 * the boot clock. */
int vm_guest_dial(const char *dir, uint16_t port, int64_t until_ms, struct err *err);

/* List the guest's processes as container_processes() does. The pids are the guest's. User names
 * are looked up in the root file system @root_fd. */
int vm_guest_processes(const char *dir, int root_fd, struct container_process **ret, size_t *ret_n,
                       struct err *err);

#endif
