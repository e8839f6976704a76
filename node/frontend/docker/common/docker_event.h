/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_event - records Docker events in the journal that `docker events` reads.
 *
 * Most events are found by comparing the cluster's state with its previous version, so every node
 * reports events of the whole cluster. Events that leave no trace in the state (kill, exec, images)
 * are reported only by the node that was called. The journal starts at a node's first request and
 * ends an hour after its last. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_EVENT_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_EVENT_H

#include "node/frontend/docker/common/docker_request.h"

/* Start the journal, or postpone its end if it is running. The daemon must be in a cluster. */
void docker_events_keep(const struct docker_request *q);

/* Record an event. @actor has Docker's ID and Attributes; only callers who may see @stack get the
 * event. */
void docker_event(const struct docker_request *q, const char *type, const char *action,
                  const char *stack, const json_t *actor);

/* --- event_sources.c --- */

#define DOCKER_EVENT_TABLES                                                                        \
    (TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_NODE) |                    \
     TABLE_BIT(TABLE_NETWORK) | TABLE_BIT(TABLE_VOLUME))

/* Record an event for each change of the state since the snapshot @before, and return a new
 * snapshot to pass next time. Takes ownership of @before. If @before is NULL, nothing is recorded.
 * Lowers *@again_ms if this function must be called again sooner, even without a change. */
json_t *docker_events_compare(const struct docker_request *q, json_t *before, int64_t *again_ms);

/* Return a new JSON object with the Actor (ID and Attributes) for events of q->container. */
json_t *docker_event_actor(const struct docker_request *q);

/* Record that q->container is sent the signal @name. If @name is NULL, the container's stop signal
 * is recorded. */
void docker_event_kill(const struct docker_request *q, const char *name);

/* Record the event for the successful request @q on q->container. Does nothing unless the request
 * is a stop, restart, pause, unpause, update or resize. */
void docker_event_container(const struct docker_request *q);

/* Record the event @action for the image @id, whose full name is @name. */
void docker_event_image(const struct docker_request *q, const char *action, const char *id,
                        const char *name);

#endif
