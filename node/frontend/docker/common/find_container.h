/* SPDX-License-Identifier: Apache-2.0 */
/*
 * find_container - finds the cluster's containers by the ids and names that Docker's clients use.
 *
 *     what it is                            name           kept
 *     a task of a service                   shop_web.2.ID  in the state
 *     made by `docker run`                  as given       in the state: a service with one task
 *     a machine's own (standalone.h)        as given       by its node, which is asked
 *
 * A task also answers to "shop.web.2", to its service's container_name or else to "shop-web-2", and
 * to its host name.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_FIND_CONTAINER_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_FIND_CONTAINER_H

#include "node/frontend/docker/common/request.h"

#define DOCKER_NAME_LABEL "wherry.container-name" /* shows docker_container_alias() */
/* Repeats SOLO_NODE_LABEL where that only reports the node, so a copy is not pinned there. */
#define DOCKER_SCHEDULED_LABEL "wherry.scheduled-on"

struct docker_container {
    char id[DOCKER_ID_TEXT];
    char name[256];                   /* without the slash */
    char node[64];                    /* with @local, names it in API methods; "": none yet */
    char local[256];                  /* "t42", "c-cache"; without a node its name */
    struct task task;                 /* its id is 0 for a machine's own, and without a node */
    struct spec spec;                 /* of a machine's own: only the image */
    struct container_info info;       /* what its node said to docker_list(); else state is NULL */
    struct container_details details; /* only in `docker inspect` */
    bool measured;
    int64_t size_bytes; /* of its writable layer */
    int64_t image_bytes;
};

/* The id of row @number of a @kind ("task", "service", "node", "network"), the same on all
 * nodes. */
void docker_id(struct daemon *d, const char *kind, int64_t number, char out[DOCKER_ID_TEXT]);

/* Fill @ret with the container of @task. */
void docker_container_of(struct daemon *d, const struct task *task, struct docker_container *ret);

/* Free what it owns. */
void docker_container_release(struct docker_container *c);

/* The container_name that its Compose file gives a task, or NULL. Borrowed. */
const char *docker_container_alias(const struct docker_container *c);

/* Its labels as an object, with those that Swarm gives a task. */
json_t *docker_container_labels(struct daemon *d, const struct docker_container *c);

/* Fill @ret with the container of the state that has @text as its name or id. ERR_NOTFOUND. */
int docker_find_now(struct docker_request *q, const char *text, struct docker_container *ret,
                    struct err *err);

/* Set q->container to the one that has @text as its id, its name or the beginning of its id, and
 * call @cb, perhaps at once. If the caller sees none, or several, @q is answered instead. */
void docker_find(struct docker_request *q, const char *text, docker_step_cb cb);

/* @all is borrowed until @q is over or searches again. */
typedef void (*docker_list_cb)(struct docker_request *q, const struct docker_container *all,
                               size_t n);

/* All containers that the caller sees, after asking every node that is up. */
void docker_list(struct docker_request *q, docker_list_cb cb);

/* The same with their sizes, where their nodes report them (container_sizes.c). */
void docker_list_measured(struct docker_request *q, docker_list_cb cb);

/* True if @c, whose node reports @state, is only stopped to sleep. It counts as running, because a
 * proxy that reads this API would otherwise drop the route that wakes it. */
bool docker_container_sleeps(const struct docker_container *c, const char *state);

#endif
