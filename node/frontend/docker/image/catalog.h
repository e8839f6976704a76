/* SPDX-License-Identifier: Apache-2.0 */
/*
 * catalog - the images of all nodes that are up, as one store.
 *
 * An image's id is the digest of its manifest. A request about images has a struct docker_catalog
 * as its state. A step that fails answers the request. Loop thread.
 *
 * Call docker_catalog_new() first, then docker_catalog_list(), and then docker_catalog_describe()
 * if you need the details. These two ask the nodes and continue in @then. A "copy" is one name of
 * an image on one node.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_CATALOG_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_CATALOG_H

#include "node/frontend/docker/common/archive_transfer.h"

/* The image store needs a name for every image. Names with this prefix are shown as <none>. */
#define DOCKER_UNTAGGED "wherry.invalid/untagged:"

/* One name of an image on one node. */
struct image_copy {
    const struct node *node;
    struct image_info info;
    struct image_record details; /* of an image's first copy, after docker_catalog_describe() */
    bool chosen;                 /* the handler's */
};

/* Either @err is set, or @done is. */
typedef void (*docker_job_cb)(struct docker_request *q, const struct err *err,
                              const struct job_progress *done);

struct docker_catalog {
    struct docker_transfer transfer; /* its node is where the work is done: at first nodes[0] */
    struct node *nodes;              /* that have images, this node first */
    size_t nodes_n;
    struct image_copy *copies; /* by node, in no order */
    size_t copies_n;

    /* The handler's. */
    json_t *names;  /* a list of full names */
    json_t *result; /* a list */
    size_t at;
    int64_t bytes;
    bool shows_progress;
    char save[40], build[40]; /* ids of what is given up when the request ends */

    /* Private. */
    size_t asked, next;
    bool streams;
    char seen[160];
    char job_node[64];
    docker_step_cb then, after_spread;
    docker_job_cb on_job;
};

/* Give @q its state, still without copies. */
struct docker_catalog *docker_catalog_new(struct docker_request *q);

/* Ask the nodes for their copies. Those that do not answer are left out. */
void docker_catalog_list(struct docker_request *q, docker_step_cb then);

/* Fill in the details. They stay zeroed for what is no image, or has gone meanwhile. */
void docker_catalog_describe(struct docker_request *q, docker_step_cb then);

/* Return the best copy for @text, which is a name, an id or the first digits of an id. If no image
 * matches, or several do, answer @q with an error and return NULL. */
struct image_copy *docker_catalog_find(struct docker_request *q, const char *text);

/* True when @copy's name is one with a tag, as users give them. */
bool docker_is_tag(const struct image_copy *copy);

/* Return a new, sorted list of the names of image @digest, as Docker writes them. With @tags these
 * are the names that have a tag, and otherwise the names by digest. */
json_t *docker_catalog_names(const struct docker_catalog *c, const char *digest, bool tags);

/* Return how many containers on all nodes are made from image @digest. */
int64_t docker_catalog_users(const struct docker_catalog *c, const char *digest);

/* "nginx:1" of "docker.io/library/nginx:1". */
const char *docker_familiar(const char *name);

/* Append the full name of @repository with @tag, which may be a digest or "", to the names. With
 * NULL a new DOCKER_UNTAGGED one. False: @q was refused. */
bool docker_catalog_name(struct docker_request *q, const char *repository, const char *tag);

/* Append all tags of @repository to the names. False: it has none, or is more than a repository. */
bool docker_catalog_name_tags(struct docker_catalog *c, const char *repository);

/* Name number @i, borrowed; NULL behind the last. */
char *docker_catalog_name_at(const struct docker_catalog *c, size_t i);

/* --- catalog_operations.c --- */

/* Send @json, which is taken, as a line of progress. @q must be watched. False: wait for
 * on_room. */
bool docker_catalog_say(struct docker_request *q, json_t *json);

/* End @q with @err: as its status, or inside the progress once that has begun. */
void docker_catalog_fail(struct docker_request *q, const struct err *err);

/* Call @verb, which begins an image job on @node, and follow that to its end. */
void docker_catalog_job(struct docker_request *q, const char *node, const char *verb,
                        const void *request, docker_job_cb cb);

/* Call this after the names were set on the transfer's node. It moves them on the nodes where they
 * still point to older images, because those nodes would run the old image and outvote the new one
 * in a deploy. Then it lists the copies again. */
void docker_catalog_spread(struct docker_request *q, docker_step_cb then);

#endif
