/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_container - finds the cluster's containers by the ids and names that Docker's clients use.
 *
 *     kind of container                     name           where it is recorded
 *     a task of a service                   shop_web.2.ID  in the cluster's state
 *     made by `docker run`                  as given       in the state, as a service with one task
 *     local to a machine (standalone.h)     as given       only on its node, which must be asked
 *
 * A task can also be found by "shop.web.2", by its host name, and by its service's container_name.
 * If the service has no container_name, Compose's default name "shop-web-2" works instead.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_CONTAINER_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_DOCKER_CONTAINER_H

#include "node/frontend/docker/common/docker_request.h"

#define DOCKER_NAME_LABEL "wherry.container-name" /* its value is docker_container_alias() */
/* This label has the same value as SOLO_NODE_LABEL if the scheduler, not the user, chose the
 * container's node. A new container that is created with both labels is not pinned to that node. */
#define DOCKER_SCHEDULED_LABEL "wherry.scheduled-on"

struct docker_container {
    char id[DOCKER_ID_TEXT];
    char name[256];   /* without the slash */
    char node[64];    /* the name of its node; "" if it has no node yet */
    char local[256];  /* its id on @node ("t42", "c-cache"), or else its name */
    struct task task; /* task.id is 0 if it is machine-local or has no node */
    struct spec spec; /* a machine-local container has only spec.image */
    /* What its node reported to docker_container_list_all(). Without a report, info.state is NULL.
     */
    struct container_info info;
    struct container_details details; /* set only for `docker inspect` */
    bool measured;                    /* docker_container_list_measured() has set @size_bytes */
    int64_t size_bytes;               /* the size of its writable layer */
    int64_t image_bytes;              /* the size of its image, unpacked if that is known */
};

/* Write to @out the Docker id of the object of @kind ("task", "service", "node", "network") whose
 * row id is @number. All nodes compute the same id. */
void docker_container_id(struct daemon *d, const char *kind, int64_t number,
                         char out[DOCKER_ID_TEXT]);

/* Fill @ret with the container of @task. */
void docker_container_of(struct daemon *d, const struct task *task, struct docker_container *ret);

/* Free what @c owns. */
void docker_container_release(struct docker_container *c);

/* Return the container_name (borrowed) that the Compose file gives the task @c, or NULL. */
const char *docker_container_alias(const struct docker_container *c);

/* Return the labels of @c as a new JSON object, including the labels that Swarm gives a task. */
json_t *docker_container_labels(struct daemon *d, const struct docker_container *c);

/* Fill @ret with the container whose name or id is @text. Searches only the cluster's state and
 * asks no node. Returns ERR_NOTFOUND if there is no such container. */
int docker_container_find_now(struct docker_request *q, const char *text,
                              struct docker_container *ret, struct err *err);

/* Set q->container to the container whose id, name or id prefix is @text, and call @cb, perhaps
 * before returning. If the client may see no such container, or several, answer @q with an error
 * instead. */
void docker_container_find(struct docker_request *q, const char *text, docker_step_cb cb);

/* Receives the @n containers that were found. @all is valid until @q ends or searches again. */
typedef void (*docker_list_cb)(struct docker_request *q, const struct docker_container *all,
                               size_t n);

/* Ask every node that is up, then call @cb with all containers that the client may see. */
void docker_container_list_all(struct docker_request *q, docker_list_cb cb);

/* Like docker_container_list_all(), but also fill in the size of each container whose node reports
 * a size (container_sizes.c). */
void docker_container_list_measured(struct docker_request *q, docker_list_cb cb);

/* Return true if @c, whose node reports @state, was stopped only because it is idle, and will start
 * again when traffic arrives. Such a container is shown as running, because a proxy that reads this
 * API would otherwise stop sending it that traffic. */
bool docker_container_sleeps(const struct docker_container *c, const char *state);

#endif
