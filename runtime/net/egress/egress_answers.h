/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_answers - remember the addresses that DNS returned to services with egress rules.
 *
 * Programs keep addresses far beyond their TTL, some until they exit. So time alone removes
 * nothing: an address is dropped when its name is looked up again and has not resolved to it for
 * EGRESS_ANSWER_KEEP_MS, or when the service has too many. One thread at a time.
 */
#ifndef WHERRY_RUNTIME_NET_EGRESS_EGRESS_ANSWERS_H
#define WHERRY_RUNTIME_NET_EGRESS_EGRESS_ANSWERS_H

#include "runtime/net/egress/egress_state.h"

struct buf;

enum {
    EGRESS_ANSWERS_MAX = 1024,     /* of one service */
    EGRESS_NAME_ANSWERS_MAX = 256, /* of one of its names */
    EGRESS_ANSWER_KEEP_MS = 24 * 3600 * 1000,
    /* Each new address changes the firewall, so a service gets only so many in that time. */
    EGRESS_BURST_MAX = 500,
    EGRESS_BURST_MS = 10000,
};

struct egress_answer {
    char *name; /* that was asked for, whatever aliases it has */
    struct in6_addr address;
    int64_t seen_ms; /* boot time */
    bool trusted;    /* not from a server that the service chose: it counts for an admin's rule */
};

/* Those of one service. */
struct egress_history {
    int64_t service_id;
    struct egress_answer *answers;
    size_t answers_n;
    int64_t burst_ms; /* when the current period of EGRESS_BURST_MS began */
    unsigned burst;   /* how many new addresses were added in that period */
};

/* Zeroed, it is empty. */
struct egress_answers {
    struct egress_history *services;
    size_t services_n;
    bool changed; /* an address came or went; for the caller to clear */
};

/* Remember a copy of @answer. False if the service has had too many new ones lately. */
bool egress_answers_add(struct egress_answers *all, int64_t service_id,
                        const struct egress_answer *answer);

/* What is known of a service, or NULL. Valid until the next change. */
const struct egress_history *egress_answers_of(const struct egress_answers *all,
                                               int64_t service_id);

/* The name that @address was last given for, or NULL. Valid until the next change. */
const char *egress_answers_name(const struct egress_answers *all, int64_t service_id,
                                const struct in6_addr *address);

/* Forget the services that are not in @state. */
void egress_answers_prune(struct egress_answers *all, const struct egress_state *state);

/* Append all answers to @out as text, one line each. */
void egress_answers_format(const struct egress_answers *all, struct buf *out);

/* Add the answers in such a @text, which is modified. Invalid lines are skipped. */
void egress_answers_parse(struct egress_answers *all, char *text);

/* Free what @all holds, and leave it empty. */
void egress_answers_release(struct egress_answers *all);

#endif
