/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wg_kernel - the kernel's WireGuard, through generic netlink as <linux/wireguard.h> describes it.
 *
 * Blocking; in the calling thread's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_WIREGUARD_WG_KERNEL_H
#define WHERRY_RUNTIME_NET_WIREGUARD_WG_KERNEL_H

#include "runtime/net/wireguard/wg_device.h"

/* True when the kernel has WireGuard. Loads its module. */
bool wg_kernel_available(void);

/* Read the settings and peers of this node's WireGuard device into @device. The caller releases
 * @device, even after an error. */
int wg_kernel_read(struct wg_device *device, struct err *err);

/* Send @changes to the device. */
int wg_kernel_write(const struct wg_changes *changes, struct err *err);

#endif
