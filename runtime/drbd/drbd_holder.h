/* SPDX-License-Identifier: Apache-2.0 */
/* drbd_holder - find the process that keeps a replicated volume from being released. */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_HOLDER_H
#define WHERRY_RUNTIME_DRBD_DRBD_HOLDER_H

#include "runtime/drbd/drbd_copy.h"

/* Improve the error @err, which says that this node's @copy of the volume cannot be unmounted or
 * made secondary. If a host process has the device or one of its files open, or has its working
 * directory on the device, replace @err with an ERR_BUSY that names the process. Returns err->code.
 * Blocking; any thread. */
int drbd_holder_explain(const struct runtime *rt, const struct drbd_copy *copy, struct err *err);

#endif
