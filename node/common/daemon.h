/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon - what the files of node/ share: the parts of a running daemon. Not for other rooms.
 *
 *             calls                      changes
 *   server ────────► api ─► propose ─────────────► consensus (here or at the leader)
 *                     │                                │ apply
 *                     │ read (a barrier before)        ▼
 *                     └─────────────────────────────► store ──watch──┐
 *                                                                     │
 *   leader    services against tasks, if we lead   ◄──────────────────┤
 *   reconcile our tasks against our containers     ◄──────────────────┤
 *   netsync   networks, routes, published ports    ◄──────────────────┤
 *   members   raft's configuration, bus peers      ◄──────────────────┘
 *   report    what our tasks do ─► propose
 *   heartbeat who is alive, in the leader's memory only
 *
 * Everything runs on one loop; blocking work goes to jobs (job.h). Both loops, the leader's and the
 * node's, are level-triggered: a watch only wakes them, the store decides.
 */
#ifndef WHERRY_NODE_COMMON_DAEMON_H
#define WHERRY_NODE_COMMON_DAEMON_H

#include "base/time/clock.h"
#include "node/common/job_pools.h"
#include "node/node.h"
#include "store/store.h"

#include <netinet/in.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <uv.h>

struct daemon;

/* What the parts of a daemon ask of the code that runs them: node/daemon.c, or the simulation. The
 * contracts are at the daemon_ functions of the same names below. */
struct daemon_ops {
    int (*start_member)(struct daemon *d, bool bootstrap, struct err *err);
    int (*start_bus)(struct daemon *d, struct err *err);
    int (*find_address)(struct daemon *d, struct err *err);
    void (*describe)(const struct daemon *d, struct node *ret_node);
    void (*stop)(struct daemon *d, int code, const struct err *err);
    void (*on_removed)(struct daemon *d);
};

struct daemon {
    const struct daemon_ops *ops;
    uv_loop_t loop;
    struct node_options options;
    char *name;
    char *data_dir;
    char *run_dir;
    char *address;  /* "10.0.0.1:7400": where other members reach this one; NULL: not known yet */
    char *listen;   /* … and where it listens: another one behind a NAT */
    char *address6; /* "[fd00::1]:7400" of a node with both families; else NULL */
    char *listen6;  /* … and where it listens */
    struct in_addr ip;   /* that it listens on; 0.0.0.0: it has only IPv6 */
    struct in6_addr ip6; /* "::": it has only IPv4. May change while the daemon runs */
    int port;            /* of the bus, here; calls are on the next one */
    int advertised_port; /* … and for others */
    struct pair *labels;
    size_t labels_n;
    struct resource *resources; /* that services may reserve, sorted */
    size_t resources_n;

    struct controller *controllers; /* a list, the oldest first */
    struct job_pools pools;
    atomic_bool giving_up;                   /* set at the stop: long jobs end early */
    const struct runtime_peers *image_peers; /* other members' images; NULL: they are not asked */
    struct runtime *runtime;                 /* NULL of a witness */
    int lock_fd; /* of a witness: its data folder is locked; else the runtime does */
    struct identity *identity;
    struct keyring *keyring;
    struct server *server;
    struct stalls *stalls;
    struct swap *swap;
    struct shutdown *shutdown; /* NULL until it is signalled to exit */

    /* The state of each subsystem, which its daemon_state_for_*.h defines. Never NULL. */
    struct reach_parts *reach;
    struct member_parts *member;
    struct trust_parts *trust;
    struct images_parts *images;
    struct task_parts *task;
    struct session_parts *session;
    struct join_parts *join;
    struct backup_parts *backup;
    struct page_parts *page;
    struct verbs_parts *verbs;
    struct ingress *ingress; /* NULL of a witness */
    struct floating_ip *floating;
    struct autoscaler *autoscaler; /* NULL of a witness */
    struct address_watch *address_watch;
    struct mesh *mesh;           /* the WireGuard tunnels to other nodes */
    struct discovery *discovery; /* multicast DNS; NULL while it is not in use */
    struct dns *dns;             /* NULL of a witness */
    struct leader *leader;
    struct notify *notify;     /* NULL of a witness */
    struct gitops *gitops;     /* NULL of a witness */
    struct outdated *outdated; /* NULL until somebody asks */
    struct usage_recorder *usage;
    struct web *web;       /* the HTTP API; NULL: there is none */
    struct docker *docker; /* Docker's API */

    /* Only once we are a member. */
    int64_t id;
    struct store *store;
    struct consensus *consensus;
    struct bus *bus;
    int64_t clock_base_ms;   /* kept by clocks: the time at boot; 0: not yet */
    struct waiters *waiters; /* callers of cluster.wait; there as long as the parts are at work */
    struct leave *leave;     /* while this machine leaves the cluster: leadership is not for us */

    bool witness; /* this machine votes and does nothing else */
    bool removed; /* an operator took this machine out of the cluster; kept in a file */
    bool is_copy; /* this disk is a copy of one that runs elsewhere; kept in a file (copy.h) */
    char copy_host[64]; /* where that one is, if it is known */
    bool serving;       /* calls from elsewhere are listened for */
    bool leads;         /* this node is ready to lead, as its controllers were told */
    bool stopping;
    bool closed; /* all controllers have stopped */
    int exit_code;
    struct err fatal;
};

/* Start being a member: consensus, bus, loops. @bootstrap: we are the first of a new cluster. */
int daemon_start_member(struct daemon *d, bool bootstrap, struct err *err);

/* Start the bus alone, to join a cluster with. */
int daemon_start_bus(struct daemon *d, struct err *err);

/* Where this machine listens, and where others reach it: d->ip, ip6, listen, address. Asked of
 * the machine until the bus has started; before, it may have none (ERR_NOTFOUND, ERR_UNAVAILABLE).
 */
int daemon_find_address(struct daemon *d, struct err *err);

/* True if this node has IPv6 and no IPv4. */
bool daemon_has_only_ipv6(const struct daemon *d);

/* The address of d->listen: IPv4 if the node has it, else IPv6. */
struct in6_addr daemon_ip(const struct daemon *d);

/* Where others reach a server of ours that listens on @listen, "ADDRESS:PORT". Free it. */
char *daemon_address_for(const struct daemon *d, const char *listen);

/* What the node says of itself: name, address, key, labels, capacity. Release with record_release.
 */
void daemon_describe(const struct daemon *d, struct node *ret_node);

/* The folder of this program and those that it runs. Free it. */
char *daemon_program_dir(void);

/* The cgroup that all of a daemon's are below, @chosen or, when that is NULL, one for its data
 * folder: cgroups of several daemons on one machine must not meet. Free it. */
char *daemon_cgroup_parent(const char *data_dir, const char *chosen);

/* Stop with @code; the loop ends soon. @err may be NULL. */
void daemon_stop(struct daemon *d, int code, const struct err *err);

/* This machine is no member any more: its tasks end. */
void daemon_on_removed(struct daemon *d);

/* The time: by our clock where it is right, by the others' where it is not (clocks.h). A clock that
 * jumps is not followed before it was looked at. */
static inline int64_t daemon_now_ms(const struct daemon *d)
{
    return d->clock_base_ms ? clock_boot_ms() + d->clock_base_ms : clock_wall_ms();
}

/* For uv_close(), of the only handle in a block of memory: free that block. */
static inline void free_closed(uv_handle_t *handle)
{
    free(handle->data);
}

/* The name of node @id, or "n<ID>" when it is gone, written to @out. */
void daemon_node_name(const struct daemon *d, int64_t id, char *out, size_t size);

#endif
