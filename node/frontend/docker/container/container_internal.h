/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_internal - converts a container between Docker's JSON and our spec. Loop thread.
 *
 * The _read functions take the body of POST /containers/create, and add to a spec that the caller
 * releases, also on failure. A create calls docker_config_read(), docker_mounts_read(),
 * docker_networks_read() and docker_shared_read(), in that order. The functions that return JSON
 * build parts of `docker inspect`, and the caller owns the result.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_INTERNAL_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_INTERNAL_H

#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/swarm_json.h"

/* Go through a JSON list, which may be NULL. */
#define JSON_EACH(item, list)                                                                      \
    for (size_t item##_at = 0; ((item) = json_array_get(list, item##_at)); item##_at++)

/* The readers of a request below take a zeroed @err. A value of the wrong type sets it without
 * failing the reader (swarm_json.h), so the caller checks err->code at the end. */

/* --- container_config.c: the process, its limits and its rights ------------------------------- */

/* Read the settings of the process, its limits and its rights from @body into @spec. Settings that
 * cannot be honoured are added to the list @warnings. */
int docker_config_read(const json_t *body, struct spec *spec, json_t *warnings, struct err *err);

/* Read only the CPU, memory and process limits from the HostConfig @host. A limit that @host does
 * not set keeps its value in @limits. */
void docker_limits_read(const json_t *host, struct resources *limits, struct err *err);

/* Return Docker's Config object for @spec, with the HostConfig inside it. */
json_t *docker_config_show(const struct spec *spec);

/* Return the bytes of a size such as "64m", or -1 if @text is not a size. */
int64_t docker_size(const char *text);

/* --- container_mounts.c ----------------------------------------------------------------------- */

/* Read the mounts, with the volumes that @image declares. The VolumeOptions of volumes that need
 * more than a name to be created are added to the object @volumes, by name. */
int docker_mounts_read(struct docker_request *q, const struct image_record *image,
                       struct spec *spec, json_t *volumes, json_t *warnings, struct err *err);

/* Constrain @spec to the node of the container @other, unless it is already. Otherwise, fail with
 * ERR_INVALID if @spec mounts a path or device of this node while @other is on a different node. */
int docker_place_with(struct daemon *d, const struct docker_container *other, struct spec *spec,
                      struct err *err);

/* Return the Mounts list of @c. It includes the slot volumes of its task: the anonymous and
 * per-replica volumes that stay with a replica when its task is replaced. */
json_t *docker_mounts_of(struct daemon *d, const struct docker_container *c);

/* --- container_shared_namespaces.c
 * ----------------------------------------------------------------------- */

/* Read "container:NAME" as the network, PID or IPC mode. Call it after the mounts are read. */
int docker_shared_read(struct docker_request *q, struct spec *spec, struct err *err);

/* --- container_network.c ---------------------------------------------------------------------- */

/* Read the networks, links and ports from the body of @q into @spec. */
int docker_networks_read(struct docker_request *q, struct spec *spec, struct err *err);

/* Attach @spec to the network with the name or id @text, unless it is attached already. @endpoint
 * is Docker's EndpointSettings. Fails with ERR_NOTFOUND if there is no such network. */
int docker_endpoint_read(struct docker_request *q, const char *text, const json_t *endpoint,
                         struct spec *spec, struct err *err);

/* Add to @warnings the settings of @endpoint that have no effect. */
void docker_endpoint_warn(const json_t *endpoint, json_t *warnings);

/* Return the entry for the network @name in the @spec of a standalone container, or NULL. It is
 * borrowed. */
struct attachment *docker_attachment(const struct spec *spec, const char *name);

/* Return "host" or "none" if @c has that network mode, and otherwise NULL. */
const char *docker_network_mode(const struct docker_container *c);

/* Return the NetworkSettings of @c. @exposed is its Config.ExposedPorts. */
json_t *docker_networks_show(struct daemon *d, const struct docker_container *c, json_t *exposed);

/* --- top.c ------------------------------------------------------------------------------------ */

/* The handler of GET /containers/{id}/top. */
void docker_top(struct docker_request *q);

/* --- container_health.c ----------------------------------------------------------------------- */

/* Return Config.Healthcheck for @check, or NULL if it checks nothing. */
json_t *docker_healthcheck_show(const struct health_spec *check);

/* Return the health that Docker's API shows for @task. Proxies route by it, so even without a
 * check, a task that hands over to others is unhealthy, and a replacement is starting until it
 * listens. */
enum task_health docker_health_of(struct daemon *d, const struct task *task);

/* Return State.Health of @c, or NULL if it has no check. @runs says whether @c is running. */
json_t *docker_health_show(struct daemon *d, const struct docker_container *c, bool runs);

/* --- container_inspect.c ---------------------------------------------------------------------- */

/* Return Docker's status of @c: "created", "running", "paused", "restarting" or "exited", or "dead"
 * while its node is down. */
const char *docker_container_status(struct daemon *d, const struct docker_container *c);

/* Add SizeRw and SizeRootFs to @json, if the sizes of @c are known (c->measured). */
void docker_size_show(const struct docker_container *c, json_t *json);

/* Return all that `docker inspect` shows for @c. @image may be NULL. */
json_t *docker_container_show(struct daemon *d, const struct docker_container *c,
                              const struct image_record *image);

#endif
