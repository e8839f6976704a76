/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_hold - keep tasks on the nodes that have their data during an upgrade.
 *
 * A node whose daemon takes a few seconds to restart counts as down, and its tasks (containers)
 * fail over to other nodes without their anonymous volumes. So the cluster is told to "hold" the
 * node, which turns off failover for its tasks for a limited time. The hold expires by itself if
 * this process dies.
 *
 * Older releases do not support holds. If such a cluster would not wait for the node, the other
 * nodes are paused instead, so that they accept no tasks. Below feature level 10 (the version of
 * the features that all nodes support), rebalancing is also turned off. Only this process can undo
 * these changes, so SIGINT, SIGTERM and SIGHUP are deferred from task_hold_begin() to
 * task_hold_end(). Main thread.
 *
 * Call task_hold_begin() first and task_hold_end() last. In between, put task_hold_node() and
 * task_hold_release_node() around the restart of each node. task_hold_pause() and
 * task_hold_unpause() are for a reboot: they pause the restarting node itself, not the others, so
 * that it gets no new tasks while it is drained.
 */
#ifndef WHERRY_CLI_MACHINE_TASK_HOLD_H
#define WHERRY_CLI_MACHINE_TASK_HOLD_H

#include "cli/machine/cluster_access.h"

#include <signal.h>

struct task_hold {
    struct cli *cli;
    int64_t level;    /* the cluster's feature level */
    int64_t extra_ms; /* time added to each hold, beyond the timeouts of the restart's steps */
    char *held;       /* the name of the held node, or NULL; borrowed */
    bool pauses_own;  /* task_hold_pause() is in effect */
    bool stopped_rebalancing; /* task_hold_end() must turn rebalancing back on */
    char **paused;            /* the other nodes that were paused instead of a hold */
    size_t paused_n;
    struct sigaction old_actions[3]; /* the earlier handlers of the three deferred signals */
};

/* Fill in @hold, and turn rebalancing off if the cluster's level needs that. Call task_hold_end()
 * even after a failure. */
int task_hold_begin(struct task_hold *hold, struct cli *cli, int64_t extra_ms, struct err *err);

/* Keep the tasks of @m from failing over without their data while its daemon restarts or, if
 * @reboot is true, while it reboots. If another node is held, that hold is released first. */
int task_hold_node(struct task_hold *hold, struct machine *m, bool reboot, struct err *err);

/* Pause @m, so that it gets no new tasks. */
int task_hold_pause(struct task_hold *hold, struct machine *m, struct err *err);

/* Undo task_hold_pause(), but keep the hold. Prints a warning if that fails. */
void task_hold_unpause(struct task_hold *hold, struct machine *m);

/* Undo task_hold_node(). Prints a warning if that fails. */
void task_hold_release_node(struct task_hold *hold);

/* Return true if a deferred signal has arrived. task_hold_end() raises the signal again. */
bool task_hold_is_interrupted(void);

/* Release the hold, and restore the cluster's settings and the signal handlers. If a setting cannot
 * be restored, prints a warning with the command that restores it. */
void task_hold_end(struct task_hold *hold);

#endif
