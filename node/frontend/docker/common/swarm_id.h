/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_id - services, tasks, nodes and networks under the ids and names that Docker's clients use.
 *
 * shop.web is "shop_web" with the label of its stack. A service that a client creates outside any
 * stack is in SWARM_LOOSE_STACK, and keeps the name that it was given. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_SWARM_ID_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_SWARM_ID_H

#include "node/frontend/docker/common/request.h"

#define SWARM_STACK_LABEL "com.docker.stack.namespace"
#define SWARM_LOOSE_STACK "swarm"

enum {
    SWARM_ID_LEN = 25, /* of all but networks: clients print some of them whole */
    SWARM_PREFIX_MIN = 3,
};

struct swarm_id {
    char text[DOCKER_ID_TEXT];
};

/* The id of row @number. */
struct swarm_id swarm_id(struct daemon *d, enum table table, int64_t number);

/* The id of what has no single row: a "config" or "secret", or a "network" that is built in. */
struct swarm_id swarm_named_id(struct daemon *d, const char *kind, const char *name);

/* The name of a service, as a new string. */
char *swarm_service_name(const char *stack, const char *service, const struct spec *spec);

/* Its Version.Index. Unlike modified_index it stays while a rollout goes on. */
static inline int64_t swarm_service_version(const struct service *service)
{
    return service->updated_ms - service->created_ms + service->revision;
}

/* False for services that are being removed, and for those behind `docker run`. */
bool swarm_is_service(const struct service *service);

/* Get the service, task, node or network that has @text as its name, its id or the beginning of its
 * id. ERR_NOTFOUND; ERR_INVALID when several have. @err may be NULL. */
int swarm_find(struct daemon *d, enum table table, const char *text, void *ret_row,
               struct err *err);

/* The same for q->name, among what the caller sees. False: @q was answered. */
bool swarm_get(struct docker_request *q, enum table table, void *ret_row);

/* The name of stack @id as a new string; NULL when there is none. */
char *swarm_stack_name(struct daemon *d, int64_t id);

/* A new object with the fields that all Swarm objects have. */
json_t *swarm_object(const char *id, int64_t version, int64_t created_ms, int64_t updated_ms);

/* True if the client's "version" parameter is @version, the current one of the object that it
 * changes. Otherwise @q is answered. */
bool swarm_in_sequence(struct docker_request *q, int64_t version);

/* True when @q has only @known filters. Otherwise it is answered. */
bool swarm_filters_known(struct docker_request *q, const char *known);

/* True unless the filter @key asks for the opposite of @value. */
bool swarm_filter_flag(struct docker_request *q, const char *key, bool value);

#endif
