/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sysctl - numeric settings of the calling thread's network namespace.
 *
 * A @name is a path below /proc/sys/net, such as "ipv4/ip_forward".
 */
#ifndef WHERRY_RUNTIME_NET_SYSCTL_H
#define WHERRY_RUNTIME_NET_SYSCTL_H

struct err;

/* Return the setting whose name is formatted from @fmt, or -1 if it cannot be read. */
long sysctl_get(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Change the setting @name to @value. */
int sysctl_set(const char *name, long value, struct err *err);

#endif
