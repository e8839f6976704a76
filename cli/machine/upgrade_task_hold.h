/* SPDX-License-Identifier: Apache-2.0 */
/*
 * upgrade_task_hold - keep tasks on the nodes that have their data during an upgrade.
 *
 * A daemon that takes a few seconds to restart counts as down, and its tasks fail over without
 * their anonymous volumes. So the cluster is told to hold the node for a limited time. It ends that
 * hold by itself if this process is gone.
 *
 * Released versions have no such hold. Where they would not wait for the node, the other nodes are
 * paused instead, and below feature level 10 rebalancing is turned off. Only this process can undo
 * that, so SIGINT, SIGTERM and SIGHUP are put off from task_hold_begin() to task_hold_end().
 * Main thread.
 *
 * Call task_hold_begin() first and task_hold_end() last. In between, put task_hold_node() and
 * task_hold_release_node() around the restart of each node.
 */
#ifndef WHERRY_CLI_MACHINE_UPGRADE_TASK_HOLD_H
#define WHERRY_CLI_MACHINE_UPGRADE_TASK_HOLD_H

#include "cli/machine/cluster_access.h"

#include <signal.h>

struct task_hold {
    struct cli *cli;
    int64_t level;
    int64_t extra_ms; /* that a restart may take besides the timeouts of its steps */
    char *held;       /* the node that the cluster holds; borrowed */
    bool pauses_own;  /* task_hold_pause() is in effect */
    bool stopped_rebalancing;
    char **paused;
    size_t paused_n;
    struct sigaction old_actions[3];
};

/* Fill in @hold, and turn rebalancing off if the cluster's level needs that. Call task_hold_end()
 * even after a failure. */
int task_hold_begin(struct task_hold *hold, struct cli *cli, int64_t extra_ms, struct err *err);

/* Keep the data of @m from failing over during its restart or @reboot. The hold of another
 * node is released first. */
int task_hold_node(struct task_hold *hold, struct machine *m, bool reboot, struct err *err);

/* Keep new tasks off @m. */
int task_hold_pause(struct task_hold *hold, struct machine *m, struct err *err);

/* Undo task_hold_pause() alone, or warn. */
void task_hold_unpause(struct task_hold *hold, struct machine *m);

/* Undo task_hold_node(), or warn. */
void task_hold_release_node(struct task_hold *hold);

/* True when one of the signals has arrived. It takes effect in task_hold_end(). */
bool task_hold_is_interrupted(void);

/* Restore all settings, or warn with the command that does. */
void task_hold_end(struct task_hold *hold);

#endif
