/* SPDX-License-Identifier: Apache-2.0 */
/*
 * earlier_tasks - ask the nodes for old tasks that are no longer in the cluster's state.
 */
#ifndef WHERRY_CLI_SERVICE_EARLIER_TASKS_H
#define WHERRY_CLI_SERVICE_EARLIER_TASKS_H

#include "cluster/api/api.h"

struct cli;

/* Add the earlier tasks of the stacks or services @names to @tasks, replacing any entry with the
 * same ID. A NULL name selects all services. Afterwards the list is sorted by service and replica
 * number, with the newest task first. Nodes that do not answer are left out, with a warning unless
 * @quietly. */
void earlier_tasks_add(struct cli *cli, char *const *names, size_t names_n, bool quietly,
                       struct task_list_reply *tasks);

#endif
