/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_survey - compare what Wherry claims (claims.h) with what the machine already uses.
 *
 * It reads the links, the routes of all tables, the routing rules, the name servers and the TCP
 * connections of the calling thread's network namespace, and leaves out what is Wherry's. For
 * ports, see listeners.h. Blocks, usually for a few milliseconds; any thread.
 */
#ifndef WHERRY_RUNTIME_NET_HOST_SURVEY_H
#define WHERRY_RUNTIME_NET_HOST_SURVEY_H

#include "base/net/address_use.h"

struct err;

struct claim_conflict {
    bool is_of_mesh; /* it matters only while traffic is encrypted */
    bool is_fatal;   /* a node would destroy something of the machine's */
    char *text;      /* what is in the way, and what to do */
};

/* Both lists are bounded. */
struct host_survey {
    struct address_use *uses; /* sorted by kind and address */
    size_t uses_n;
    struct claim_conflict *conflicts; /* with the claims that are the same in every cluster */
    size_t conflicts_n;
    size_t routes_n; /* how many foreign routes the machine has */
};

/* Fill @survey, which is empty after a failure. A machine may have very many routes and connected
 * hosts, so those are listed only if they overlap one of the @n @ranges. */
int host_survey_init(struct host_survey *survey, const struct network_prefix *ranges, size_t n,
                     struct err *err);

/* Free what @survey owns. */
void host_survey_release(struct host_survey *survey);
#define cleanup_host_survey __attribute__((cleanup(host_survey_release)))

#endif
