/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watchdog - tells the service manager that the daemon is ready and that its loop still
 * runs, which systemd's watchdog waits for. It also sends the one-line status that `systemctl
 * status` shows.
 *
 * Its timer does not keep the loop alive. Loop thread.
 */
#ifndef WHERRY_NODE_WATCHDOG_H
#define WHERRY_NODE_WATCHDOG_H

struct daemon;

/* Start sending these notifications to the service manager. Readiness is sent in the loop's first
 * iteration. Does nothing if no service manager listens. */
void watchdog_start(struct daemon *d);

#endif
