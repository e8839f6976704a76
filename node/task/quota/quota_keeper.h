/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_keeper - keeps this node's tasks within their quotas.
 *
 * It runs a round (quota_round.h) after each change of the state, and every few seconds
 * while a task here has a quota. Then it claims the memory that the node is due, gives back the
 * rest, and tells the cluster which limits were reached. Without quotas it does nothing. Loop
 * thread.
 *
 * A "round" measures the tasks and sets the limits of their cgroups. To "claim" memory is to ask
 * the cluster for this node's part of a quota (quota_claims.h).
 */
#ifndef WHERRY_NODE_TASK_QUOTA_QUOTA_KEEPER_H
#define WHERRY_NODE_TASK_QUOTA_QUOTA_KEEPER_H

#include <stddef.h>
#include <stdint.h>

struct agent_view;
struct daemon;
struct quota_keeper;

/* Start the keeper on the loop of @d, which must outlive it. */
struct quota_keeper *quota_keeper_new(struct daemon *d);

/* Return true while new resource limits must not be applied to the running container of the agent
 * @a, because they must first fit into the cgroup of its quota. agent_step() is called again when
 * the answer may have changed. */
bool quota_holds_limits(const struct agent_view *a);

/* Return the quota cgroup in which the container of @a must start, or "" if there is none. The
 * caller frees the result. */
char *quota_group_of(const struct agent_view *a);

/* Write the name of the setting that limits the memory of @a to @out, such as "the quota of stack
 * shop". */
void quota_name_memory_limit(const struct agent_view *a, char *out, size_t size);

#endif
