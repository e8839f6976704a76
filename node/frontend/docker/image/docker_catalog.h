/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_catalog - presents the images of all nodes that are up as one image store.
 *
 * An image's id is the digest of its manifest. A request about images has a "catalog" (struct
 * docker_catalog) as its state, which lists the nodes and the images that each of them has. If a
 * step fails, the request is answered with the error. Loop thread.
 *
 * Call docker_catalog_new() first, then docker_catalog_list(), and then docker_catalog_describe()
 * if you need the details. The last two ask the nodes and then call @then. A "copy" is one name of
 * an image on one node.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_IMAGE_DOCKER_CATALOG_H
#define WHERRY_NODE_FRONTEND_DOCKER_IMAGE_DOCKER_CATALOG_H

#include "node/frontend/docker/common/docker_transfer.h"

/* The image store needs a name for every image. Names with this prefix are shown as <none>. */
#define DOCKER_UNTAGGED "wherry.invalid/untagged:"

/* One name of an image on one node. */
struct image_copy {
    const struct node *node;
    struct image_info info;
    /* docker_catalog_describe() fills this in, but only in the first copy of each image. */
    struct image_record details;
    bool chosen; /* for the handler's use, such as to select copies to remove */
};

/* Receives the result of docker_catalog_job(): @err on failure, or else the final progress @done.
 */
typedef void (*docker_job_cb)(struct docker_request *q, const struct err *err,
                              const struct job_progress *done);

struct docker_catalog {
    struct docker_transfer transfer; /* transfer.node does the work; it is nodes[0] at first */
    struct node *nodes;              /* the nodes that can store images, this node first */
    size_t nodes_n;
    struct image_copy *copies; /* grouped by node, otherwise unsorted */
    size_t copies_n;

    /* For the handler's use. */
    json_t *names;            /* an array of the full image names that the request works on */
    json_t *result;           /* an array in which to collect the response */
    size_t at;                /* the handler's position in @names or @nodes */
    int64_t bytes;            /* a byte count or an offset */
    bool shows_progress;      /* docker_catalog_job() sends the job's progress to the client */
    char save[40], build[40]; /* the ids of an image save and a build to cancel when @q ends */

    /* Private. */
    size_t asked, next;
    bool streams;
    char seen[160];
    char job_node[64];
    docker_step_cb then, after_spread;
    docker_job_cb on_job;
};

/* Create a catalog without copies as the state of @q, and return it. */
struct docker_catalog *docker_catalog_new(struct docker_request *q);

/* Ask the nodes for their copies. Nodes that do not answer are left out. */
void docker_catalog_list(struct docker_request *q, docker_step_cb then);

/* Fill in the details of each image. The details stay zeroed if the entry is not an image, or has
 * been removed in the meantime. */
void docker_catalog_describe(struct docker_request *q, docker_step_cb then);

/* Return the best copy for @text, which is a name, an id or the first digits of an id. If no image
 * matches, or several do, answer @q with an error and return NULL. */
struct image_copy *docker_catalog_find(struct docker_request *q, const char *text);

/* Return true if the name of @copy is an ordinary tagged name, and not a name by digest or a
 * DOCKER_UNTAGGED name. */
bool docker_catalog_is_tag(const struct image_copy *copy);

/* Return a new, sorted list of the names of image @digest, as Docker writes them. With @tags these
 * are the names that have a tag, and otherwise the names by digest. */
json_t *docker_catalog_names(const struct docker_catalog *c, const char *digest, bool tags);

/* Return how many containers on all nodes are made from image @digest. */
int64_t docker_catalog_users(const struct docker_catalog *c, const char *digest);

/* Return the short form of @name (borrowed): "nginx:1" for "docker.io/library/nginx:1". */
const char *docker_catalog_familiar(const char *name);

/* Append the full name of @repository with @tag, which may be a digest or "", to the catalog's
 * @names. If @repository is NULL, append a new DOCKER_UNTAGGED name. If the name is invalid, answer
 * @q with an error and return false. */
bool docker_catalog_name(struct docker_request *q, const char *repository, const char *tag);

/* Append all tagged names of @repository to c->names. Returns false if there are none, or if
 * @repository includes a tag or a digest. */
bool docker_catalog_name_tags(struct docker_catalog *c, const char *repository);

/* Return item @i of c->names (borrowed), or NULL if @i is past the end. */
char *docker_catalog_name_at(const struct docker_catalog *c, size_t i);

/* --- image_jobs_and_tag_sync.c --- */

/* Send @json to the client as a line of progress. Takes ownership of @json. Call
 * docker_request_watch() first. If this returns false, wait for on_room before sending more. */
bool docker_catalog_say(struct docker_request *q, json_t *json);

/* End @q with the error @err. If progress has been sent already, the error is sent as its last
 * line, and otherwise as an HTTP error response. */
void docker_catalog_fail(struct docker_request *q, const struct err *err);

/* Call the API method @verb, which starts an image job on @node. Call @cb when the job has ended.
 */
void docker_catalog_job(struct docker_request *q, const char *node, const char *verb,
                        const void *request, docker_job_cb cb);

/* List the copies again, and update the tags in the catalog's @names on every node where they still
 * point to an older image. Otherwise those nodes would run the old image, and a deploy could choose
 * it because more nodes have it. Call this after setting the tags on the transfer's node. */
void docker_catalog_spread(struct docker_request *q, docker_step_cb then);

#endif
