/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_poll - ask the runtime how the containers of agents are, many in one job.
 *
 * Looks have a thread of their own: behind thirty starts, the end of the first container would be
 * noticed only after the last. Those that are due together are one job, so that a machine at rest
 * wakes as seldom with a hundred containers as with one.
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
    LOOK_MS = 3000, /* between looks at a running container: a killed shim signals nothing */
    LOOK_ASLEEP_MS = 60000, /* the same while it sleeps */
};

/* The boot time of the first regular look after @now_ms; it is the same for all containers. */
static inline int64_t looks_next_ms(int64_t now_ms)
{
    return (now_ms / LOOK_MS + 1) * LOOK_MS;
}

/* The thread is started at the first look. */
struct container_poll *container_poll_new(struct daemon *d);

/* Looks that are asked for from now on wait for container_poll_run(). */
void container_poll_gather(struct container_poll *looks);

/* Begin those that wait. */
void container_poll_run(struct container_poll *looks);

#endif
