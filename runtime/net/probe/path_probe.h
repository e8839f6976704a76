/* SPDX-License-Identifier: Apache-2.0 */
/*
 * path_probe - test whether connections get along one of the paths that users' traffic takes.
 *
 * A probe makes attempts (attempt.h) until it has a verdict. An owner may limit a port to some
 * clients or links on purpose, so a port counts as closed only if nobody gets in: no stranger, no
 * neighbor, and none of the addresses that the firewall names.
 *
 *     path_probes_open(&node, &memory, &probes, err);
 *     path_probe_run(probes, &probe, &result);        as many as you like
 *     path_probes_close(probes);
 *
 * Everything blocks; one thread at a time.
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_PATH_PROBE_H
#define WHERRY_RUNTIME_NET_PROBE_PATH_PROBE_H

#include "runtime/net/netname.h"
#include "runtime/net/probe/attempt.h"

struct err;
struct path_probes;
struct ruleset_memory;

enum path_probe_kind {
    PATH_TUNNEL,    /* from another node to a task here, and back into the tunnel */
    PATH_PORT,      /* from outside, through a published port, to a task */
    PATH_INGRESS,   /* from outside to the ingress */
    PATH_OUTWARD,   /* from this node towards clients on the internet; nothing is sent */
    PATH_NODE,      /* from this node to @address, as the ingress connects */
    PATH_LOOKUP,    /* from a container to the name server */
    PATH_CONTAINER, /* from a container to @address */
};

struct path_probe {
    enum path_probe_kind kind;
    bool six;                /* PATH_PORT and PATH_INGRESS can also be tested over IPv6 */
    struct in6_addr address; /* for those, the only one that has the port, or zero */
    uint16_t port;
    const char *netns;   /* of the container */
    int reply_ms;        /* how long to wait for each reply */
    uint64_t open_links; /* as in earlier results; these links get a second chance */
    bool wants_cause;
};

enum path_verdict {
    PATH_UNTESTED,
    PATH_OPEN,
    PATH_SOME_CLIENTS, /* the firewall admits only some clients on @link */
    PATH_OTHER_LINKS,  /* @link is closed, but another one is open */
    PATH_CLOSED,       /* nobody gets in from outside */
    PATH_BROKEN,
};

struct path_result {
    enum path_verdict verdict;
    uint64_t open_links; /* a bit for each link, by its index modulo 64 */
    /* The rest is about the attempt that failed. */
    bool was_open; /* @link is one of the probe's @open_links */
    char link[NETNAME_NAME];
    enum attempt_outcome outcome;
    size_t bytes;         /* if not 0, only a packet of this size failed */
    struct in6_addr task; /* to which it was sent on, or zero */
    char cause[320];      /* a clause, or "" */
};

/* What probes need to know about this node. */
struct path_node {
    struct in6_addr addresses[2]; /* for IPv4 and IPv6 */
    char *name;                   /* a name that only the cluster's name server knows */
    struct path_peer {
        uint32_t id;
        struct in6_addr address; /* from which it connects to tasks */
    } * peers;
    size_t peers_n;
};

/* Prepare for probes. @node and @memory are borrowed. @memory is zero at first, and is kept for the
 * next call. */
int path_probes_open(const struct path_node *node, struct ruleset_memory *memory,
                     struct path_probes **ret, struct err *err);

/* Free @probes. The table of trap.h stays, for late replies. */
void path_probes_close(struct path_probes *probes);

/* Delete that table, and forget @memory. */
void path_probes_clear(struct ruleset_memory *memory);

/* Run @probe, and fill *@ret. */
void path_probe_run(struct path_probes *probes, const struct path_probe *probe,
                    struct path_result *ret);

#endif
