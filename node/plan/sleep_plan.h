/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep_plan - says what happens to the tasks of a service when they fall asleep.
 *
 * That depends on the swap of their nodes. For a service that has no tasks yet, it is said of the
 * nodes that could run it. Any thread that owns the store.
 */
#ifndef WHERRY_NODE_PLAN_SLEEP_PLAN_H
#define WHERRY_NODE_PLAN_SLEEP_PLAN_H

struct deploy_reply;
struct plan_reply;
struct store;

/* Add an item with the action "sleep" for each service of @stack in @store that has `sleep`. */
void sleep_plan(struct store *store, const char *stack, struct plan_reply *reply);

/* Add the same sentences to the notes of @reply, for the services that its deploy has changed. */
void sleep_plan_note(struct store *store, const char *stack, struct deploy_reply *reply);

#endif
