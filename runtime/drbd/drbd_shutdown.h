/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_shutdown - detach this node's copies of replicated volumes from DRBD before the machine
 * shuts down.
 *
 * A DRBD primary that is still mounted when the network stops would freeze, and then the last sync
 * of the shutdown would hang. Any attached copy keeps the disk from being unmounted.
 *
 * To "seal" a copy is to record on its disk that it was shut down cleanly (drbd_stamp.h).
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_SHUTDOWN_H
#define WHERRY_RUNTIME_DRBD_DRBD_SHUTDOWN_H

struct runtime;

/* Remove the DRBD devices of this node's copies, seal the copies, and kill the containers that
 * still use them. Blocks for about 15 s at most, and logs failures. */
void drbd_shutdown_release(struct runtime *rt);

#endif
