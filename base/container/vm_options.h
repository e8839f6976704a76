/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm_options - size the virtual machine of a container with "runtime: vm", and find the options
 * that cannot work in one. Pure; any thread.
 */
#ifndef WHERRY_BASE_CONTAINER_VM_OPTIONS_H
#define WHERRY_BASE_CONTAINER_VM_OPTIONS_H

#include <stdint.h>

struct container_options;
struct err;

#define VM_RUNTIME "vm"

/* The memory sizes of a virtual machine. Each size includes the previous one. */
struct vm_memory {
    int64_t program_bytes; /* the container's limit in the guest */
    int64_t guest_bytes;   /* plus the guest's kernel; a multiple of 1 MiB */
    int64_t host_bytes;    /* plus QEMU and virtiofsd */
};

/* Compute the virtual machine's memory from the container's memory limit and reservation. Either is
 * 0 if it is not set. */
struct vm_memory vm_options_memory(int64_t limit_bytes, int64_t reserved_bytes);

/* True when @options ask for a virtual machine. */
bool vm_options_are_set(const struct container_options *options);

/* Return the Compose key of the first option in @options that cannot work in a virtual machine, or
 * NULL. */
const char *vm_options_refused(const struct container_options *options);

/* Return true if the mount @propagation mode is shared or slave. These modes cannot work, because a
 * guest does not see the host's later mounts. */
bool vm_options_refuse_propagation(const char *propagation);

/* Set @err to ERR_UNSUPPORTED, saying why the Compose key @key cannot work in a virtual machine.
 * Returns ERR_UNSUPPORTED. */
int vm_options_refuse(const char *key, struct err *err);

#endif
