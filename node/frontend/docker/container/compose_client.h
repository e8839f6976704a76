/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_client - what Docker Compose may do with the tasks of a stack that Wherry deployed.
 *
 * Compose only finds containers that have two labels of its own. Tasks show them to Compose alone,
 * so that its ps, logs, exec and restart work. It must not stop or remove them, because a leftover
 * 'docker compose down' at shutdown would keep the stack stopped after the boot. Compose is known
 * by its User-Agent; a version without one finds no tasks. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_COMPOSE_CLIENT_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_COMPOSE_CLIENT_H

#include <jansson.h>

struct docker_container;
struct docker_request;

/* Return true if @q comes from Compose and lists one project, of which Compose itself has created
 * none of the @n containers in @all. */
bool compose_client_sees_tasks(const struct docker_request *q, const struct docker_container *all,
                               size_t n);

/* Add Compose's labels to the @labels of @container, if that is a current task of a service. */
void compose_client_add_labels(const struct docker_container *container, json_t *labels);

/* If @q comes from Compose and is about a task, refuse it and return true. */
bool compose_client_refuse(struct docker_request *q);

#endif
