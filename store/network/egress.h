/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress - find the egress rules that apply to a service, and check that they can be enforced.
 *
 * A service is under at most two rules, and a connection must pass both: its own (spec.egress), and
 * one policy. The policy is the first of these that exists:
 *
 *   1. the policy of its stack;
 *   2. for a preview, the policy of the stack that it is a preview of;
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

/* The rules of a service of @stack that has @spec; without a spec, only the admin's. With
 * @by_deployer, as they are once a deployer has deployed the stack. */
void egress_rules_init(struct egress_rules *rules, struct store *store, const char *stack,
                       const struct spec *spec, bool by_deployer);

/* The rules of @task, which runs @spec. They are its service's present ones, whatever revision the
 * task runs. If the service is gone and may have had a rule, they allow nothing. */
void egress_rules_init_task(struct egress_rules *rules, struct store *store,
                            const struct task *task, const struct spec *spec);

/* Free what @rules holds. */
void egress_rules_release(struct egress_rules *rules);
#define cleanup_egress_rules __attribute__((cleanup(egress_rules_release)))

/* True if one of them restricts anything. */
bool egress_rules_restrict(const struct egress_rules *rules);

/* "stack shop" or "role deployer", for the policy called @name. The caller frees it. */
char *egress_policy_title(const char *name);

/* The addresses and subnets of all nodes, and the ingress's floating addresses; *@ret_n of them.
 * The caller frees the array. */
struct network_prefix *egress_node_ranges(struct store *store, size_t *ret_n);

/* Check the rule of @spec, a service of @stack. ERR_INVALID if a rule applies that its traffic
 * would bypass. @object names it. */
int egress_check_spec(struct store *store, const char *stack, const struct spec *spec,
                      const char *object, struct err *err);

/* The same for each of the @n @services that is not being removed. */
int egress_check_services(struct store *store, const struct service *services, size_t n,
                          struct err *err);

#endif
