/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_demand - compute how much of a quota services claim, and how much more fits.
 *
 * This claim is the "demand". It follows from the specs, not from the tasks that happen to run. A
 * task counts with its limit, or else with its reservation. A job counts with one run even between
 * its runs, so that its schedule always finds room. Stopped and removed services count nothing, nor
 * does a finished `wherry run`. Specs do not declare disk space or processes, so those amounts stay
 * 0. The functions only read the store, so they may be called while a change is applied.
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_DEMAND_H
#define WHERRY_STORE_QUOTA_QUOTA_DEMAND_H

#include "store/quota/stack_quota.h"

struct buf;
struct service;
struct spec;
struct store;

/* Return the demand of one task of @spec. Pure. */
struct quota_amounts quota_demand_of_task(const struct spec *spec);

/* Return how many runs of the job @service are in progress. */
int64_t quota_runs_of(struct store *store, const struct service *service);

/* Return true if @service is the finished job of a `wherry run`. Such a job never starts again by
 * itself. */
bool quota_is_finished_one_off(struct store *store, const struct service *service);

/* Return how many tasks of @service count against a quota. */
int64_t quota_tasks_of(struct store *store, const struct service *service);

/* Call @cb with each service of the stacks that @quota covers. The row is borrowed. */
void quota_each_service(struct store *store, const struct stack_quota *quota,
                        void (*cb)(void *arg, const struct service *service), void *arg);

/* Return the total demand of the services that @quota covers. If @quota limits any cluster-wide
 * resource, such as ports (quota_shares.h), the result includes all of those resources.
 */
struct quota_amounts quota_demand(struct store *store, const struct stack_quota *quota);

/* Like quota_demand(), but return only the demand that counts when @stack asks for more. Git
 * previews are left out if quota_scope_overlooks_previews() is true for @stack. */
struct quota_amounts quota_demand_for(struct store *store, const struct stack_quota *quota,
                                      const char *stack);

/* Return how many more tasks of @service fit into its quotas, each with its sidecars. Returns
 * INT64_MAX if no quota limits them. A negative result is the number of tasks over the quota. If
 * @ret_title is not NULL, it gets the quota_scope_title() of the tightest quota, or NULL. */
int64_t quota_tasks_left(struct store *store, const struct service *service, char **ret_title);

/* Append the amounts of @demand that exceed @limits to @out, as in "memory 3 GiB (quota 2 GiB),
 * tasks 12 (quota 10)". If @before is not NULL, an amount is listed only if it also exceeds
 * @before. Returns false if nothing was appended. Pure. */
bool quota_excess_text(const struct quota_amounts *limits, const struct quota_amounts *demand,
                       const struct quota_amounts *before, struct buf *out);

/* Append @limits to @out in the syntax of `wherry cluster quota set`, such as "memory=2g cpus=0.5
 * tasks=10". Pure. */
void quota_limits_text(const struct quota_amounts *limits, struct buf *out);

/* Append @bytes to @out, as in "512 MiB" or "1.25 GiB". Pure. */
void quota_bytes_text(int64_t bytes, struct buf *out);

#endif
