/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shim_fence - wherry-shim as the helper that DRBD runs when a primary has no peer.
 *
 * This is "fencing": it keeps two nodes from both writing to a replicated volume while they cannot
 * reach each other. DRBD freezes the device's I/O and runs the helper through the symbolic link
 * RUN_DIR/drbd/FENCE_PROGRAM. The helper lets device N continue without its peer only if the daemon
 * has created the file RUN_DIR/drbd/N.permit. It waits for that file for as long as the device is
 * frozen.
 */
#ifndef WHERRY_RUNTIME_SHIM_SHIM_FENCE_H
#define WHERRY_RUNTIME_SHIM_SHIM_FENCE_H

#define FENCE_PROGRAM         "drbd-helper"
#define FENCE_RESOURCE_PREFIX "wherry-"
#define FENCE_PERMIT_SUFFIX   ".permit"

/* True if @path, the program's argv[0], names the FENCE_PROGRAM link. */
bool shim_fence_is_called(const char *path);

/* Handle the event in @argv, and return the exit status that DRBD expects. */
int shim_fence_main(int argc, char **argv);

#endif
