/* SPDX-License-Identifier: Apache-2.0 */
/*
 * connection_limit - how many connections a server keeps, and which connection it closes to make
 * room.
 *
 * If a server refuses new clients at its limit, one client that leaks connections locks out all
 * others. So the server closes the connection that has been idle longest instead. It never closes a
 * connection while it is handling a call on it. A partly transferred message also protects its
 * connection, but only until the connection has been silent for CONNECTION_STALL_MS, since the
 * client may never finish the message.
 */
#ifndef WHERRY_BASE_NET_CONNECTION_LIMIT_H
#define WHERRY_BASE_NET_CONNECTION_LIMIT_H

#include <stddef.h>
#include <stdint.h>

enum {
    CONNECTION_STALL_MS = 10000,
};

/* Returns @wanted, or a quarter of the files that this process may open if that is less. */
size_t connection_limit(size_t wanted);

/* Returns the time from which a connection without a running call counts as idle. The connection
 * was last used at @used_ms, and @in_transit says that a request or response is partly transferred.
 */
int64_t connection_idle_from(int64_t used_ms, bool in_transit);

#endif
