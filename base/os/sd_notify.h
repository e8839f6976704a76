/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sd_notify - report the daemon's status to systemd, with the protocol of sd_notify(3).
 *
 * The protocol's variables are removed from the environment, because an OCI runtime that inherits
 * them waits for a notification from each container. Remove and restore them only while no other
 * thread runs.
 */
#ifndef WHERRY_BASE_OS_SD_NOTIFY_H
#define WHERRY_BASE_OS_SD_NOTIFY_H

#include <stdint.h>

/* Save the variables and remove them from the environment. */
void sd_notify_take(void);

/* Restore the variables, before the daemon re-executes itself. */
void sd_notify_give_back(void);

/* True if a service manager expects notifications. */
bool sd_notify_listens(void);

/* Return how long the daemon may be silent before the watchdog kills it, or 0 for no limit. */
int64_t sd_notify_watchdog_ms(void);

/* Send @lines of the form "NAME=VALUE\n". Returns false if sending would block, or if no service
 * manager listens. */
bool sd_notify_send(const char *lines);

#endif
