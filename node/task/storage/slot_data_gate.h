/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_data_gate - lets a task start only when it has its slot's data, or when the cluster has
 * recorded that it starts without the data.
 *
 *     read the container's mounts ─► wait for the slot's other tasks ─► where is the data?
 *         here, or nowhere yet    create the volumes, start, and claim them in the background
 *         on a node that is up    copy it, claim it, then as above
 *         on a node that is lost  record that the task starts without it, then as above
 *
 * A new task that is waiting to replace an old one (DESIRED_READY) copies the data before its
 * container is created. The old task runs until the new one is ready, so only the last changes are
 * copied while neither of them runs.
 *
 * So any placement is safe, and the scheduler only avoids needless copies. A task whose data is
 * here needs no leader. Only the slot's row in the cluster's state
 * (store/storage/replica_volume_location.h) is durable, so a copy that was not claimed is made
 * again. In a cluster with old nodes (below feature level 10) there are no such rows, and data
 * stays on its node.
 *
 * Loop thread.
 *
 * A "slot" is the place of one replica in a service, and outlives the tasks that fill it. Its data
 * is its anonymous and per-replica volumes. To "claim" the data is to record in the slot's row that
 * this node has it. A gate (node/task/gates/gate.h) is a check that can delay a task.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_SLOT_DATA_GATE_H
#define WHERRY_NODE_TASK_STORAGE_SLOT_DATA_GATE_H

#include "node/task/storage/slot_mounts.h"

struct agent;
struct slot_move;

/* The gate's state for one task. It is part of the task's agent (agent.h), and starts zeroed. */
struct slot_gate {
    struct slot_mounts mounts;
    bool known;            /* @mounts were read */
    bool claimed;          /* the slot's row is up to date, so no claim is needed */
    bool claiming;         /* a claim is under way */
    int64_t retry_ms;      /* boot time before which a failed claim is not repeated */
    int64_t open_until_ms; /* the volumes were just checked, so a start may go ahead until then */
    bool lacks_data;       /* the last check found that one of the volumes is missing */
    /* The old task was started by release 0.9.0 or earlier, so its data is moved into volumes only
     * when it ends (slot_mounts.h). */
    bool follows_legacy;
    bool has_copy;          /* the data is here, and the end of a live move will claim it */
    struct slot_move *move; /* the copy from another node that is under way, or NULL */
    bool awaits_move; /* @move is copying the last changes, and the agent is busy until it ends */
};

/* Cancel any copy that is under way for @a, which then stops soon. Call this when the task must
 * end. */
void slot_gate_cancel(struct agent *a);

/* Free what the gate has read about the container of @a, so that it is read again. */
void slot_gate_reset(struct agent *a);

#endif
