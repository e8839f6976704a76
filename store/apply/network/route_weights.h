/* SPDX-License-Identifier: Apache-2.0 */
/*
 * route_weights - store the traffic weights that 'wherry ingress weight' and
 * 'wherry ingress promote' set.
 *
 * They override the spec's until the next deploy. From feature level 10 they are kept in the
 * service's row, beside the spec. Below it they are written into the spec, and so into revisions.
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

/* Give @route, which is one of @service's, the @weight. The caller writes the row. */
void route_weights_set(struct apply *apply, struct service *service, struct route_spec *route,
                       int64_t weight);

/* Delete the overrides at every address of the services that @deploy names, also those of other
 * services at the same address. @services are the stack's; changed rows are written. */
void route_weights_reset(struct apply *apply, const struct change_stack_deploy *deploy,
                         struct service *services, size_t n);

/* Give @old, the spec that @service rolls back to, the weights of the current spec. A weight only
 * makes sense beside those of the other services, which do not roll back, and revisions from 0.9.0
 * can contain overrides. */
void route_weights_keep(struct apply *apply, const struct service *service, struct spec *old);

#endif
