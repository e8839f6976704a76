/* SPDX-License-Identifier: Apache-2.0 */
/*
 * listening - tracks which of its ports a task listens on, in h->ports.
 *
 * A new container is checked often until all its ports are open, because the task that it replaces
 * keeps running until then. Later checks only look for problems (agent_problem.h). Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_LISTENING_H
#define WHERRY_NODE_TASK_HEALTH_LISTENING_H

#include <stdint.h>

struct health;
struct port_check;

/* Call this when the container of @h has started. It marks all its ports as closed. */
void listening_begin(struct health *h);

/* Bring the next poll of @h forward, because a port is about to open. */
void listening_poll_soon(struct health *h);

/* Return a new check of the ports of @h if one is due, or else NULL. The caller runs it with
 * port_check_run(), passes it to listening_on_checked(), and frees it with port_check_free(). */
struct port_check *listening_check_new(struct health *h);

/* Update the ports and problems of @h from the finished check @ports. This may bring the next poll
 * of @h forward. */
void listening_on_checked(struct health *h, const struct port_check *ports);

#endif
