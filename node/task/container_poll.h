/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_poll - polls the runtime for the state of the tasks' containers, many in one job on a
 * worker thread.
 *
 * Polls ("looks" in the code) have their own thread. If they queued behind thirty starts, the exit
 * of the first container would be noticed only after the last start. Polls that are due together
 * share one job, so an idle machine wakes no more often with a hundred containers than with one.
 *
 * A task's agent (agent.h) requests a poll with agent_run_look(), which starts the poll at once. To
 * put several polls into one job, request them between these two calls:
 *
 *     container_poll_gather() → agent_run_look() ... → container_poll_run()
 *
 * Loop thread only.
 */
#ifndef WHERRY_NODE_TASK_CONTAINER_POLL_H
#define WHERRY_NODE_TASK_CONTAINER_POLL_H

#include <stdint.h>

struct daemon;
struct container_poll;

enum {
    /* The time between polls of a running container. Polls are needed because no exit is announced
     * if the container's supervising process (its shim) is killed. */
    LOOK_MS = 3000,
    LOOK_ASLEEP_MS = 60000, /* the time between polls of a container that sleeps while idle */
};

/* Return the boot time of the first regular poll after @now_ms; it is the same for all containers.
 */
static inline int64_t looks_next_ms(int64_t now_ms)
{
    return (now_ms / LOOK_MS + 1) * LOOK_MS;
}

/* Create the poller. Its thread is started at the first poll. */
struct container_poll *container_poll_new(struct daemon *d);

/* Hold back the polls that are requested from now on, until container_poll_run() is called. */
void container_poll_gather(struct container_poll *looks);

/* Start the polls that are waiting. */
void container_poll_run(struct container_poll *looks);

#endif
