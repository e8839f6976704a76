/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep_status - tracks which tasks of the cluster sleep (are frozen or stopped while idle).
 * `wherry ps`, `wherry why` and the tasks that depend on them need to know.
 *
 * This can change with every request, so it is not stored in the cluster's state. Each node sends
 * the status of its own tasks to the other nodes, at every change and when a node connects. The
 * receivers keep it in memory. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_SLEEP_STATUS_H
#define WHERRY_NODE_TASK_SLEEP_SLEEP_STATUS_H

#include "node/task/sleep/idle.h"

struct daemon;
struct task;

enum {
    /* A node below this feature level, which means an older release, cannot be asked to wake a
     * task. */
    SLEEP_WAKE_LEVEL = 11,
};

/* The sleep state of a task, as it is shown to users and to other nodes. */
enum sleep_shown {
    SHOWN_AWAKE,
    SHOWN_FROZEN,
    SHOWN_SWAPPED, /* frozen and swapped out */
    SHOWN_STOPPED,
    SHOWN_QUEUED,   /* a request has come, but memory is short */
    SHOWN_STARTING, /* it was stopped, and is starting again */
} WORDS(sleep_shown);

struct sleep_entry {
    int64_t task_id;
    enum sleep_shown state;
    enum awake_cause cause; /* for SHOWN_AWAKE: why the task is awake */
    int64_t since_ms;       /* the wall-clock time at which it entered this state */
} RECORD(sleep_entry);

/* The tasks of one node, except those that are awake because they have traffic. */
struct sleep_status {
    struct sleep_entry *tasks;
    size_t tasks_n;
    int64_t wake_task; /* if set, this is no status, but a request to wake that task */
} RECORD(sleep_status);

/* Make @status the status of this node, and send it to the other nodes. Takes ownership of its
 * contents. Returns false if it must be sent again. */
bool sleep_status_publish(struct daemon *d, struct sleep_status *status);

/* Handle a message from node @from: store its status, or wake the task that it names. */
void sleep_status_on_message(struct daemon *d, int64_t from, const void *data, size_t len);

/* If the connection to node @id has come @up, send it this node's status. If the connection has
 * gone down, forget that node's status. */
void sleep_status_on_peer(struct daemon *d, int64_t id, bool up);

/* Return the entry that the node of @task has published for it, or NULL. The entry is valid until
 * the caller returns to the event loop. */
const struct sleep_entry *sleep_status_find(const struct daemon *d, const struct task *task);

/* Return the sleep state of @task. For a task on this node, this is the current state, which may be
 * newer than the published one. */
enum sleep_shown sleep_status_of(const struct daemon *d, const struct task *task);

/* Ask the node of @task to wake it, as if a request had come. The message may get lost. */
void sleep_status_wake(struct daemon *d, const struct task *task);

/* True if @task is frozen or stopped. */
bool sleep_status_is_asleep(const struct daemon *d, const struct task *task);

/* Free the statuses that @d has stored for all nodes. */
void sleep_status_release(struct daemon *d);

#endif
