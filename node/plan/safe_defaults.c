/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/safe_defaults.h"

#include "base/base.h"
#include "cluster/api/api.h"
#include "store/store.h"

bool safe_defaults_are_on(struct store *store, const struct deploy_request *request)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    store_get(store, TABLE_CLUSTER, 1, &cluster);
    return request->safe_defaults || (cluster.safe_deploys && request->files.is_whole);
}

static void apply_to_service(struct deploy_spec *service)
{
    struct spec *spec = &service->spec;
    /* Work that runs once must neither overlap nor be repeated. */
    if (mode_is_job(spec->mode) || spec->restart.condition == RESTART_NONE)
        return;
    if (spec->update.failure == FAILURE_PAUSE && !service->asks_to_pause)
        spec->update.failure = FAILURE_ROLLBACK;
    /* A manifest's strategy always gives the order. */
    if (*str_or_empty(spec->lifecycle.pod.namespace) || spec->stops_first)
        return;
    spec->update.prefers_start_first = spec->update.order == ORDER_STOP_FIRST;
    spec->rollback.prefers_start_first =
        spec->rollback.order == ORDER_STOP_FIRST && !service->rolls_back_stop_first;
}

void safe_defaults_apply(struct store *store, struct deploy_request *request)
{
    const bool are_on = safe_defaults_are_on(store, request);
    for (size_t i = 0; i < request->services_n && are_on; i++)
        apply_to_service(&request->services[i]);
}
