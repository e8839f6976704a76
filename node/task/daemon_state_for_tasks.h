/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_tasks - the daemon's state for the tasks and other containers on this node. A
 * witness (a node that only votes, and runs no containers) has only @report and @heard_sleep.
 */
#ifndef WHERRY_NODE_TASK_DAEMON_STATE_FOR_TASKS_H
#define WHERRY_NODE_TASK_DAEMON_STATE_FOR_TASKS_H

#include "node/task/agent/task_drain.h"

struct copies;
struct disk_watch;
struct gate;
struct volume;

struct task_parts {
    struct reconcile *reconcile; /* runs the tasks that the cluster has assigned to this node */
    struct lease *lease; /* this node's time-limited right to run tasks with `single: true` */
    struct container_poll *looks; /* polls the containers of tasks; owned by reconcile */
    struct netsync *netsync;      /* applies the cluster's network configuration */
    struct prober *prober;        /* node/network/probe sets it */
    drain_ingress_cb ask_ingress; /* counts the requests that HAProxy has open with a task */
    bool has_ingress;             /* node/network/ingress sets it while HAProxy runs */
    size_t event_followers; /* node/frontend/docker counts the clients that follow its events */
    struct report *report;  /* sends the status of this node's tasks to the cluster */
    struct task_history *history;  /* the tasks that have ended here, with their logs */
    struct standalone *standalone; /* standalone containers */
    struct data_watch *data_watch; /* watches volumes and host paths */
    struct device_watch *devices;  /* lists this node's devices; owned by reconcile */
    struct quota_keeper *quotas;   /* keeps tasks within their quotas; owned by reconcile */
    struct sleepers *sleepers; /* the tasks that may sleep while idle; NULL until there is one */
    struct heard_sleep *heard_sleep; /* which tasks other nodes report as asleep (sleep_status.h) */
    struct peer_tasks *peer_tasks;   /* which tasks other nodes say that they run (peer_tasks.h) */
    /* This node's copies of replicated volumes. node/storage/copies sets both, for volume_gate.h.
     */
    struct copies *copies;
    bool (*copy_is_mounted)(const struct copies *copies, const struct volume *volume);
    /* node/storage/usage sets these two, to keep tasks from starting while their stack is over its
     * disk quota. */
    struct disk_watch *disks;
    const struct gate *disk_gate;
    /* node/monitor/usage sets this, to hear when the kernel kills a process of a task. */
    void (*on_memory_kill)(struct daemon *d, const struct task *task);
    struct volume_hold *holds; /* a list of the backups and restores that keep tasks stopped */
    struct restore_waits *restore_waits; /* which tasks wait for a restore (restore_gate.h) */
    bool has_read_restores;              /* @restore_waits is up to date */
    bool checks_network;                 /* a network check is running */
    struct restores *restores; /* the restores of node/backup/restore; NULL if there are none */
    struct backup_download *downloads; /* a list of the running downloads from backups, or NULL */
    /* A list of the merges of deployed files for which tasks must stop (file_conflicts.h). */
    struct file_conflict *file_conflicts;
};

#endif
