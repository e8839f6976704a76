/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep_status - which tasks of the cluster sleep, for `ps`, `why` and those that depend on them.
 *
 * That changes with every visitor, so it is not in the state. Each node tells the others of its
 * own tasks, at every change and when one connects, and they keep it in memory. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_SLEEP_STATUS_H
#define WHERRY_NODE_TASK_SLEEP_SLEEP_STATUS_H

#include "node/task/sleep/idle.h"

struct daemon;
struct task;

enum {
    SLEEP_WAKE_LEVEL = 11, /* an older node cannot be asked to wake a task */
};

enum sleep_shown {
    SHOWN_AWAKE,
    SHOWN_FROZEN,
    SHOWN_SWAPPED,
    SHOWN_STOPPED,
    SHOWN_QUEUED, /* a request has come, but memory is short */
    SHOWN_STARTING,
} WORDS(sleep_shown);

struct sleep_entry {
    int64_t task_id;
    enum sleep_shown state;
    enum awake_cause cause; /* of SHOWN_AWAKE */
    int64_t since_ms;
} RECORD(sleep_entry);

/* The tasks of one node, except those that are awake because they have traffic. */
struct sleep_status {
    struct sleep_entry *tasks;
    size_t tasks_n;
    int64_t wake_task; /* if set, this is no status, but a request to wake that task */
} RECORD(sleep_status);

/* Take over @status as that of this node, and send it. False if it must be sent again. */
bool sleep_status_publish(struct daemon *d, struct sleep_status *status);

/* Node @from has sent its status. */
void sleep_status_on_message(struct daemon *d, int64_t from, const void *data, size_t len);

/* The connection to node @id has come @up, or gone down. */
void sleep_status_on_peer(struct daemon *d, int64_t id, bool up);

/* What the node of @task says of it, or NULL. Borrowed until the loop goes on. */
const struct sleep_entry *sleep_status_find(const struct daemon *d, const struct task *task);

/* Return how @task sleeps. For a task of this node, that is newer than what has been published. */
enum sleep_shown sleep_status_of(const struct daemon *d, const struct task *task);

/* Have the node of @task treat it as if a request had come. The message may get lost. */
void sleep_status_wake(struct daemon *d, const struct task *task);

/* True if @task is frozen or stopped. */
bool sleep_status_is_asleep(const struct daemon *d, const struct task *task);

/* Free all that @d has heard. */
void sleep_status_release(struct daemon *d);

#endif
