/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fastpath - busy TCP connections between containers skip routing, conntrack and nftables.
 *
 * It works like the kernel's flowtables, with tc BPF. Every connection begins and ends on the
 * normal path, which alone decides whether it is allowed and where it leads. When one gets busy,
 * the kernel reports it, and fastpath_offload() copies that decision into two "flows" (flow.h): BPF
 * map entries that say how to forward each direction. The "plan" is the desired network
 * configuration of this node (runtime/net/netplan.h).
 *
 *     fastpath_suspend(fast, nl);               before routes or rules change
 *     fastpath_resume(fast, nl, plan, devs);    when the kernel agrees with the plan
 *     readable(fastpath_fd(fast)): fastpath_offload(fast);
 *
 * Invariants:
 * 1. A flow is made only from an established conntrack entry, after a packet of it has passed all
 *    firewalls, and only between two containers of one network.
 * 2. No flow outlives the plan that it was made from, or FASTPATH_LEASE_MS. So changes by other
 *    programs take effect too, and the BPF programs do nothing if the daemon is not running or
 *    is an older release.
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
    FASTPATH_LEASE_MS = 3000, /* the longest time that a flow stays valid */
    FASTPATH_PAUSE_MS = 10,   /* the wait between calls of fastpath_offload(), to limit its cost */
};

/* Return a new fast path, never NULL. It loads no eBPF program until there is a container. */
struct fastpath *fastpath_new(void);

/* Delete the flows and free @fast, which may be NULL. The BPF programs stay attached. */
void fastpath_free(struct fastpath *fast);

/* Delete all flows, including any that an earlier process made, and make no new flows until
 * fastpath_resume(). */
void fastpath_suspend(struct fastpath *fast, struct netlink *nl);

/* Attach the BPF programs to the devices in @devs that need them, and make flows according to @plan
 * from now on. */
void fastpath_resume(struct fastpath *fast, struct netlink *nl, const struct netplan *plan,
                     const struct netdevs *devs);

/* Return a descriptor that is readable while reports of busy connections are waiting, or -1 if
 * there is no descriptor yet. The descriptor stays valid until fastpath_free(). */
int fastpath_fd(const struct fastpath *fast);

/* Read all waiting reports of busy connections, and make flows for a limited number of them.
 * Returns the number of connections that got flows. */
unsigned fastpath_offload(struct fastpath *fast);

/* Return the reason why the fast path is off, or "" if it is on or not needed yet. The string is
 * borrowed. */
const char *fastpath_problem(const struct fastpath *fast);

#endif
