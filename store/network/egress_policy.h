/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_policy - the stored row of a policy, and the change that sets it. A policy is a rule for
 * outgoing connections (base/net/egress_rule.h) that an admin sets.
 *
 * Policies are kept apart from stacks, so a policy can be set before its stack exists, and outlives
 * the stack. store/network/egress.h says which policy applies to a stack.
 */
#ifndef WHERRY_STORE_NETWORK_EGRESS_POLICY_H
#define WHERRY_STORE_NETWORK_EGRESS_POLICY_H

#include "base/record/record.h"

enum {
    EGRESS_POLICIES_MAX = 2000,
    EGRESS_LEVEL = 10, /* the feature level of egress rules */
};

#define EGRESS_FOR_STACK     "stack:" /* followed by the stack's name */
#define EGRESS_FOR_DEPLOYERS "role:deployer"

struct egress_policy {
    int64_t id;
    char *name; /* what the policy applies to: "stack:shop" or EGRESS_FOR_DEPLOYERS */
    char **allow;
    size_t allow_n;
    int64_t created_index;
    int64_t modified_index;
} RECORD(egress_policy);

/* Set the policy @name, or remove it if @allow is empty. Fails with ERR_NOTFOUND if the policy to
 * remove does not exist, and with ERR_INVALID if a service would be under a rule that cannot be
 * enforced for it. */
struct change_egress_set {
    char *name;
    char **allow;
    size_t allow_n;
} RECORD(change_egress_set);

#endif
