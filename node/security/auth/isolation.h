/* SPDX-License-Identifier: Apache-2.0 */
/*
 * isolation - enforces the cluster's rules on which containers must run in virtual
 * machines. A rule covers one stack, or all tokens of one role. Rules are set with the option
 * --isolate of 'wherry cluster set'.
 *
 * The node that receives a deploy writes "runtime: vm" into its services. Unless the caller is an
 * admin, the leader checks the specs again, including old specs that a rollback brings back. Loop
 * thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_ISOLATION_H
#define WHERRY_NODE_SECURITY_AUTH_ISOLATION_H

struct caller;
struct deploy_request;
struct err;
struct spec;
struct store;

/* If a rule covers @caller or the stack of @request, make all its services run in virtual machines.
 * Returns ERR_UNSUPPORTED if a service that runs in a virtual machine, by a rule or by its own
 * choice, has a Compose key that cannot work there. */
int isolation_apply(struct store *store, const struct caller *caller,
                    struct deploy_request *request, struct err *err);

/* Returns ERR_DENIED if a rule covers @caller or @stack, but @spec does not use a virtual machine.
 */
int isolation_check(struct store *store, const struct caller *caller, const char *stack,
                    const struct spec *spec, struct err *err);

/* If a rule covers @caller or @stack, make the standalone container @spec run in a virtual machine.
 * Fails as isolation_apply() does. @store is NULL outside a cluster. */
int isolation_apply_one(struct store *store, const struct caller *caller, const char *stack,
                        struct spec *spec, struct err *err);

/* Check that @caller may enter a task of @spec, for example with exec. Fails as isolation_check()
 * does, but never for admins, because they could lift the rule. */
int isolation_check_enter(struct store *store, const struct caller *caller, const char *stack,
                          const struct spec *spec, struct err *err);

/* Check that @caller may build an image for @stack. Returns ERR_DENIED if a rule covers either of
 * them, because builds run on the host's kernel. */
int isolation_check_build(struct store *store, const struct caller *caller, const char *stack,
                          struct err *err);

#endif
