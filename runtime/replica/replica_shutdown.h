/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replica_shutdown - give up the primary copies before the machine shuts down.
 *
 * A primary that is still mounted when the network stops would freeze, and then the last sync of
 * the shutdown would hang. To the other node, this looks like a power cut after a clean unmount.
 */
#ifndef WHERRY_RUNTIME_REPLICA_REPLICA_SHUTDOWN_H
#define WHERRY_RUNTIME_REPLICA_REPLICA_SHUTDOWN_H

struct runtime;

/* Remove the devices of this node's primaries, and kill the containers that still use them. Blocks
 * for about 15 s at most, and logs failures. */
void replica_release_at_shutdown(struct runtime *rt);

#endif
