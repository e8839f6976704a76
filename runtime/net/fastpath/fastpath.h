/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fastpath - busy TCP connections between containers skip routing, conntrack and nftables.
 *
 * It works like the kernel's flowtables, with tc BPF. Every connection begins and ends on the
 * normal path, which alone decides whether it is allowed and where it leads. When one gets busy,
 * the kernel reports it, and fastpath_offload() copies that decision into two flows (flow.h).
 *
 *     fastpath_suspend(fast, nl);               before routes or rules change
 *     fastpath_resume(fast, nl, plan, devs);    when the kernel agrees with the plan
 *     readable(fastpath_fd(fast)): fastpath_offload(fast);
 *
 * Invariants:
 * 1. A flow is made only from an established conntrack entry, after a packet of it has passed all
 *    firewalls, and only between two containers of one network.
 * 2. No flow outlives the plan that it was made from, or FASTPATH_LEASE_MS. So what others change
 *    takes effect too, and the programs do nothing without a daemon, or with an older one.
 * 3. Flows can be deleted at any moment: the connection continues on the normal path.
 *
 * The fast path is optional, so its failures are only reported by fastpath_problem(). Setting
 * WHERRY_FAST_PATH=off in the environment turns it off. One thread at a time, in the node's network
 * namespace; @nl is a route socket.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FASTPATH_H
#define WHERRY_RUNTIME_NET_FASTPATH_FASTPATH_H

struct fastpath;
struct netdevs;
struct netlink;
struct netplan;

enum {
    FASTPATH_LEASE_MS = 3000,
    FASTPATH_PAUSE_MS = 10, /* between two calls of fastpath_offload(), to limit its cost */
};

/* Return a new fast path, never NULL. It loads no eBPF program until there is a container. */
struct fastpath *fastpath_new(void);

/* Deletes the flows. The programs stay attached. NULL is fine. */
void fastpath_free(struct fastpath *fast);

/* Delete all flows, also those of an earlier process, and make no new ones. */
void fastpath_suspend(struct fastpath *fast, struct netlink *nl);

/* Attach the programs to those of @devs that need them, and make flows by @plan from now on. */
void fastpath_resume(struct fastpath *fast, struct netlink *nl, const struct netplan *plan,
                     const struct netdevs *devs);

/* A descriptor that is readable while reports wait, or -1. Once there, it stays until
 * fastpath_free(). */
int fastpath_fd(const struct fastpath *fast);

/* Take all reports, and make flows for a limited number of them. Returns for how many. */
unsigned fastpath_offload(struct fastpath *fast);

/* Why the fast path is off; "" if it is on, or not needed yet. Borrowed. */
const char *fastpath_problem(const struct fastpath *fast);

#endif
