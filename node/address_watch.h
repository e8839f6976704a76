/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address_watch - follows this machine's addresses while the daemon runs.
 *
 * If a node detects its IPv6 address automatically and that address changes, the node switches to
 * the new address and tells the other nodes. A machine that waits to join a cluster announces the
 * addresses that it has now. The kernel reports changes, so nothing is polled. Loop thread.
 */
#ifndef WHERRY_NODE_ADDRESS_WATCH_H
#define WHERRY_NODE_ADDRESS_WATCH_H

struct daemon;

/* Start watching the addresses. Does nothing on a node that does not detect its IPv6 address, or on
 * a waiting machine with discovery turned off. Call it again when the machine has become a node. */
void address_watch_start(struct daemon *d);

#endif
