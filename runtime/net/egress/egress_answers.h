/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_answers - remember the addresses that DNS returned to services with egress rules.
 *
 * An egress rule can allow outgoing connections by host name, so the firewall needs that name's
 * addresses. Programs keep addresses far beyond their TTL, some until they exit. So time alone
 * removes nothing: an address is dropped when its name is looked up again and has not resolved to
 * it for EGRESS_ANSWER_KEEP_MS, or when the service has too many. One thread at a time.
 */
#ifndef WHERRY_RUNTIME_NET_EGRESS_EGRESS_ANSWERS_H
#define WHERRY_RUNTIME_NET_EGRESS_EGRESS_ANSWERS_H

#include "runtime/net/egress/egress_state.h"

struct buf;

enum {
    EGRESS_ANSWERS_MAX = 1024,     /* addresses per service */
    EGRESS_NAME_ANSWERS_MAX = 256, /* addresses per DNS name of a service */
    EGRESS_ANSWER_KEEP_MS = 24 * 3600 * 1000,
    /* Each new address changes the firewall, so a service may add at most EGRESS_BURST_MAX
     * addresses in EGRESS_BURST_MS. */
    EGRESS_BURST_MAX = 500,
    EGRESS_BURST_MS = 10000,
};

struct egress_answer {
    char *name; /* the name in the query, not an alias (CNAME) that it leads to */
    struct in6_addr address;
    int64_t seen_ms; /* when DNS last returned the address, on the boot-time clock */
    /* The answer did not come from a DNS server that the service chose. Only trusted answers count
     * for an administrator's rule. */
    bool trusted;
};

/* The remembered answers of one service. */
struct egress_history {
    int64_t service_id;
    struct egress_answer *answers;
    size_t answers_n;
    int64_t burst_ms; /* when the current period of EGRESS_BURST_MS began */
    unsigned burst;   /* how many new addresses were added in that period */
};

/* The remembered answers of all services. A zeroed struct is empty. */
struct egress_answers {
    struct egress_history *services;
    size_t services_n;
    bool changed; /* an address was added or removed; the caller clears this flag */
};

/* Remember a copy of @answer. Returns false if the service has added too many addresses recently.
 */
bool egress_answers_add(struct egress_answers *all, int64_t service_id,
                        const struct egress_answer *answer);

/* Return the remembered answers of a service, or NULL. Valid until @all next changes. */
const struct egress_history *egress_answers_of(const struct egress_answers *all,
                                               int64_t service_id);

/* Return the name that last resolved to @address for the service, or NULL. Valid until @all next
 * changes. */
const char *egress_answers_name(const struct egress_answers *all, int64_t service_id,
                                const struct in6_addr *address);

/* Forget the services that are not in @state. */
void egress_answers_prune(struct egress_answers *all, const struct egress_state *state);

/* Append all answers to @out as text, one line each. */
void egress_answers_format(const struct egress_answers *all, struct buf *out);

/* Add the answers in @text, which egress_answers_format() wrote. Modifies @text. Invalid lines are
 * skipped. */
void egress_answers_parse(struct egress_answers *all, char *text);

/* Free what @all holds, and leave it empty. */
void egress_answers_release(struct egress_answers *all);

#endif
