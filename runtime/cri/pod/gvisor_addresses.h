/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gvisor_addresses - keep a pod's addresses and routes across the starts of gVisor.
 *
 * gVisor's runtime, runsc, moves the addresses and routes from the pod's network namespace into its
 * own network stack and never puts them back, so the next container would have no network. They are
 * saved and restored with ip(8). Blocking; the caller holds the sandbox's lock. With any other OCI
 * runtime, both functions do nothing.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_GVISOR_ADDRESSES_H
#define WHERRY_RUNTIME_CRI_POD_GVISOR_ADDRESSES_H

struct err;
struct sandbox_entry;

/* Save the addresses and routes of the pod @entry. Call this after CNI ADD has set them up. */
int sandbox_addresses_save(const struct sandbox_entry *entry, struct err *err);

/*
 * Put the saved addresses and routes back into the pod's network namespace. Call this before a
 * container starts, while none of the pod's containers runs.
 */
int sandbox_addresses_restore(const struct sandbox_entry *entry, struct err *err);

#endif
