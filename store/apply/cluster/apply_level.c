/* SPDX-License-Identifier: Apache-2.0 */
/* The level of changes that all members know. */
#include "store/apply/apply.h"
#include "store/apply/deploy/recording.h"
#include "store/apply/kept_names.h"
#include "store/apply/network/dns_claims.h"
#include "store/level.h"
#include "store/network/dns_claim.h"
#include "store/owner.h"

#include <inttypes.h>

int apply_level_raise(struct apply *apply, const struct change_level_raise *change, struct err *err)
{
    int active = store_level(apply->store);
    if (change->level <= active)
        return err_set(err, ERR_EXISTS, "the cluster is already at feature level %d", active);
    cleanup_of(cluster) struct cluster cluster = {0};
    if (store_get(apply->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return err_set(err, ERR_UNAVAILABLE, "no cluster exists yet");
    cluster.level = change->level;
    apply_put(apply, TABLE_CLUSTER, &cluster);
    if (active < OWNER_LEVEL && change->level >= OWNER_LEVEL)
        kept_names_migrate(apply);
    if (active < DEPLOY_RECORD_LEVEL && change->level >= DEPLOY_RECORD_LEVEL)
        recording_migrate(apply);
    if (active < DNS_CLAIM_LEVEL && change->level >= DNS_CLAIM_LEVEL)
        dns_claims_migrate(apply);
    apply_event(apply, "cluster", cluster.uuid,
                "feature level %" PRId64 " enabled: all nodes support it", cluster.level);
    return 0;
}
