/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_state - the containers of this node that are under egress rules, and those rules.
 *
 * Part of a struct network_state. It owns all that it points to. Pure.
 */
#ifndef WHERRY_RUNTIME_NET_EGRESS_EGRESS_STATE_H
#define WHERRY_RUNTIME_NET_EGRESS_EGRESS_STATE_H

#include "base/net/egress_rule.h"

/* The two rules that limit a service's outgoing connections. Both must pass, in this order. */
enum egress_layer {
    EGRESS_ADMIN, /* the policy that an administrator has set */
    EGRESS_OWN,   /* the rule in the service's own spec */
    EGRESS_LAYERS,
};

struct egress_service {
    int64_t id;
    struct egress_rule rules[EGRESS_LAYERS];
    char **containers; /* IDs of its endpoints here */
    size_t containers_n;
};

struct egress_state {
    struct egress_service *services;
    size_t services_n;
    struct network_prefix *nodes; /* their addresses and subnets, which are not the internet */
    size_t nodes_n;
    bool has_ingress; /* the ingress has ports 80 and 443 of this node */
    char *file;       /* where DNS answers are kept for the next process; NULL: nowhere */
};

/* Fill the empty @to with a copy of @from. */
void egress_state_copy(const struct egress_state *from, struct egress_state *to);

/* Free what @state holds, and leave it empty. */
void egress_state_release(struct egress_state *state);

/* The service @id, or NULL. */
struct egress_service *egress_state_find(const struct egress_state *state, int64_t id);

#endif
