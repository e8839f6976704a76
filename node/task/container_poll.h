/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_poll - polls the runtime for the state of the agents' containers, many in one job.
 *
 * Polls ("looks" in the code) have their own thread. If they queued behind thirty starts, the exit
 * of the first container would be noticed only after the last start. Polls that are due together
 * share one job, so an idle machine wakes no more often with a hundred containers than with one.
 *
 *     container_poll_new → (container_poll_gather → agent_run_look* → container_poll_run, or
 * agent_run_look alone)*
 *
 * Loop thread only.
 */
#ifndef WHERRY_NODE_TASK_CONTAINER_POLL_H
#define WHERRY_NODE_TASK_CONTAINER_POLL_H

#include <stdint.h>

struct daemon;
struct container_poll;

enum {
    LOOK_MS = 3000, /* between polls of a running container: a killed shim signals nothing */
    LOOK_ASLEEP_MS = 60000, /* the same while it sleeps */
};

/* The boot time of the first regular poll after @now_ms; it is the same for all containers. */
static inline int64_t looks_next_ms(int64_t now_ms)
{
    return (now_ms / LOOK_MS + 1) * LOOK_MS;
}

/* The thread is started at the first poll. */
struct container_poll *container_poll_new(struct daemon *d);

/* Polls that are requested from now on wait for container_poll_run(). */
void container_poll_gather(struct container_poll *looks);

/* Start the polls that are waiting. */
void container_poll_run(struct container_poll *looks);

#endif
