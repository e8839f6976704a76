/* SPDX-License-Identifier: Apache-2.0 */
/* drbd_busy_process - find the process that keeps a replicated volume from being released. */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_BUSY_PROCESS_H
#define WHERRY_RUNTIME_DRBD_DRBD_BUSY_PROCESS_H

#include "runtime/drbd/drbd_copy.h"

/*
 * Call this when @err says that @copy cannot be unmounted or made secondary. If a process of the
 * host has the device or a file on it open, or its working directory there, @err is replaced by an
 * ERR_BUSY that names the process. Returns err->code. Blocking; any thread.
 */
int drbd_holder_explain(const struct runtime *rt, const struct drbd_copy *copy, struct err *err);

#endif
