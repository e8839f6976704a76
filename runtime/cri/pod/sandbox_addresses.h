/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_addresses - give a gVisor pod of release 0.10.0 its addresses and routes back.
 *
 * In such a pod, each container starts a gVisor sandbox of its own (sandbox_guest.h). runsc moves
 * the addresses and routes from the pod's network namespace into its own network stack and never
 * puts them back, so the next container would have no network. That release saved them with ip(8).
 * Blocking; the caller holds the sandbox's lock.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_ADDRESSES_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_ADDRESSES_H

struct err;
struct sandbox_entry;

/*
 * Put the saved addresses and routes back into the pod's network namespace. Call this before a
 * container starts, while none of the pod's containers runs. Does nothing for any other pod.
 */
int sandbox_addresses_restore(const struct sandbox_entry *entry, struct err *err);

#endif
