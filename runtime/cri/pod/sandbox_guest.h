/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_guest - the gVisor sandbox or virtual machine of a pod whose runtime class is isolated.
 *
 * Such a pod has one guest, which all its containers join (runtime/container/oci/pod_guest.h). It
 * starts and ends with the pod sandbox. The container that holds it is not listed by the CRI.
 *
 * The isolated pods that release 0.10.0 started have no guest. Each of their containers boots a
 * kernel of its own, so only one can run at a time.
 *
 * Blocking. The caller holds the sandbox's lock, except for the functions that only read. All but
 * the first do nothing for a sandbox without a guest.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_GUEST_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_GUEST_H

struct err;
struct sandbox_entry;

/* Decide that the sandbox has a guest, by setting @entry->guest. */
void sandbox_guest_assign(struct sandbox_entry *entry);

/* Start the guest. Call this once the sandbox has its network, which the guest takes over. */
int sandbox_guest_start(const struct sandbox_entry *entry, struct err *err);

/* Return true if the sandbox has a guest, and that does not run. */
bool sandbox_guest_is_lost(const struct sandbox_entry *entry);

/* Kill the guest, and with it all containers in it. This works even if the guest hangs. */
int sandbox_guest_kill(const struct sandbox_entry *entry, struct err *err);

/* Remove what is left of the guest. Call this after the pod's containers have exited. */
int sandbox_guest_remove(const struct sandbox_entry *entry, struct err *err);

#endif
