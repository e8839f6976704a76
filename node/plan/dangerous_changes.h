/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dangerous_changes - detects what a deploy or a rollback would take away from running services,
 * such as data, settings or access restrictions.
 *
 * The results are appended as findings (cluster/api/api_deploy.h) to a plan, which is the preview
 * of a deploy. Pure functions; any thread that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_DANGEROUS_CHANGES_H
#define WHERRY_NODE_PLAN_DANGEROUS_CHANGES_H

#include "cluster/api/api.h"

struct plan_states;
struct store;

/* Append a finding of this @level and @reason (base/reason.h) about @object to @plan. */
void dangers_add(struct plan_reply *plan, enum deploy_level level, int reason, const char *object,
                 const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* Add a finding to @plan for the data and the protection (sign-in, allowed addresses, egress rules)
 * that the services of @stack have now (states->before) but would lose by the deploy
 * (states->after). This also adds the plan's "data" items, which list the changes of storage
 * (storage_changes.h). */
void dangers_compare(const struct plan_states *states, const char *stack, struct plan_reply *plan);

/* Add a finding to @plan if @request lacks variables or optional files that the stack was last
 * deployed with. @states has the cluster's state before and after @request. */
void dangers_find_unset(const struct plan_states *states, const struct deploy_request *request,
                        struct plan_reply *plan);

/* Add a finding to @plan for each service that is no longer in the Compose file, but would keep
 * writing to storage that @request gives to another service, as happens after a rename. Then change
 * @request so that it removes the old service. If @request only warns of dangers, return
 * ERR_INVALID instead, so that two writers are never started by accident. */
int dangers_replace_writers(struct store *store, struct deploy_request *request,
                            struct plan_reply *plan, struct err *err);

/* Return ERR_EXISTS if the project directory was renamed after a stack was deployed from it, so
 * that @request would create a second stack under the new name. */
int dangers_check_directory(struct store *store, const struct deploy_request *request,
                            struct err *err);

/* Return ERR_DANGEROUS if @plan has a dangerous finding that nobody has confirmed. */
int dangers_refuse(const struct plan_reply *plan, struct err *err);

#endif
