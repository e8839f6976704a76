/* SPDX-License-Identifier: Apache-2.0 */
/*
 * events - Docker's events, and the journal that `docker events` reads.
 *
 * Most events are found by comparing the state with its previous version, so every node reports
 * events of the whole cluster. Events that leave no trace in the state (kill, exec, images) are
 * reported only by the node that was called. The journal starts at a node's first request and ends
 * an hour after its last. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_EVENTS_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_EVENTS_H

#include "node/frontend/docker/common/request.h"

/* Begin the journal, or keep it going. The daemon must be in a cluster. */
void docker_events_keep(const struct docker_request *q);

/* Record an event. @actor has Docker's ID and Attributes; only callers who may see @stack get the
 * event. */
void docker_event(const struct docker_request *q, const char *type, const char *action,
                  const char *stack, const json_t *actor);

/* --- event_sources.c --- */

#define DOCKER_EVENT_TABLES                                                                        \
    (TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_NODE) |                    \
     TABLE_BIT(TABLE_NETWORK) | TABLE_BIT(TABLE_VOLUME))

/* Record what has changed since @before, which is taken, and return the value to pass as @before
 * next time. With NULL nothing is recorded. Lowers *@again_ms if it must be called again sooner,
 * even if nothing changes. */
json_t *docker_events_compare(const struct docker_request *q, json_t *before, int64_t *again_ms);

/* The actor of the events of q->container, as a new object. */
json_t *docker_container_actor(const struct docker_request *q);

/* Record that q->container is sent the signal @name. NULL: its stop signal. */
void docker_kill_event(const struct docker_request *q, const char *name);

/* @q has succeeded on q->container: record that, if it is an event. */
void docker_container_event(const struct docker_request *q);

/* Record an event of the image @id with the full @name. */
void docker_image_event(const struct docker_request *q, const char *action, const char *id,
                        const char *name);

#endif
