/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress - find the egress rules that apply to a service, and check that they can be enforced.
 *
 * An egress rule limits the outgoing connections of a service. At most two rules apply, and a
 * connection must pass both: the service's own rule (spec.egress), and one policy that an admin has
 * set. The policy is the first of these that exists:
 *
 *   1. the policy of its stack;
 *   2. for the preview stack of a git branch, the policy of the main stack;
 *   3. the policy of the deployer role, if a deployer has ever deployed the stack.
 *
 * Reads the store.
 */
#ifndef WHERRY_STORE_NETWORK_EGRESS_H
#define WHERRY_STORE_NETWORK_EGRESS_H

#include "base/net/egress_rule.h"
#include "store/store.h"

struct egress_rules {
    struct egress_rule admin, own;
    char *policy; /* the name of the policy that @admin is from; NULL: there is none */
};

/* Fill @rules with the rules for a service of @stack that has @spec. If @spec is NULL, only the
 * admin's rule is filled in. If @by_deployer is true, assume that a deployer has deployed the
 * stack. */
void egress_rules_init(struct egress_rules *rules, struct store *store, const char *stack,
                       const struct spec *spec, bool by_deployer);

/* Fill @rules with the rules for @task, which runs @spec. These are the current rules of its
 * service, whatever revision the task runs. If the service is gone and may have had a rule, the
 * rules allow nothing. */
void egress_rules_init_task(struct egress_rules *rules, struct store *store,
                            const struct task *task, const struct spec *spec);

/* Free what @rules holds. */
void egress_rules_release(struct egress_rules *rules);
#define cleanup_egress_rules __attribute__((cleanup(egress_rules_release)))

/* True if either of the two @rules restricts anything. */
bool egress_rules_restrict(const struct egress_rules *rules);

/* Return the policy @name in the form for messages: "stack shop" or "role deployer". The caller
 * frees it. */
char *egress_policy_title(const char *name);

/* Return the addresses and subnets of all nodes, and the ingress's floating addresses. *@ret_n is
 * their number. The caller frees the array. */
struct network_prefix *egress_node_ranges(struct store *store, size_t *ret_n);

/* Check the egress rule of @spec, a service of @stack. Fails with ERR_INVALID if the service's
 * traffic would bypass a rule that applies to it. @object names the service in the message. */
int egress_check_spec(struct store *store, const char *stack, const struct spec *spec,
                      const char *object, struct err *err);

/* Call egress_check_spec() for each of the @n @services that is not being removed. */
int egress_check_services(struct store *store, const struct service *services, size_t n,
                          struct err *err);

#endif
