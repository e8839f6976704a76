/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_egress - the API methods for egress rules (store/network/egress.h).
 *
 * The methods, as request -> reply:
 *
 *     egress.set      egress_request -> empty
 *     egress.remove   egress_request -> empty
 *     egress.list     name_request -> egress_list_reply
 *     egress.blocked  egress_blocked_request -> why_reply
 *
 * An egress rule lists the destinations that containers may connect to. The entries of @allow have
 * the syntax of base/net/egress_rule.h.
 */
#ifndef WHERRY_CLUSTER_API_API_EGRESS_H
#define WHERRY_CLUSTER_API_API_EGRESS_H

#include "base/record/record.h"

/* An admin's rule for either a stack or a role. egress.remove ignores @allow. */
struct egress_request {
    char *stack;
    char *role;
    char **allow; /* if the list is empty, no destination is allowed */
    size_t allow_n;
} RECORD(egress_request);

/* An existing rule. One of @stack, @role and @service is set, and says what the rule applies to. */
struct egress_info {
    char *stack;
    char *role;
    char *service; /* such as "shop.web"; set if the rule comes from a Compose file */
    char **allow;
    size_t allow_n;
    char **stacks; /* the stacks that an admin's rule currently applies to */
    size_t stacks_n;
} RECORD(egress_info);

struct egress_list_reply {
    struct egress_info *rules;
    size_t rules_n;
} RECORD(egress_list_reply);

/* One node sends this to ask which connections of these services another node has blocked. */
struct egress_blocked_request {
    char **services; /* "shop.web" */
    size_t services_n;
} RECORD(egress_blocked_request);

#endif
