/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dangerous_changes - what a deploy or a rollback would take away from the services that run.
 *
 * Each function appends findings (cluster/api/api_deploy.h) to a plan. Pure functions; any thread
 * that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_DANGEROUS_CHANGES_H
#define WHERRY_NODE_PLAN_DANGEROUS_CHANGES_H

#include "cluster/api/api.h"

struct plan_states;
struct store;

/* Append a finding of this @level and @reason (base/reason.h) about @object to @plan. */
void dangers_add(struct plan_reply *plan, enum deploy_level level, int reason, const char *object,
                 const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* Find the data and the protection that the services of @stack have in the first of @states, but
 * not in the second. This also adds the plan's "data" items. */
void dangers_compare(const struct plan_states *states, const char *stack, struct plan_reply *plan);

/* Find the variables and optional files that the stack was last deployed with, and that @request
 * lacks. @states are those before and after it. */
void dangers_find_unset(const struct plan_states *states, const struct deploy_request *request,
                        struct plan_reply *plan);

/* Find the services that have left the file but would go on writing to storage that @request gives
 * to another one, as after a rename. Two writers are never started unasked: if @request only warns
 * of dangers, this returns ERR_INVALID. Otherwise it makes @request remove the old service. */
int dangers_replace_writers(struct store *store, struct deploy_request *request,
                            struct plan_reply *plan, struct err *err);

/* Return ERR_EXISTS if @request would make a second stack of a directory that was renamed. */
int dangers_check_directory(struct store *store, const struct deploy_request *request,
                            struct err *err);

/* Return ERR_DANGEROUS if @plan has a dangerous finding that nobody has confirmed. */
int dangers_refuse(const struct plan_reply *plan, struct err *err);

#endif
