/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_hold - keep tasks on the nodes that have their data during an upgrade.
 *
 * A daemon that takes a few seconds to restart counts as down, and its tasks fail over without
 * their anonymous volumes. Below feature level 10 they also leave their host paths behind, and
 * rebalancing does the same. The hold uses only settings that every release honors.
 *
 * SIGINT, SIGTERM and SIGHUP are put off from task_hold_begin() to task_hold_end(), so that those
 * settings are restored. Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_TASK_HOLD_H
#define WHERRY_CLI_MACHINE_TASK_HOLD_H

#include "cli/machine/cluster_access.h"

#include <signal.h>

struct task_hold {
    struct cli *cli;
    bool stopped_rebalancing;
    char **paused;
    size_t paused_n;
    struct sigaction old_actions[3];
};

/* Fill in @hold, and turn rebalancing off if the cluster's @level needs that. Call task_hold_end()
 * even after a failure. */
int task_hold_begin(struct task_hold *hold, struct cli *cli, int64_t level, struct err *err);

/* Before a restart of @m: if one of its tasks could fail over without its data, or a replicated
 * volume could fail over, pause the other nodes. Nodes that were paused for an earlier restart are
 * activated first. A @reboot can outlast the failover time of a task with a named volume, so
 * then those count too. */
int task_hold_node(struct task_hold *hold, struct machine *m, bool reboot, struct err *err);

/* Pause @node, if it is active, until task_hold_release_node(). It only needs hold->cli. */
int task_hold_pause(struct task_hold *hold, const char *node, struct err *err);

/* Activate the nodes that task_hold_node() paused. One that cannot be activated is warned about. */
void task_hold_release_node(struct task_hold *hold);

/* True when one of the signals has arrived. It takes effect in task_hold_end(). */
bool task_hold_is_interrupted(void);

/* Restore all settings, or warn with the command that does. */
void task_hold_end(struct task_hold *hold);

#endif
