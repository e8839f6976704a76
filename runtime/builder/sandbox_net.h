/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_net - the network of a build: the world outside, but not this machine or its cluster.
 *
 * slirp4netns makes the build's connections as sockets of this machine, so the machine's routes and
 * firewall stay untouched. The filter is in the build's namespace. That belongs to the machine's
 * root, so the sandbox's root can neither change the filter nor send raw packets past it.
 */
#ifndef WHERRY_RUNTIME_BUILDER_SANDBOX_NET_H
#define WHERRY_RUNTIME_BUILDER_SANDBOX_NET_H

#include "base/netip.h"

#include <sys/types.h>

struct err;
struct runtime;
struct sandbox;

/* Link-local, so that it hides no network that a build may reach. */
#define SANDBOX_RANGE "169.254.77.0/24"
/* The address that slirp4netns gives the build. Its name server (sandbox_dns.h) is there too. */
#define SANDBOX_RESOLVER "169.254.77.100"

/* Connect the namespace of @box to all but the @n prefixes @closed, this machine's addresses and
 * link-local ones. Closing *@ret_fd disconnects it. */
int sandbox_net_connect(const struct runtime *rt, const struct sandbox *box,
                        const struct network_prefix *closed, size_t n, int *ret_fd,
                        struct err *err);

#endif
