/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_demand - compute how much of a quota services claim, and how much more fits.
 *
 * The demand follows from the specs, not from the tasks that happen to run. A task counts with its
 * limit, or else with its reservation. A job counts with one run even between its runs, so that its
 * schedule always finds room. Stopped and removed services count nothing, nor does a finished
 * `wherry run`. Disk and processes are not declared, and stay 0. The functions only read the store,
 * so apply may call them too.
 */
#ifndef WHERRY_STORE_QUOTA_QUOTA_DEMAND_H
#define WHERRY_STORE_QUOTA_QUOTA_DEMAND_H

#include "store/quota/stack_quota.h"

struct buf;
struct service;
struct spec;
struct store;

/* What one task of @spec counts. Pure. */
struct quota_amounts quota_demand_of_task(const struct spec *spec);

/* How many runs of the job @service are under way. */
int64_t quota_runs_of(struct store *store, const struct service *service);

/* True for the job that a `wherry run` has left behind, which nothing starts again by itself. */
bool quota_is_finished_one_off(struct store *store, const struct service *service);

/* How many tasks @service counts. */
int64_t quota_tasks_of(struct store *store, const struct service *service);

/* Call @cb with each service of the stacks that @quota covers. The row is borrowed. */
void quota_each_service(struct store *store, const struct stack_quota *quota,
                        void (*cb)(void *arg, const struct service *service), void *arg);

/* What all those services count. If @quota has a share, that includes all shares. */
struct quota_amounts quota_demand(struct store *store, const struct stack_quota *quota);

/* The part of it that counts when @stack asks for more; see quota_overlooks_previews(). */
struct quota_amounts quota_demand_for(struct store *store, const struct stack_quota *quota,
                                      const char *stack);

/* How many tasks of @service fit besides those that it counts now, each with its sidecars.
 * INT64_MAX: no quota limits them. A negative result is the number of tasks over the quota. If
 * @ret_title is given, it gets the quota_title() of the tightest quota, or NULL. */
int64_t quota_tasks_left(struct store *store, const struct service *service, char **ret_title);

/* Append "memory 3 GiB (quota 2 GiB), tasks 12 (quota 10)" for each part of @demand that is over
 * @limits and, unless @before is NULL, over @before. False: there is none. Pure. */
bool quota_excess_text(const struct quota_amounts *limits, const struct quota_amounts *demand,
                       const struct quota_amounts *before, struct buf *out);

/* Append "memory=2g cpus=0.5 tasks=10", as `wherry cluster quota set` reads it. Pure. */
void quota_limits_text(const struct quota_amounts *limits, struct buf *out);

/* Append "512 MiB" or "1.25 GiB". Pure. */
void quota_bytes_text(int64_t bytes, struct buf *out);

#endif
