/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - the daemon's state for the tasks and other containers on this node. A witness has
 * only the reports.
 */
#ifndef WHERRY_NODE_TASK_DAEMON_PARTS_H
#define WHERRY_NODE_TASK_DAEMON_PARTS_H

#include "node/task/agent/task_drain.h"

struct copies;
struct disk_watch;
struct gate;
struct volume;

struct task_parts {
    struct reconcile *reconcile;
    struct lease *lease;          /* to run tasks of single services */
    struct container_poll *looks; /* polls the containers of tasks; owned by reconcile */
    struct netsync *netsync;
    drain_ingress_cb ask_ingress;
    bool has_ingress; /* node/network/ingress sets it while HAProxy runs */
    struct report *report;
    struct task_history *history;
    struct standalone *standalone; /* standalone containers */
    struct data_watch *data_watch;
    struct device_watch *devices;    /* owned by reconcile */
    struct quota_keeper *quotas;     /* likewise */
    struct sleepers *sleepers;       /* NULL until the first task with sleep */
    struct heard_sleep *heard_sleep; /* sleep_status.h's; a witness has it too */
    /* Of node/storage/copies, which volume_gate.h asks. */
    struct copies *copies;
    bool (*copy_is_mounted)(const struct copies *copies, const struct volume *volume);
    /* Of node/storage/usage, which keeps tasks from starting for their disk quota. */
    struct disk_watch *disks;
    const struct gate *disk_gate;
    struct volume_hold *holds;           /* a list */
    struct restore_waits *restore_waits; /* restore_gate.h's */
    bool has_read_restores;
    bool checks_network;               /* a network check is running */
    struct restores *restores;         /* of node/backup/restore; NULL while there are none */
    struct backup_download *downloads; /* likewise; a list */
};

#endif
