/* SPDX-License-Identifier: Apache-2.0 */
/* Stores an encrypted copy of the project files that a stack was last deployed from. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "store/level.h"

enum {
    SEAL_OVERHEAD_MAX = 64,
    SEALED_KEY_MAX = 128,
};

int stored_project_set(struct apply *apply, struct stack *stack, const struct sealed_project *given,
                       struct err *err)
{
    if (given->data.data.len > STORED_PROJECT_MAX + SEAL_OVERHEAD_MAX ||
        given->key.data.len > SEALED_KEY_MAX)
        return err_set(
            err, ERR_TOOBIG,
            "the stack's project files are too large to store in the cluster (limit %d KiB)",
            STORED_PROJECT_MAX >> 10);
    cleanup_of(cluster) struct cluster cluster = {0};
    check(store_get(apply->store, TABLE_CLUSTER, 1, &cluster) == 0);
    if (store_level(apply->store) >= DEPLOY_RECORD_LEVEL && given->key.data.len > 0 &&
        given->key.generation != cluster.keys.generation)
        return err_set(err, ERR_CONFLICT, "the cluster key was changed concurrently; try again");
    record_release(&sealed_project_type, &stack->stored);
    record_copy(&sealed_project_type, given, &stack->stored);
    return 0;
}
