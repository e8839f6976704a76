/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sd_notify - what the service manager that started the daemon is told: sd_notify(3)'s protocol.
 *
 * Its variables are taken out of the environment: an OCI runtime that found them would have each
 * container wait for a message of its own. They are taken and given back before other threads begin
 * or after they ended.
 */
#ifndef WHERRY_BASE_OS_SD_NOTIFY_H
#define WHERRY_BASE_OS_SD_NOTIFY_H

#include <stdbool.h>
#include <stdint.h>

/* Take the variables. */
void sd_notify_take(void);

/* Put them back, for this same program started anew in this process. */
void sd_notify_give_back(void);

/* True when there is one that wants to be told. */
bool sd_notify_listens(void);

/* How long the daemon may be silent before it is ended; 0: for ever. */
int64_t sd_notify_watchdog_ms(void);

/* Tell it lines "NAME=VALUE\n". False when it has no time just now, or when there is none. */
bool sd_notify_send(const char *lines);

#endif
