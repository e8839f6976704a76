/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep_plan - describes what happens to the tasks of a service with the `sleep` option
 * when they are idle: they are stopped, frozen, or frozen and swapped out.
 *
 * The outcome depends on whether the tasks' nodes have swap. For a service that has no tasks yet,
 * the nodes that could run the service are considered. Any thread that owns the store.
 */
#ifndef WHERRY_NODE_PLAN_SLEEP_PLAN_H
#define WHERRY_NODE_PLAN_SLEEP_PLAN_H

struct deploy_reply;
struct plan_reply;
struct store;

/* Add an item with the action "sleep" to @reply for each service of @stack that has the `sleep`
 * option. */
void sleep_plan(struct store *store, const char *stack, struct plan_reply *reply);

/* Add a note to @reply that describes how a service sleeps, for each service of @stack that has the
 * `sleep` option and that the deploy has changed. */
void sleep_plan_note(struct store *store, const char *stack, struct deploy_reply *reply);

#endif
