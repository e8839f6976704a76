/* SPDX-License-Identifier: Apache-2.0 */
/*
 * vm_isolation_rules - the cluster's rules for who must run in virtual machines ('wherry cluster
 * set
 * --isolate').
 *
 * The node that takes a deploy writes "runtime: vm" into its services. The leader checks a
 * deployer's specs again, also the old ones that a rollback brings back. Loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_VM_ISOLATION_RULES_H
#define WHERRY_NODE_SECURITY_AUTH_VM_ISOLATION_RULES_H

struct caller;
struct deploy_request;
struct err;
struct spec;
struct store;

/* Put the services of @request into virtual machines if a rule covers it. ERR_UNSUPPORTED when a
 * service in one, by a rule or at its own request, has a key that cannot work there. */
int isolation_apply(struct store *store, const struct caller *caller,
                    struct deploy_request *request, struct err *err);

/* ERR_DENIED when a rule covers @caller or @stack, and @spec has no virtual machine. */
int isolation_check(struct store *store, const struct caller *caller, const char *stack,
                    const struct spec *spec, struct err *err);

/* Put a standalone container into a virtual machine if a rule covers it; errors as
 * isolation_apply().
 * @store is NULL outside a cluster. */
int isolation_apply_one(struct store *store, const struct caller *caller, const char *stack,
                        struct spec *spec, struct err *err);

/* As isolation_check(), for entering a task. Admins may always enter, because they could lift the
 * rule. */
int isolation_check_enter(struct store *store, const struct caller *caller, const char *stack,
                          const struct spec *spec, struct err *err);

/* ERR_DENIED when a rule covers @caller or @stack: builds run on the host's kernel. */
int isolation_check_build(struct store *store, const struct caller *caller, const char *stack,
                          struct err *err);

#endif
