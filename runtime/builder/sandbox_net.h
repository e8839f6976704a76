/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_net - the network of a build: the world outside, but not this machine or its cluster.
 *
 *     sandbox ── veth ── router ── tap ── slirp4netns ── sockets of this machine
 *
 * So the machine's routes and firewall stay untouched. The sandbox owns its network namespace,
 * which gives ping its raw socket. The filter is in the router's, which belongs to the machine's
 * root: the sandbox's root can neither change the filter nor send packets past it.
 */
#ifndef WHERRY_RUNTIME_BUILDER_SANDBOX_NET_H
#define WHERRY_RUNTIME_BUILDER_SANDBOX_NET_H

#include "base/net/netip.h"

#include <sys/types.h>

struct err;
struct runtime;
struct build_sandbox;

/* Link-local, so that it hides no network that a build may reach. */
#define SANDBOX_RANGE "169.254.77.0/24"
/* The address that slirp4netns gives the router. The name server (sandbox_dns.h) is there too. */
#define SANDBOX_RESOLVER "169.254.77.100"

/* What a build reaches: @joined, and all else but @closed, this machine's addresses and link-local
 * ones. */
struct sandbox_filter {
    const struct network_prefix *closed;
    size_t closed_n;
    const struct network_prefix *joined; /* may be NULL */
};

/* Return true if @filter lets a build reach the IPv4 @address. */
bool sandbox_net_reaches(const struct sandbox_filter *filter, const struct in6_addr *address);

/* Give the network namespace of @box its loopback device, and a container's settings. */
int sandbox_net_prepare(const struct build_sandbox *box, struct err *err);

/* Create the router of @box, and connect both. Closing *@ret_fd disconnects them. */
int sandbox_net_connect(const struct runtime *rt, const struct build_sandbox *box,
                        const struct sandbox_filter *filter, int *ret_fd, struct err *err);

#endif
