/* SPDX-License-Identifier: Apache-2.0 */
#include "store/git/git_queue.h"

#include "base/base.h"

void git_queue_init(struct git_queue *q, struct store *store)
{
    *q = (struct git_queue){.tenants.store = store,
                            .processes.places = GIT_PROCESSES_AT_ONCE,
                            .checkouts.places = GIT_CHECKOUTS_AT_ONCE};
}

void git_queue_read(struct git_queue *q, struct store *store)
{
    struct git_stack *rows;
    size_t n;
    git_queue_init(q, store);
    store_list(store, TABLE_GIT_STACK, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (rows[i].state != GIT_DEPLOYING)
            continue;
        const struct tenant tenant = tenants_find(&q->tenants, rows[i].source);
        git_queue_take(q, &tenant, !rows[i].applied);
    }
    record_free_list(&git_stack_type, rows, n);
}

void git_queue_release(struct git_queue *q)
{
    tenants_release(&q->tenants);
    fair_share_release(&q->processes);
    fair_share_release(&q->checkouts);
}

void git_queue_take(struct git_queue *q, const struct tenant *tenant, bool has_checkout)
{
    fair_share_take(&q->processes, tenant);
    if (has_checkout)
        fair_share_take(&q->checkouts, tenant);
}

/* With @leaves_one, a tenant that has a place takes another only if it could then take a third. */
static const char *obstacle_in(const struct fair_share *share, const struct tenant *tenant,
                               bool leaves_one)
{
    const size_t held = fair_share_held(share, tenant), spare = leaves_one && held > 0;
    if (fair_share_allows(share->places, share->holders_n + spare, held + spare))
        return NULL;
    return held > 0 ? "other deploys of the same source or token, which have used up its share"
                    : "other deploys from git, which have taken all places";
}

const char *git_queue_obstacle(struct git_queue *q, const struct git_stack *row)
{
    const struct tenant tenant = tenants_find(&q->tenants, row->source);
    const bool preview = git_stack_is_preview(row); /* it must not hold up its production */
    const char *obstacle = obstacle_in(&q->processes, &tenant, preview);
    if (obstacle || row->applied || row->state == GIT_REMOVING)
        return obstacle;
    return obstacle_in(&q->checkouts, &tenant, preview);
}
