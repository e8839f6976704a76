/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_marks - finds in the state the deploys, failovers and backups that graphs mark.
 *
 * The state forgets these long before the usage history does, so each node copies those that
 * concern its own tasks and volumes. Loop thread.
 */
#ifndef WHERRY_NODE_MONITOR_USAGE_USAGE_MARKS_H
#define WHERRY_NODE_MONITOR_USAGE_USAGE_MARKS_H

#include "cluster/api/api_usage.h"

struct store;

/* The @mark and its strings are borrowed for the call. */
typedef void (*usage_mark_cb)(void *arg, const struct usage_mark *mark);

/* Call @cb for each mark of the node @node_id that the changes after the Raft index @index have
 * caused. A mark may be reported again later. */
void usage_marks_of_node(struct store *store, int64_t node_id, int64_t index, usage_mark_cb cb,
                         void *arg);

/* Call @cb for each deploy that the state still has of the stack @name. */
void usage_marks_of_stack(struct store *store, const char *name, usage_mark_cb cb, void *arg);

#endif
