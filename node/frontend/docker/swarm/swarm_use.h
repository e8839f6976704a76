/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_use - checks whether services use a network, a volume, a config or a secret.
 *
 * Docker's clients remove a service and then, at once, the objects that it used. Here a removed
 * service stays until its tasks have ended, so a request to remove such an object waits until the
 * service is gone. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_SWARM_SWARM_USE_H
#define WHERRY_NODE_FRONTEND_DOCKER_SWARM_SWARM_USE_H

#include "node/frontend/docker/common/docker_request.h"

/* Whether any service uses an object. */
enum swarm_use {
    USE_NONE,
    USE_ENDING, /* only by services that are being removed */
    USE_LIVE,   /* by at least one service that is not being removed */
};

/* Return an index of everything that services use, for swarm_use(). The caller owns it. */
json_t *swarm_use_list(struct daemon *d);

/* Return how the object @name is used, according to the index @uses. @kind is "network", "volume",
 * "config", "secret" or "stack". */
enum swarm_use swarm_use(const json_t *uses, const char *kind, const char *name);

/* Return true if only services that are being removed use @name. The handler of @q must then
 * return, and is called again later. After a minute of waiting this returns false. This function
 * keeps its deadline in q->state until it returns false. */
bool swarm_use_await_none(struct docker_request *q, const char *kind, const char *name);

/* An object that a Compose file created is removed with its stack, perhaps before `docker stack rm`
 * asks to remove it. swarm_use_note_owned() remembers the @id of such an object when a client is
 * shown it. swarm_use_was_owned() returns true for a remembered @id, even after the object is gone.
 */
void swarm_use_note_owned(const char *id);
bool swarm_use_was_owned(const char *id);

/* Answer @q, which asks to remove the object @name that belongs to @stack: 204 if all of the stack
 * is being removed, and 409 otherwise. This removes nothing itself. */
void swarm_use_remove_owned(struct docker_request *q, const char *kind, const char *name,
                            const char *stack);

#endif
