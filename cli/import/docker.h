/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker - read the containers, images, volumes and networks of this machine's Docker
 * through the `docker` command.
 *
 * That command takes care of DOCKER_HOST, contexts and API versions. Each object is the JSON that
 * `docker inspect` prints (Docker Engine API). A field that is missing or has an unexpected type
 * reads as empty. Nothing here changes anything in Docker. Blocking; one thread.
 */
#ifndef WHERRY_CLI_IMPORT_DOCKER_H
#define WHERRY_CLI_IMPORT_DOCKER_H

#include <jansson.h>

struct buf;
struct err;

#define LABEL_PROJECT "com.docker.compose.project"
#define LABEL_STACK   "com.docker.stack.namespace"

/* Loop over the objects of a JSON array, which may be NULL. */
#define JSON_EACH(item, array)                                                                     \
    for (size_t item##_at = 0; ((item) = json_array_get(array, item##_at)); item##_at++)

/* Each field is a JSON array of objects. @services and @configs are NULL unless the machine is a
 * Swarm manager. */
struct docker {
    json_t *containers;
    json_t *images;
    json_t *volumes;
    json_t *networks;
    json_t *services;
    json_t *configs;
};

/* Query Docker and fill the zeroed @docker. Call docker_release() afterwards, even after a failure.
 */
int docker_read(struct docker *docker, struct err *err);

/* Free what @docker holds. */
void docker_release(struct docker *docker);

/* Return the value at @path ("Config/Labels/a.b") in @object, or NULL. The value still belongs to
 * @object. */
json_t *inspected_get(const json_t *object, const char *path);

/* Return the string at @path in @object, or "" if there is none. */
const char *inspected_text(const json_t *object, const char *path);

/* Return the first object of @array that has @text at @path, or NULL. */
json_t *inspected_find(const json_t *array, const char *path, const char *text);

/* Return true if @container is running, paused or restarting. */
bool docker_runs(const json_t *container);

/* Return the name of @container without its leading slash. */
const char *docker_name_of(const json_t *container);

/* Return the settings that @container has in @network, or NULL if it is not in that network. */
json_t *docker_endpoint(const json_t *container, const json_t *network);

/* Return the IPAM settings of the first IPv4 subnet of @network, or with @six of its first IPv6
 * subnet. Returns NULL if it has none. */
json_t *docker_subnet(const json_t *network, bool six);

/* Return the name of the bridge device of @network, or NULL if it has none. The caller frees it. */
char *docker_bridge_of(const json_t *network);

/* Return true if this process sees the bridge of @network. It does not if Docker is rootless, or
 * runs on another machine. */
bool docker_bridge_is_here(const json_t *network);

/* Return true if @container runs Traefik. */
bool docker_runs_traefik(const json_t *container);

/* Return the name of the Compose project or Swarm stack of @container. Returns "" if the container
 * belongs to neither, or was started by `docker compose run`. */
const char *docker_project_of(const json_t *container);

/* Return the name that the service of @container has in the Compose file. */
const char *docker_service_of(const json_t *container);

/* Return @name without the prefix "@stack_", if it has that prefix. */
const char *docker_short_name(const char *stack, const char *name);

/* Append the content of the Swarm's config @name to @out. Returns false if there is no such config.
 */
bool docker_config(const struct docker *docker, const char *name, struct buf *out);

/* Append the content of the Swarm's secret @name to @out. The content is read from a running
 * container on this machine that mounts the secret. Returns false if there is no such container. */
bool docker_secret(const struct docker *docker, const char *name, struct buf *out);

#endif
