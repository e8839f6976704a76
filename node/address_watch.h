/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address_watch - follows this machine's addresses while the daemon runs.
 *
 * A node that finds its IPv6 address moves to a new one and tells the others. A machine that waits
 * to join a cluster announces the addresses that it has now. The kernel reports changes, so nothing
 * is polled. Loop thread.
 */
#ifndef WHERRY_NODE_ADDRESS_WATCH_H
#define WHERRY_NODE_ADDRESS_WATCH_H

struct daemon;

/* Begin, if there is anything to follow. Call it again when the machine has become a node. */
void address_watch_start(struct daemon *d);

#endif
