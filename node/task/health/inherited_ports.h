/* SPDX-License-Identifier: Apache-2.0 */
/*
 * inherited_ports - a task without a health check is ready when it listens where its predecessor
 * did.
 *
 * Most services that only other services call declare no port. So a node reports which ports a task
 * opens in its first minutes (task.listening), and the next task of that replica gets this list
 * when it is placed (task.inherited_ports). That task reports ports.awaited until it has opened
 * them all. A new version may use other ports or none, so the wait is limited. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_INHERITED_PORTS_H
#define WHERRY_NODE_TASK_HEALTH_INHERITED_PORTS_H

#include "node/task/health/task_sockets.h"

struct health;

/* Call this when the container of @h has started. */
void inherited_ports_begin(struct health *h);

/* Return a question for task_sockets_read() if one is due, or else NULL. The caller passes the
 * answer to inherited_ports_on_read(), and frees it. */
struct task_sockets *inherited_ports_question(const struct health *h);

/* Update h->listening and h->ports.awaited. This may bring the next poll of @h forward. */
void inherited_ports_on_read(struct health *h, const struct task_sockets *sockets);

/* Call this when h->listening is reported to the cluster. */
void inherited_ports_on_reported(struct health *h);

#endif
