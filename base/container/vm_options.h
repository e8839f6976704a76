/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm_options - size the virtual machine of a container with "runtime: vm", and find the options
 * that cannot work in one. Pure; any thread.
 */
#ifndef WHERRY_BASE_CONTAINER_VM_OPTIONS_H
#define WHERRY_BASE_CONTAINER_VM_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

struct container_options;
struct err;

#define VM_RUNTIME "vm"

/* Each includes the one before it. */
struct vm_memory {
    int64_t program_bytes; /* the container's limit in the guest */
    int64_t guest_bytes;   /* with the guest's kernel; whole MiB */
    int64_t host_bytes;    /* with QEMU and virtiofsd */
};

/* The memory of a machine for a container with this limit and reservation (0: none). */
struct vm_memory vm_memory_of(int64_t limit_bytes, int64_t reserved_bytes);

/* True when @options ask for a virtual machine. */
bool options_have_vm(const struct container_options *options);

/* The Compose key of the first of @options that cannot work in a virtual machine, or NULL. */
const char *vm_refused_option(const struct container_options *options);

/* True when a mount with @propagation passes later mounts on, which a guest would not see. */
bool vm_refuses_propagation(const char *propagation);

/* Set @err to ERR_UNSUPPORTED, saying why @key cannot work. Returns the code. */
int vm_refuse(const char *key, struct err *err);

#endif
