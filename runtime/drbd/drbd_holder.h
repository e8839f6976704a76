/* SPDX-License-Identifier: Apache-2.0 */
/* replica_holder - which process keeps a replicated volume from being released. */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_HOLDER_H
#define WHERRY_RUNTIME_DRBD_DRBD_HOLDER_H

#include "runtime/drbd/drbd_copy.h"

/* @err says that @replica cannot be unmounted or demoted. Reword it if a process of the host has
 * the device or a file open, or its working directory there. Returns its code. Blocking; any
 * thread. */
int replica_holder_explain(const struct runtime *rt, const struct replica *replica,
                           struct err *err);

#endif
