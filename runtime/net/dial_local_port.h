/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dial_local_port - a TCP connection to a port in the calling thread's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_DIAL_LOCAL_PORT_H
#define WHERRY_RUNTIME_NET_DIAL_LOCAL_PORT_H

#include <stdint.h>

struct in6_addr;

/*
 * Connect to @port at 127.0.0.1, ::1, or else the other local addresses. *@ret_fd is a non-blocking
 * socket that may still be connecting; the caller closes it. Returns 0 or -errno.
 */
int netdial(uint16_t port, int *ret_fd);

/* Like netdial(), but connect only to @address. */
int netdial_address(const struct in6_addr *address, uint16_t port, int *ret_fd);

#endif
