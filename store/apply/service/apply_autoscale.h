/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_autoscale - keep the replica count of an autoscaled service valid during deploys, rollbacks
 * and manual scaling. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_SERVICE_APPLY_AUTOSCALE_H
#define WHERRY_STORE_APPLY_SERVICE_APPLY_AUTOSCALE_H

#include "store/apply/apply.h"

/* Refuse (ERR_INVALID) spec->autoscale if it is malformed or cannot work with the rest of @spec. */
int apply_autoscale_validate(const struct spec *spec, const char *object, struct err *err);

/* If @spec is autoscaled, set its replica count to the current count of @service, clamped to the
 * min and max of @spec. Call this before a deploy or rollback gives @spec to @service. Updates
 * service->autoscale, but does not write the row. */
void apply_autoscale_keep_count(const struct apply *apply, struct service *service,
                                struct spec *spec);

/* Record in service->autoscale that a user is scaling @service to @replicas. Fails with ERR_INVALID
 * if @replicas is outside the service's autoscaling range. */
int apply_autoscale_set_manually(const struct apply *apply, struct service *service,
                                 int64_t replicas, struct err *err);

#endif
