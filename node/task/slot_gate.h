/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_gate - a task starts only when it has its slot's data, or the cluster knows that it has not.
 *
 *     read the container's mounts ─► wait for the slot's other tasks ─► where is the data?
 *         here, or nowhere yet    create the volumes, start, and claim them in the background
 *         on a node that is up    copy it, claim it, then as above
 *         on a node that is lost  claim that it starts without, then as above
 *
 * So any placement is safe, and the scheduler only avoids needless copies. A task whose data is
 * here needs no leader. Nothing is durable but the row (store/slot_data.h): a copy that was not
 * claimed is made again. Below feature level 10 there are no rows, and data stays on its node.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_SLOT_GATE_H
#define WHERRY_NODE_TASK_SLOT_GATE_H

#include "node/task/slot_mounts.h"

struct agent;

/* Part of an agent; zeroed at first. */
struct slot_gate {
    struct slot_mounts mounts;
    bool known;    /* @mounts were read */
    bool claimed;  /* the row says what it should */
    bool claiming; /* a claim is under way */
    int64_t retry_ms;
    int64_t open_until_ms; /* the volumes were just checked, so a start may go ahead until then */
    struct slot_job *job;  /* under way */
};

/* The task is to end: a copy under way stops soon. */
void slot_gate_cancel(struct agent *a);

/* Forget what is known of the container, and free it. */
void slot_gate_reset(struct agent *a);

#endif
