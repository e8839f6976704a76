/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dangers - detects what a deploy or a rollback would take away from running services,
 * such as data, settings or access restrictions.
 *
 * The results are appended as findings (cluster/api/api_deploy.h) to a plan, which is the preview
 * of a deploy. Pure functions; any thread that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_DANGERS_H
#define WHERRY_NODE_PLAN_DANGERS_H

#include "cluster/api/api.h"

struct plan_facts;
struct plan_states;
struct store;

/* Append a finding of this @level and @reason (base/reason.h) about @object to @plan. */
void dangers_add(struct plan_reply *plan, enum deploy_level level, int reason, const char *object,
                 const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* Add findings to @plan that compare what the containers of @stack get now (states->before) and
 * after the deploy (states->after): the data at each path (storage_changes.h, slot_changes.h), the
 * servers on each database's files, and who can reach what (access_changes.h). This also adds the
 * plan's "data" items. If @facts is NULL, the VOLUMEs of images are taken to stay as they are. */
void dangers_compare(const struct plan_states *states, const struct plan_facts *facts,
                     const char *stack, struct plan_reply *plan);

/* Add findings to @plan for the variables and secrets that services lose by @request
 * (setting_changes.h). This does nothing unless @request has whole Compose files, because values go
 * back in a rollback. @states has the cluster's state before and after @request. */
void dangers_find_unset(const struct plan_states *states, const struct plan_facts *facts,
                        const struct deploy_request *request, struct plan_reply *plan);

/* Add a finding to @plan for each service that is no longer in the Compose file, but would keep
 * writing to storage that @request gives to another service, as happens after a rename. Then change
 * @request so that it removes the old service. If @request only warns of dangers, return
 * ERR_INVALID instead, so that two writers are never started by accident. That is also the result
 * if the other writer is in the file, but is not selected and no longer has the storage there. */
int dangers_replace_writers(struct store *store, struct deploy_request *request,
                            struct plan_reply *plan, struct err *err);

/* Return ERR_EXISTS if the project directory was renamed after a stack was deployed from it, so
 * that @request would create a second stack under the new name. */
int dangers_check_directory(struct store *store, const struct deploy_request *request,
                            struct err *err);

/* Return ERR_DANGEROUS if @plan has a dangerous finding that nobody has confirmed. */
int dangers_refuse(const struct plan_reply *plan, struct err *err);

#endif
