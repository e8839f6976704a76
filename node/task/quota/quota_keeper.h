/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_keeper - keeps this node's tasks within their quotas.
 *
 * It runs a round (quota_round.h) after each change of the state, and every few seconds while a
 * task here has a quota. Then it claims the memory that the node is due, gives back the rest, and
 * tells the cluster which limits were reached. Without quotas it does nothing. Loop thread.
 *
 * A "round" measures the tasks and sets the limits of their cgroups. To "claim" memory is to ask
 * the cluster for this node's part of a quota (quota_claim.h).
 */
#ifndef WHERRY_NODE_TASK_QUOTA_QUOTA_KEEPER_H
#define WHERRY_NODE_TASK_QUOTA_QUOTA_KEEPER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct agent;
struct daemon;
struct quota_keeper;

/* Start the keeper on the loop of @d, which must outlive it. */
struct quota_keeper *quota_keeper_new(struct daemon *d);

/* True while the running container of @a may not get its new limits, which must fit into the cgroup
 * of its quota. The agent is stepped again when that may have changed. */
bool quota_holds_limits(struct agent *a);

/* The cgroup that its container starts in, as a new string; "": none. */
char *quota_group_of(const struct agent *a);

/* Write what has limited the memory of @a, such as "the quota of stack shop". */
void quota_name_memory_limit(const struct agent *a, char *out, size_t size);

#endif
