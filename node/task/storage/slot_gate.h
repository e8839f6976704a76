/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_gate - lets a task start only when it has its slot's data, or when the cluster has recorded
 * that it starts without the data.
 *
 *     read the container's mounts ─► wait for the slot's other tasks ─► where is the data?
 *         here, or nowhere yet    create the volumes, start, and claim them in the background
 *         on a node that is up    copy it, claim it, then as above
 *         on a node that is lost  claim that it starts without, then as above
 *
 * A successor that is held (DESIRED_READY) copies the data before its container is created. The old
 * task runs until it is ready, so only the last changes are copied while neither of them runs.
 *
 * So any placement is safe, and the scheduler only avoids needless copies. A task whose data is
 * here needs no leader. Nothing is durable but the row (store/storage/slot_data.h): a copy that was
 * not claimed is made again. Below feature level 10 there are no rows, and data stays on its node.
 *
 * Loop thread.
 *
 * A "slot" is the place of one replica in a service, and outlives the tasks that fill it. Its data
 * is its anonymous and per-replica volumes. To "claim" the data is to record in the slot's row that
 * this node has it. A gate (node/task/gates/gate.h) is a check that can delay a task.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_SLOT_GATE_H
#define WHERRY_NODE_TASK_STORAGE_SLOT_GATE_H

#include "node/task/storage/slot_mounts.h"

struct agent;
struct slot_move;

/* Part of an agent; zeroed at first. */
struct slot_gate {
    struct slot_mounts mounts;
    bool known;    /* @mounts were read */
    bool claimed;  /* the row says what it should */
    bool claiming; /* a claim is under way */
    int64_t retry_ms;
    int64_t open_until_ms; /* the volumes were just checked, so a start may go ahead until then */
    bool lacks_data;       /* the last check of its volumes found one missing */
    bool follows_legacy;   /* the old task's data becomes volumes only at its end (slot_mounts.h) */
    struct slot_move *move; /* under way */
    bool awaits_move;       /* that copies the last changes, and the agent is busy until then */
};

/* The task is to end: a copy under way stops soon. */
void slot_gate_cancel(struct agent *a);

/* Forget what is known of the container, and free it. */
void slot_gate_reset(struct agent *a);

#endif
