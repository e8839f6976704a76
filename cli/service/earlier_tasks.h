/* SPDX-License-Identifier: Apache-2.0 */
/*
 * earlier_tasks - asks the nodes for the tasks that the cluster's state has forgotten.
 */
#ifndef WHERRY_CLI_SERVICE_EARLIER_TASKS_H
#define WHERRY_CLI_SERVICE_EARLIER_TASKS_H

#include "cluster/api/api.h"

struct cli;

/* Add the earlier tasks of @names to @tasks, in place of any with the same ID. A name that is NULL
 * stands for all. Afterwards the list is sorted by service and slot, with the newest task first.
 * Nodes that do not answer are left out, with a warning unless @quietly. */
void earlier_tasks_add(struct cli *cli, char *const *names, size_t names_n, bool quietly,
                       struct task_list_reply *tasks);

#endif
