/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/service/apply_sidecars.h"

#include "base/base.h"
#include "store/spec/sidecars.h"

void sidecar_follow_count(struct apply *apply, struct service *sidecar,
                          const struct service *partner)
{
    if (sidecar->spec.replicas == partner->spec.replicas)
        return;
    cleanup_free char *title = service_title(sidecar);
    apply_event(apply, "service", title, "scaled from %" PRId64 " to %" PRId64 " with %s",
                sidecar->spec.replicas, partner->spec.replicas, partner->name);
    sidecar->spec.replicas = partner->spec.replicas;
    sidecar->updated_ms = apply->now_ms;
    stopped_slots_revise(sidecar, false);
    apply_put(apply, TABLE_SERVICE, sidecar);
}

void sidecars_follow_count(struct apply *apply, const struct service *partner)
{
    struct sidecars sidecars = sidecars_of(apply->store, partner);
    for (size_t i = 0; i < sidecars.n; i++)
        sidecar_follow_count(apply, &sidecars.items[i], partner);
    sidecars_release(&sidecars);
}

int sidecar_check_scale(const struct service *service, int64_t replicas, struct err *err)
{
    if (!service->spec.sidecar || replicas == service->spec.replicas)
        return 0;
    return err_set(err, ERR_INVALID,
                   "cannot scale service %s.%s: it is a sidecar; scale %s.%s instead",
                   service->stack, service->name, service->stack, service->spec.network_of);
}
