/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_spec - a service's spec as Docker's ServiceSpec, and back.
 *
 * Clients change a service by reading all of it and writing all of it back, and each side has
 * settings that the other lacks. So the document is handled part by part:
 *
 *  - A part that comes back as it was shown leaves the spec alone, and so do the settings that
 *    Docker has no word for: routes, probes, hooks, schedules.
 *  - A plain part that would read back differently from how it was written is kept in spec.swarm:
 *    the service's own labels, "node.role==manager", "CAP_" before a capability.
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

/* Whose spec it is, and for which client. */
struct swarm_scope {
    struct daemon *daemon;
    const char *stack;
    const char *service;
    int version; /* of the API: 41 for 1.41. A client drops the fields of later ones. */
};

/* @spec as a new ServiceSpec. */
json_t *swarm_spec_show(const struct swarm_scope *scope, const struct spec *spec);

/* Fill the zeroed @deploy with the service that @given makes of @stored (NULL: a new one), and with
 * the volumes and the network that it still needs. Settings without effect are appended to the
 * array @warnings. The caller releases @deploy, also after a failure. */
int swarm_spec_take(const struct swarm_scope *scope, json_t *given, const struct spec *stored,
                    struct deploy_request *deploy, json_t *warnings, struct err *err);

/* The ports of @spec as a new array; with @picked also the numbers that the cluster picked. */
json_t *swarm_ports(const struct spec *spec, bool picked);

/* Read a volume's options from the path @options of @json, and check them and the path @driver. */
void swarm_volume_options(json_t *json, const char *driver, const char *options, struct pair **list,
                          size_t *n, struct err *err);

/* Generic resources as a new array. */
json_t *swarm_resources(const struct resource *resources, size_t n);

#endif
