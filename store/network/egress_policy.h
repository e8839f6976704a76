/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_policy - the row and the change for an egress rule (base/net/egress_rule.h) that an admin
 * sets.
 *
 * Policies are kept apart from stacks, so one can be set before its stack exists, and outlives it.
 * store/network/egress.h says which one applies to a stack.
 */
#ifndef WHERRY_STORE_NETWORK_EGRESS_POLICY_H
#define WHERRY_STORE_NETWORK_EGRESS_POLICY_H

#include "base/record/record.h"

enum {
    EGRESS_POLICIES_MAX = 2000,
    EGRESS_LEVEL = 10, /* the feature level of egress rules */
};

#define EGRESS_FOR_STACK     "stack:" /* and its name */
#define EGRESS_FOR_DEPLOYERS "role:deployer"

struct egress_policy {
    int64_t id;
    char *name; /* what it is for: "stack:shop" or EGRESS_FOR_DEPLOYERS */
    char **allow;
    size_t allow_n;
    int64_t created_index;
    int64_t modified_index;
} RECORD(egress_policy);

/* Set the policy @name, or remove it if @allow is empty (ERR_NOTFOUND: there is none). ERR_INVALID
 * if a service would be under a rule that cannot be enforced for it. */
struct change_egress_set {
    char *name;
    char **allow;
    size_t allow_n;
} RECORD(change_egress_set);

#endif
