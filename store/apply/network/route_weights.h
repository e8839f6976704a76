/* SPDX-License-Identifier: Apache-2.0 */
/*
 * route_weights - store the traffic weights that 'wherry ingress weight' and
 * 'wherry ingress promote' set.
 *
 * A "route" is a host name and path that the ingress sends to a service, and its "weight" is the
 * service's share of those requests. The weights that these commands set are "overrides": they
 * replace the weights in the service's spec until the next deploy. From feature level 10 (the
 * version of the stored state that all nodes support) they are kept in the service's row, beside
 * the spec. Below that level they are written into the spec, and so into revisions.
 */
#ifndef WHERRY_STORE_APPLY_NETWORK_ROUTE_WEIGHTS_H
#define WHERRY_STORE_APPLY_NETWORK_ROUTE_WEIGHTS_H

#include <stddef.h>
#include <stdint.h>

struct apply;
struct change_stack_deploy;
struct route_spec;
struct service;
struct spec;

/* Set the weight of @route, a route of @service, to @weight. The caller writes the service's row.
 */
void route_weights_set(struct apply *apply, struct service *service, struct route_spec *route,
                       int64_t weight);

/* Delete the overrides of the services that @deploy names, and the overrides that other services
 * have for the same host and path. @services are the @n services of the stack. Rows that change are
 * written. */
void route_weights_reset(struct apply *apply, const struct change_stack_deploy *deploy,
                         struct service *services, size_t n);

/* Give @old, the spec that @service rolls back to, the weights of the current spec. A weight only
 * makes sense beside the weights of the other services, which do not roll back, and revisions
 * written by Wherry 0.9.0 can contain overrides. */
void route_weights_keep(struct apply *apply, const struct service *service, struct spec *old);

#endif
