/* SPDX-License-Identifier: Apache-2.0 */
/* apply_sidecars - pass a change of a service on to its sidecars (store/spec/sidecars.h). */
#ifndef WHERRY_STORE_APPLY_SERVICE_APPLY_SIDECARS_H
#define WHERRY_STORE_APPLY_SERVICE_APPLY_SIDECARS_H

#include "store/apply/apply.h"

/*
 * Give @sidecar the replica count of @partner, the service that it is part of. If the count
 * changes, this writes the row of @sidecar and an event.
 */
void apply_sidecars_follow_one(struct apply *apply, struct service *sidecar,
                               const struct service *partner);

/* Give every sidecar of @partner the replica count of @partner. */
void apply_sidecars_follow_count(struct apply *apply, const struct service *partner);

/* Fail with ERR_INVALID if @service is a sidecar and @replicas differs from its current count. */
int apply_sidecars_check_scale(const struct service *service, int64_t replicas, struct err *err);

/* What a deploy is about to do to a service that may have sidecars. Everything is borrowed. */
struct pod_update {
    struct apply *apply;
    const struct change_stack_deploy *change;
    const struct service *stored; /* the stack's services, whose sidecars are not deployed yet */
    size_t stored_n;
    const struct service *partner; /* one of those, also not deployed yet */
    const struct spec *next;       /* the spec that it gets */
};

/* Return true if @update adds, removes or replaces a sidecar that its partner needs, before or
 * afterwards. Below POD_LEVEL, a removal does not count. */
bool pod_update_replaces(const struct pod_update *update);

/* Return the count of restarts for the next spec, which has the count that it would otherwise get.
 * Of the tasks that an unfinished rollout has left, it lets only those go on that have the right
 * sidecars. With @renews, all tasks are to be replaced anyway. */
int64_t pod_update_restarts(const struct pod_update *update, bool renews);

#endif
