/* SPDX-License-Identifier: Apache-2.0 */
/* apply_sidecars - pass a change of a service on to its sidecars (store/spec/sidecars.h). */
#ifndef WHERRY_STORE_APPLY_SERVICE_APPLY_SIDECARS_H
#define WHERRY_STORE_APPLY_SERVICE_APPLY_SIDECARS_H

#include "store/apply/apply.h"

/*
 * Give @sidecar the replica count of @partner, the service that it is part of. If the count
 * changes, this writes the row of @sidecar and an event.
 */
void sidecar_follow_count(struct apply *apply, struct service *sidecar,
                          const struct service *partner);

/* Give every sidecar of @partner the replica count of @partner. */
void sidecars_follow_count(struct apply *apply, const struct service *partner);

/* Fail with ERR_INVALID if @service is a sidecar and @replicas differs from its current count. */
int sidecar_check_scale(const struct service *service, int64_t replicas, struct err *err);

#endif
