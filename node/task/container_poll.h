/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_poll - polls the runtime for the state of the tasks' containers, many in one job on a
 * worker thread.
 *
 * Polls ("looks" in the code) have their own thread. If they queued behind thirty starts, the exit
 * of the first container would be noticed only after the last start. Polls that are due together
 * share one job, so an idle machine wakes no more often with a hundred containers than with one.
 *
 * A task's agent (agent.h) requests a poll with container_poll_add(), which starts it at once. To
 * put several polls into one job, request them between these two calls:
 *
 *     container_poll_gather() → container_poll_add() ... → container_poll_run()
 *
 * Loop thread only.
 */
#ifndef WHERRY_NODE_TASK_CONTAINER_POLL_H
#define WHERRY_NODE_TASK_CONTAINER_POLL_H

#include "base/err.h"
#include "runtime/container/container.h"

#include <stdint.h>

struct daemon;
struct container_poll;

enum {
    /* The time between polls of a running container. Polls are needed because no exit is announced
     * if the container's supervising process (its shim) is killed. */
    LOOK_MS = 3000,
    LOOK_DORMANT_MS = 60000, /* the time between polls of a container that sleeps while idle */
};

/* Return the boot time of the first regular poll after @now_ms; it is the same for all containers.
 */
static inline int64_t looks_next_ms(int64_t now_ms)
{
    return (now_ms / LOOK_MS + 1) * LOOK_MS;
}

/* One poll, with its result in @state and @err. */
struct container_look {
    const char *id;               /* borrowed until done() */
    struct port_check *ports;     /* checked too if the container runs; may be NULL */
    struct task_sockets *sockets; /* likewise */
    void (*done)(const struct container_look *look);
    void *arg;
    struct container_state state;
    struct err err;
};

/* Request the poll @look (copied). Its done() is called exactly once, and then its ports and
 * sockets are freed. */
void container_poll_add(struct container_poll *looks, const struct container_look *look);

/* Create the poller. Its thread is started at the first poll. */
struct container_poll *container_poll_new(struct daemon *d);

/* Hold back the polls that are requested from now on, until container_poll_run() is called. */
void container_poll_gather(struct container_poll *looks);

/* Start the polls that are waiting. */
void container_poll_run(struct container_poll *looks);

#endif
