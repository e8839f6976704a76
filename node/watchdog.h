/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watchdog - the service manager hears that this daemon answers calls, that its loop still turns,
 * and in a line how the member is: what `systemctl status` shows, and what the watchdog waits for.
 *
 * Its timer keeps no loop alive. Loop thread.
 */
#ifndef WHERRY_NODE_WATCHDOG_H
#define WHERRY_NODE_WATCHDOG_H

struct daemon;

/* Begin: the first turn of the loop says that it is ready. NULL when nobody wants to know. */
void watchdog_start(struct daemon *d);

#endif
