/* SPDX-License-Identifier: Apache-2.0 */
/*
 * item_tasks - finds the tasks on this node that write to a backed-up volume or path (an
 * "item"), and that can run its dump command. That command comes from a service's backup settings,
 * and prints the content of a database. A struct agent_view is a task as its node runs it. Loop
 * thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_ITEM_TASKS_H
#define WHERRY_NODE_BACKUP_OFFSITE_ITEM_TASKS_H

#include "store/offsite/offsite_items.h"

struct agent_view;
struct daemon;

/* True when @item is backed up with a service's dump command, and no task of that service runs on
 * this node or is about to. */
bool item_tasks_are_idle(const struct daemon *d, const struct offsite_item *item);

/* True when the tasks on this node that could run the dump command of @item all fail again and
 * again, and there is at least one. */
bool item_tasks_keep_failing(const struct daemon *d, const struct offsite_item *item);

/* Return a task on this node that can run the dump command of @item, or NULL. The result is
 * borrowed. If @any is true, the task need not have passed its first health check. */
const struct agent_view *item_tasks_find_dumper(const struct daemon *d,
                                                const struct offsite_item *item, bool any);

#endif
