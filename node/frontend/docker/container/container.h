/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container - converts a container between Docker's JSON and our spec. Loop thread.
 *
 * Readers take the body of a create, and add to a spec that the caller releases, also on failure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_H

#include "node/frontend/docker/common/find.h"
#include "node/frontend/docker/common/swarm_json.h"

/* Go through a JSON list, which may be NULL. */
#define JSON_EACH(item, list)                                                                      \
    for (size_t item##_at = 0; ((item) = json_array_get(list, item##_at)); item##_at++)

/* The readers of a request below take a zeroed @err. A value of the wrong type sets it without
 * failing the reader (swarm_json.h), so the caller checks err->code at the end. */

/* --- container_config.c: the process, its limits and its rights ------------------------------- */

/* Read them. What cannot be honoured is added to the list @warnings. */
int docker_config_read(const json_t *body, struct spec *spec, json_t *warnings, struct err *err);

/* The limits alone, from a HostConfig. Those that it lacks stay. */
void docker_limits_read(const json_t *host, struct resources *limits, struct err *err);

/* Config of @spec, with HostConfig in it. */
json_t *docker_config_show(const struct spec *spec);

/* The bytes of "64m"; -1: it is not a size. */
int64_t docker_size(const char *text);

/* --- container_mounts.c ----------------------------------------------------------------------- */

/* Read the mounts, with the volumes that @image declares. The VolumeOptions of volumes that need
 * more than a name to be created are added to the object @volumes, by name. */
int docker_mounts_read(struct docker_request *q, const struct image_record *image,
                       struct spec *spec, json_t *volumes, json_t *warnings, struct err *err);

/* Put the container of @spec on the node of @other. ERR_INVALID if it mounts a path or device of
 * this node, and that is another one. */
int docker_place_with(struct daemon *d, const struct docker_container *other, struct spec *spec,
                      struct err *err);

/* Mounts of container @c, with the slot volumes of its task. */
json_t *docker_mounts_of(struct daemon *d, const struct docker_container *c);

/* --- container_shared.c ----------------------------------------------------------------------- */

/* Read "container:NAME" as the network, PID or IPC mode. Call it after the mounts are read. */
int docker_shared_read(struct docker_request *q, struct spec *spec, struct err *err);

/* --- container_network.c ---------------------------------------------------------------------- */

/* Read the networks, links and ports. */
int docker_networks_read(struct docker_request *q, struct spec *spec, struct err *err);

/* Add the network with the name or id @text, as @endpoint says. */
int docker_endpoint_read(struct docker_request *q, const char *text, const json_t *endpoint,
                         struct spec *spec, struct err *err);

/* Add to @warnings the settings of @endpoint that have no effect. */
void docker_endpoint_warn(const json_t *endpoint, json_t *warnings);

/* Where a standalone container is attached to the network @name, or NULL. Borrowed. */
struct attachment *docker_attachment(const struct spec *spec, const char *name);

/* "host" or "none" for a container with that network mode; else NULL. */
const char *docker_network_mode(const struct docker_container *c);

/* NetworkSettings. @exposed is Config.ExposedPorts. */
json_t *docker_networks_show(struct daemon *d, const struct docker_container *c, json_t *exposed);

/* --- top.c ------------------------------------------------------------------------------------ */

/* The handler of GET /containers/{id}/top. */
void docker_top(struct docker_request *q);

/* --- container_health.c ----------------------------------------------------------------------- */

/* Config.Healthcheck of @check; NULL if it checks nothing. */
json_t *docker_healthcheck_show(const struct health_spec *check);

/* State.Health of @c, which @runs or not; NULL if it has no check. */
json_t *docker_health_show(const struct docker_container *c, bool runs);

/* --- container_inspect.c ---------------------------------------------------------------------- */

/* "created", "running", "paused", "restarting", "exited"; "dead" while its node is down. */
const char *docker_container_status(struct daemon *d, const struct docker_container *c);

/* Add SizeRw and SizeRootFs to @json, if @c was measured. */
void docker_size_show(const struct docker_container *c, json_t *json);

/* All that `docker inspect` shows. @image may be NULL. */
json_t *docker_container_show(struct daemon *d, const struct docker_container *c,
                              const struct image_record *image);

#endif
