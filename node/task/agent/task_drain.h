/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_drain - a task that is being replaced finishes its requests before it gets its stop signal.
 *
 * This wait is called a "drain". The task's node asks every node whether it has stopped sending to
 * the task, and how many requests its ingress (HTTP proxy) still has open with the task. For
 * published ports and service addresses, the node watches the task's own connections
 * (open_requests.h). The drain is over when nothing is left, or after OPEN_REQUEST_MS.
 *
 * A proxy that follows Docker's events cannot be asked. While any node has such a client, it counts
 * as sending for a few more seconds, provided that it has another task to turn to.
 *
 * A task that autoscaling or rebalancing removes gets DRAIN_PATIENT_MS instead, as long as nothing
 * is waiting for that task to end.
 *
 * If the service sets a fixed drain time, open requests are not counted. That time starts when all
 * nodes have stopped sending.
 *
 * A node that is asked keeps no state: the question is repeated until the answer is final. Loop
 * thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_TASK_DRAIN_H
#define WHERRY_NODE_TASK_AGENT_TASK_DRAIN_H

#include "base/record/record.h"

struct agent;
struct daemon;
struct store;
struct task;

enum {
    DRAIN_BLIND_MS = 500, /* the wait where nodes cannot be asked, or connections cannot be seen */
    DRAIN_PATIENT_MS = 3600000, /* the longest drain of a task that nothing is waiting for */
};

/* A question or an answer between nodes, which is sent as a message of the kind BUS_DRAIN. */
struct drain_message {
    bool is_answer;
    int64_t task_id;
    int64_t index;             /* question: the Raft log index at which the task was told to end */
    bool sending;              /* answer: the node has not stopped sending to the task yet */
    int64_t requests;          /* answer: the number of open requests through the node's ingress */
    struct bytes stream_ports; /* answer: client ports of its websockets and event streams, each in
                                * two bytes, the high one first */
    bool has_followers;        /* answer: a client follows Docker's events on the node */
} RECORD(drain_message);

/* Fill @answer with the requests and streams that this node's ingress has open with the task.
 * Returns false if the ingress has not yet applied the cluster's state at @question->index. */
typedef bool (*drain_ingress_cb)(struct daemon *d, const struct drain_message *question,
                                 struct drain_message *answer);

/* Return true if @task is about to stop, and a proxy has another task of its service to turn to. */
bool task_drain_hands_over(struct store *store, const struct task *task);

/* Begin to drain the task of @a, which the cluster has told to end. @a is the agent, the state
 * machine that runs the task. Sets a->view.drain. */
void task_drain_begin(struct agent *a);

/* Advance the drain. Returns true when the task may be stopped, or if task_drain_begin() was not
 * called. Otherwise it has set a->view.due_ms to the time of the next call, or has started a job on
 * a worker thread. */
bool task_drain_step(struct agent *a);

/* Free a->view.drain, if there is one. No job may be under way. */
void task_drain_release(struct agent *a);

/* Handle a drain_message from node @from: answer its question, or record its answer. */
void task_drain_on_message(struct daemon *d, int64_t from, const void *data, size_t len);

#endif
