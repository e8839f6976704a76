/* SPDX-License-Identifier: Apache-2.0 */
/*
 * looks - ask the runtime how the containers of agents are, many in one job.
 *
 * Looks have a thread of their own: behind thirty starts, the end of the first container would be
 * noticed only after the last. Those that are due together are one job, so that a machine at rest
 * wakes as seldom with a hundred containers as with one.
 *
 *     looks_new → (looks_gather → agent_run_look* → looks_go, or agent_run_look alone)* → looks_end
 *
 * Loop thread only.
 */
#ifndef WHERRY_NODE_TASK_LOOKS_H
#define WHERRY_NODE_TASK_LOOKS_H

#include <stdint.h>

struct daemon;
struct looks;

enum {
    LOOK_MS = 3000, /* between looks at a running container: a killed shim signals nothing */
};

/* The boot time of the first regular look after @now_ms; it is the same for all containers. */
static inline int64_t looks_next_ms(int64_t now_ms)
{
    return (now_ms / LOOK_MS + 1) * LOOK_MS;
}

/* The thread is started at the first look. */
struct looks *looks_new(struct daemon *d);

/* Looks that are asked for from now on wait for looks_go(). */
void looks_gather(struct looks *looks);

/* Begin those that wait. */
void looks_go(struct looks *looks);

/* The daemon stops: agents that wait for a look are not busy any more, and get no answer. @looks is
 * freed on the loop once its thread has ended. */
void looks_end(struct looks *looks);

#endif
