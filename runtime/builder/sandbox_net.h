/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_net - gives a build a network that reaches the outside world, but not this machine or its
 * cluster.
 *
 *     sandbox ── veth ── router ── tap ── slirp4netns ── sockets of this machine
 *
 * The "router" is a network namespace that forwards and filters the build's traffic, so the
 * machine's routes and firewall stay untouched. The sandbox owns its own network namespace, which
 * lets ping open a raw socket. The router's namespace belongs to the machine's root user, so the
 * sandbox's root can neither change the filter nor send packets past it.
 */
#ifndef WHERRY_RUNTIME_BUILDER_SANDBOX_NET_H
#define WHERRY_RUNTIME_BUILDER_SANDBOX_NET_H

#include "base/net/netip.h"

#include <sys/types.h>

struct err;
struct runtime;
struct build_sandbox;

/* The subnet between the router and slirp4netns. It is link-local, so that it hides no network that
 * a build may reach. */
#define SANDBOX_RANGE "169.254.77.0/24"
/* The address that slirp4netns gives the router. The name server (sandbox_dns.h) is there too. */
#define SANDBOX_RESOLVER "169.254.77.100"

/* Which addresses a build may reach. It may reach all addresses except the ranges in @closed, this
 * machine's addresses and link-local addresses. As an exception to that, it may always reach
 * @joined, the subnet of a network that it has joined. */
struct sandbox_filter {
    const struct network_prefix *closed;
    size_t closed_n;
    const struct network_prefix *joined; /* may be NULL */
};

/* Return true if @filter lets a build reach the IPv4 @address. */
bool sandbox_net_reaches(const struct sandbox_filter *filter, const struct in6_addr *address);

/* Bring up the loopback device in the network namespace of @box, and let any user there listen on
 * ports below 1024, as in a container. */
int sandbox_net_prepare(const struct build_sandbox *box, struct err *err);

/* Create the router of @box, and connect the sandbox through it to the outside. Closing *@ret_fd
 * cuts that connection. */
int sandbox_net_connect(const struct runtime *rt, const struct build_sandbox *box,
                        const struct sandbox_filter *filter, int *ret_fd, struct err *err);

#endif
