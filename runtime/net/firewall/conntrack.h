/* SPDX-License-Identifier: Apache-2.0 */
/*
 * conntrack - forget connections that lead to backends of before.
 *
 * The kernel translates only the first packet of a connection and then remembers. When a backend
 * goes, its connections must be forgotten, or their clients talk to nobody until a time-out: UDP
 * clients go on with another backend at once, TCP clients get a reset and connect anew. A backend
 * that gets no new connections but is still there, because it is about to stop, may finish those
 * of TCP.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_CONNTRACK_H
#define WHERRY_RUNTIME_NET_FIREWALL_CONNTRACK_H

#include <stdbool.h>
#include <stddef.h>

struct err;
struct netaddresses;
struct netlink;
struct netplan;

/* Where the ports and service addresses of a plan lead. Zero at first; free @list at the end. */
struct conntrack_ways {
    struct conntrack_way *list;
    size_t n;
};

/* How the ways have changed. */
struct conntrack_change {
    bool gone;          /* one is gone, so conntrack_prune() may find something */
    bool new_udp;       /* a UDP port has a new one, so conntrack_prune_untranslated() may */
    bool identity_gone; /* so conntrack_prune_identities() may */
};

/* Make @ways those of @plan, and return how they have changed. */
struct conntrack_change conntrack_ways_update(struct conntrack_ways *ways,
                                              const struct netplan *plan);

/* Delete the entries whose destination was translated into the cluster's ranges by a port or a
 * service address that does not have that backend in @plan; those of TCP only when no container has
 * the backend's address. @nl is a netfilter socket. Returns how many, or an error.
 * *@ret_finishing says whether any was kept for that reason. If none was, the removal of a
 * container leaves nothing to delete, because a backend that is out of the plan gets no new
 * connections. */
int conntrack_prune(struct netlink *nl, const struct netplan *plan, bool *ret_finishing,
                    struct err *err);

/* Delete the entries of tasks that appeared as their service and no longer do; those of TCP only
 * when the task is gone. A peer that sends to the service from the same port would otherwise never
 * reach the next task. UDP flows between tasks also get their own source ports back. Returns how
 * many, or an error. */
int conntrack_prune_identities(struct netlink *nl, const struct netplan *plan, struct err *err);

/* Delete the entries that are older than the rule which would translate them: those to port 53 of
 * the gateway, and those to a published UDP port at one of the node's @own addresses. A client that
 * keeps its socket would keep them alive for ever. Returns how many, or an error. */
int conntrack_prune_untranslated(struct netlink *nl, const struct netplan *plan,
                                 const struct netaddresses *own, struct err *err);

#endif
