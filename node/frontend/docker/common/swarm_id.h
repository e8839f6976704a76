/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_id - maps services, tasks, nodes and networks to and from Docker Swarm's ids and names.
 *
 * The service web of the stack shop is shown as "shop_web", with the stack's name in
 * SWARM_STACK_LABEL. A service that a client creates outside any stack is in SWARM_LOOSE_STACK, and
 * keeps the name that it was given. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_SWARM_ID_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_SWARM_ID_H

#include "node/common/docker_names.h"
#include "node/frontend/docker/common/docker_request.h"

#define SWARM_STACK_LABEL "com.docker.stack.namespace"
#define SWARM_LOOSE_STACK "swarm"

enum {
    SWARM_PREFIX_MIN = 3, /* the shortest id prefix that finds an object */
};

struct swarm_id {
    char text[DOCKER_ID_TEXT];
};

/* Return the Docker id of the row of @table whose row id is @number. */
struct swarm_id swarm_id(struct daemon *d, enum table table, int64_t number);

/* Return the Docker id of an object that is identified by @name and not by one row. @kind is
 * "config", "secret", or "network" for a built-in network. */
struct swarm_id swarm_named_id(struct daemon *d, const char *kind, const char *name);

/* Return the Version.Index of @service. Unlike modified_index, this number does not change during a
 * rollout. */
static inline int64_t swarm_service_version(const struct service *service)
{
    return service->updated_ms - service->created_ms + service->revision;
}

/* Return true if clients see @service as a Swarm service. They do not see services that are being
 * removed, or the internal services that represent `docker run` containers. */
bool swarm_is_service(const struct service *service);

/* Fill @ret_row with the service, task, node or network whose name, id or id prefix is @text.
 * Returns ERR_NOTFOUND if nothing matches, and ERR_INVALID if several rows match. @err may be NULL.
 */
int swarm_find(struct daemon *d, enum table table, const char *text, void *ret_row,
               struct err *err);

/* Like swarm_find(), but only among the rows that @caller sees. */
int swarm_find_for(struct daemon *d, const struct caller *caller, enum table table,
                   const char *text, void *ret_row, struct err *err);

/* Look up q->name for the client of @q. If that fails, answer @q with an error and return false. */
bool swarm_get(struct docker_request *q, enum table table, void *ret_row);

/* Return the name of stack @id as a new string, or NULL if there is no such stack. */
char *swarm_stack_name(struct daemon *d, int64_t id);

/* Return a new JSON object with the fields that all Swarm objects have. */
json_t *swarm_object(const char *id, int64_t version, int64_t created_ms, int64_t updated_ms);

/* Return true if the query parameter "version" equals @version, the current version of the object
 * that @q changes. Otherwise answer @q with an error and return false. */
bool swarm_in_sequence(struct docker_request *q, int64_t version);

/* Return true if the filters of @q pass docker_filter_check() with @known. Otherwise answer @q
 * with an error and return false. */
bool swarm_filters_known(struct docker_request *q, const char *known);

/* Return true if the boolean filter @key of @q is absent or matches @value. */
bool swarm_filter_flag(struct docker_request *q, const char *key, bool value);

#endif
