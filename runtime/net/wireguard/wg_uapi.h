/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wg_uapi - wireguard-go's configuration protocol: lines of key=value on a Unix socket, as
 * https://www.wireguard.com/xplatform/ describes it.
 *
 * Blocking, with a timeout. The text holds the private key, so every buffer is wiped.
 */
#ifndef WHERRY_RUNTIME_NET_WIREGUARD_WG_UAPI_H
#define WHERRY_RUNTIME_NET_WIREGUARD_WG_UAPI_H

#include "runtime/net/wireguard/wg_device.h"

/* Connect to the socket at @path. Returns the descriptor, or ERR_NOTFOUND if nobody listens.
 * @flags is 0 or SOCK_NONBLOCK. */
int wg_uapi_connect(const char *path, int flags, struct err *err);

/* Read the device's settings and peers from the socket @fd into @device. The caller releases
 * @device, even after an error. */
int wg_uapi_read(int fd, struct wg_device *device, struct err *err);

/* Send @changes to wireguard-go over the socket @fd. */
int wg_uapi_write(int fd, const struct wg_changes *changes, struct err *err);

#endif
