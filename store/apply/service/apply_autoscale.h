/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_autoscale - keep the replica count of an autoscaled service valid during deploys, rollbacks
 * and manual scaling. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_SERVICE_APPLY_AUTOSCALE_H
#define WHERRY_STORE_APPLY_SERVICE_APPLY_AUTOSCALE_H

#include "store/apply/apply.h"

/* Refuse (ERR_INVALID) spec->autoscale if it is malformed or cannot work with the rest of @spec. */
int autoscale_validate(const struct spec *spec, const char *object, struct err *err);

/* @service is about to get @spec by a deploy or rollback. If that is autoscaled, give it the
 * current count, moved into its range. Updates service->autoscale, but does not write the row. */
void autoscale_keep_count(const struct apply *apply, struct service *service, struct spec *spec);

/* A user is about to scale @service to @replicas: note that in service->autoscale. ERR_INVALID if
 * it is outside the service's range. */
int autoscale_set_manually(const struct apply *apply, struct service *service, int64_t replicas,
                           struct err *err);

#endif
