/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_inventory - read the containers, images, volumes and networks of this machine's Docker
 * through the `docker` command.
 *
 * That command takes care of DOCKER_HOST, contexts and API versions. Objects are those of `docker
 * inspect` (Docker Engine API). A missing field, or one of another type, reads as empty. Nothing
 * here changes anything in Docker. Blocking; one thread.
 */
#ifndef WHERRY_CLI_IMPORT_DOCKER_INVENTORY_H
#define WHERRY_CLI_IMPORT_DOCKER_INVENTORY_H

#include <jansson.h>
#include <stdbool.h>

struct buf;
struct err;

#define LABEL_PROJECT "com.docker.compose.project"
#define LABEL_STACK   "com.docker.stack.namespace"

/* Go through the objects of a JSON array, which may be NULL. */
#define JSON_EACH(item, array)                                                                     \
    for (size_t item##_at = 0; ((item) = json_array_get(array, item##_at)); item##_at++)

/* Arrays of objects. The last two are NULL unless the machine manages a Swarm. */
struct docker {
    json_t *containers;
    json_t *images;
    json_t *volumes;
    json_t *networks;
    json_t *services;
    json_t *configs;
};

/* Fill the zeroed @docker. Release it after a failure too. */
int docker_read(struct docker *docker, struct err *err);

/* Free what @docker holds. */
void docker_release(struct docker *docker);

/* The value at @path ("Config/Labels/a.b") in @object, or NULL. Borrowed. */
json_t *inspected_get(const json_t *object, const char *path);

/* The text at @path, or "". */
const char *inspected_text(const json_t *object, const char *path);

/* The first object of @array that has @text at @path, or NULL. */
json_t *inspected_find(const json_t *array, const char *path, const char *text);

/* True while @container runs, is paused or restarts. */
bool docker_runs(const json_t *container);

/* The Compose project or Swarm stack of @container; "" for none, and for `compose run`'s. */
const char *docker_project_of(const json_t *container);

/* Its service, as the Compose file calls it. */
const char *docker_service_of(const json_t *container);

/* @name without "@stack_" in front. */
const char *docker_short_name(const char *stack, const char *name);

/* Append the content of the Swarm's config @name to @out. False when there is none. */
bool docker_config(const struct docker *docker, const char *name, struct buf *out);

/* The same for a secret. Only a container that runs with it on this machine gives it out. */
bool docker_secret(const struct docker *docker, const char *name, struct buf *out);

#endif
