/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_spec - converts Wherry's description of a service (struct spec) to and from Docker's
 * ServiceSpec.
 *
 * Clients change a service by reading all of it and writing all of it back, and each side has
 * settings that the other lacks. So each setting ("part") is handled separately:
 *
 *  - If a client sends a part back unchanged, the spec is not changed. Settings that Docker lacks
 *    (routes, probes, hooks, schedules) are also kept.
 *  - If a simple part would be shown differently from how it was written, the client's JSON is
 *    kept in spec.swarm. Examples are the service's own labels, "node.role==manager", and "CAP_"
 *    before a capability.
 *
 * Reads the store, changes nothing. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_SWARM_SWARM_SPEC_H
#define WHERRY_NODE_FRONTEND_DOCKER_SWARM_SWARM_SPEC_H

#include "cluster/api/swarm_fields.h"
#include "node/frontend/docker/common/swarm_json.h"
#include "store/store.h"

struct daemon;
struct deploy_request;

/* The service whose spec is converted, and the API version of the client. */
struct swarm_scope {
    struct daemon *daemon;
    const char *stack;
    const char *service;
    int version; /* 41 for API 1.41; a client drops the fields that later versions added */
    const struct caller *caller;
};

/* Return @spec as a new ServiceSpec in JSON. */
json_t *swarm_spec_show(const struct swarm_scope *scope, const struct spec *spec);

/* Apply the client's ServiceSpec @given to a copy of @stored, which is NULL for a new service. Fill
 * the zeroed @deploy with the resulting service, and with the volumes and the network that the
 * service still needs. For each setting without effect, append a warning to the array @warnings.
 * The caller releases @deploy, also after a failure. */
int swarm_spec_take(const struct swarm_scope *scope, json_t *given, const struct spec *stored,
                    struct deploy_request *deploy, json_t *warnings, struct err *err);

/* Return the ports of @spec as a new JSON array. Published port numbers that the cluster chose
 * automatically are included only if @picked is set. */
json_t *swarm_ports(const struct spec *spec, bool picked);

/* Replace *@list by the volume options at the JSON path @options in @json. Sets @err if an option
 * is invalid, or if the driver at the JSON path @driver is not "local". */
void swarm_volume_options(json_t *json, const char *driver, const char *options, struct pair **list,
                          size_t *n, struct err *err);

/* Return the @n @resources as a new JSON array of Swarm's generic resources. */
json_t *swarm_resources(const struct resource *resources, size_t n);

#endif
