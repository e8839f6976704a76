/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_fence - wherry-shim as the helper that DRBD runs when a primary has no peer.
 *
 * The kernel runs it through the link RUN_DIR/drbd/FENCE_PROGRAM. It lets device N go on alone only
 * if the file RUN_DIR/drbd/N.permit exists, and waits for that while the device is frozen.
 */
#ifndef WHERRY_RUNTIME_SHIM_DRBD_FENCE_H
#define WHERRY_RUNTIME_SHIM_DRBD_FENCE_H

#include <stdbool.h>

#define FENCE_PROGRAM         "drbd-helper"
#define FENCE_RESOURCE_PREFIX "wherry-"
#define FENCE_PERMIT_SUFFIX   ".permit"

/* True when the program was started as @path, that link. */
bool shim_is_fence(const char *path);

/* Handle the event in @argv, and return the exit status that DRBD expects. */
int shim_fence_main(int argc, char **argv);

#endif
