/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_drain - a task that is being replaced finishes its requests before it gets its stop signal.
 *
 * Its node asks every node whether it has stopped sending to the task, and how many requests its
 * ingress still has there. For published ports and service addresses it watches the task's own
 * connections (open_requests.h). The drain is over when nothing is left, or after OPEN_REQUEST_MS.
 *
 * A task that autoscaling or rebalancing removes gets DRAIN_PATIENT_MS instead, for as long as
 * nothing waits for its end.
 *
 * With a fixed drain time, only the first question matters: that time starts when all have stopped.
 *
 * Nodes keep no state for a question: it is repeated until the answer is final. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_TASK_DRAIN_H
#define WHERRY_NODE_TASK_AGENT_TASK_DRAIN_H

#include "base/record/record.h"

struct agent;
struct daemon;

enum {
    DRAIN_BLIND_MS = 500, /* the wait where nodes cannot be asked, or connections cannot be seen */
    DRAIN_PATIENT_MS = 3600000,
};

/* A BUS_DRAIN. */
struct drain_message {
    bool is_answer;
    int64_t task_id;
    int64_t index;             /* question: of a state in which the task is to end */
    bool sending;              /* answer: the node has not stopped sending to the task yet */
    int64_t requests;          /* answer: under way through the node's ingress */
    struct bytes stream_ports; /* answer: client ports of its websockets and event streams, each in
                                * two bytes, the high one first */
} RECORD(drain_message);

/* Fill in what this node's ingress has open with the task. False: it has not applied the state at
 * @question->index yet. */
typedef bool (*drain_ingress_cb)(struct daemon *d, const struct drain_message *question,
                                 struct drain_message *answer);

/* Begin to drain the task of @a, whose row says that it is to end. Sets a->drain. */
void task_drain_begin(struct agent *a);

/* Advance the drain. Returns true when the task may be stopped, which is always so without
 * task_drain_begin(). Otherwise a->due_ms is set, or a job has begun. */
bool task_drain_step(struct agent *a);

/* Free a->drain, if there is one. No job may be under way. */
void task_drain_release(struct agent *a);

/* A BUS_DRAIN came from node @from. */
void task_drain_on_message(struct daemon *d, int64_t from, const void *data, size_t len);

#endif
