/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/quota/quota_claims.h"

#include "base/base.h"

enum {
    STEP_MIN_BYTES = 2 << 20,
    FAILURES_SHOWN = 3, /* fewer may be a container whose own limits are just changing */
};

/* Smaller changes count as the use nears the grant, since the other nodes must make room. */
static bool use_has_changed(const struct quota_pool *pool)
{
    const int64_t quota = pool->row.limits.memory_bytes, used = pool->usage.memory_bytes;
    const int64_t reported = pool->grant->used_bytes;
    int64_t step = (pool->grant->memory_bytes - used) / 4;
    if (quota == 0)
        return reported != 0;
    step = step > quota / 8 ? quota / 8 : step < quota / 128 ? quota / 128 : step;
    return llabs(used - reported) >= (step > STEP_MIN_BYTES ? step : STEP_MIN_BYTES) ||
           (used > quota) != (reported > quota) || (used == 0) != (reported == 0);
}

static bool is_news(const struct quota_pool *pool, const struct quota_grant *wanted)
{
    const struct quota_grant *grant = pool->grant;
    if (!grant)
        return true;
    const int64_t granted = grant->memory_bytes, asked = pool->history.asked_bytes;
    const bool gives_back = wanted->memory_bytes < granted;
    const bool gets_more = wanted->memory_bytes > granted && pool->part.memory_left > granted;
    const bool was_lost = asked > 0 && asked < granted; /* the claim that gave some back */
    return gives_back || gets_more || was_lost || use_has_changed(pool) ||
           wanted->throttled != grant->throttled || wanted->forks_refused != grant->forks_refused ||
           !str_equal(str_or_empty(wanted->error), str_or_empty(grant->error));
}

void quota_claims_make(const struct quota_round *round, struct change_quota_claim *change)
{
    for (size_t i = 0; i < round->pools_n; i++) {
        const struct quota_pool *pool = round->pools[i];
        const struct pool_history *h = &pool->history;
        const int64_t due = pool->part.limits.memory_bytes;
        struct quota_grant wanted = {.throttled = h->throttled, .forks_refused = h->forks_refused};
        if (pool->row.limits.memory_bytes > 0) {
            wanted.memory_bytes = due > h->allowed_bytes ? due : h->allowed_bytes;
            wanted.used_bytes = pool->usage.memory_bytes;
        }
        if (h->failures >= FAILURES_SHOWN)
            wanted.error = str_printf("%.*s", QUOTA_ERROR_MAX, pool->err.msg);
        if (is_news(pool, &wanted))
            LIST_ADD(change->claims) = (struct quota_claim){pool->row.id, wanted, false};
        else
            free(wanted.error);
    }
    for (size_t i = 0; i < round->unused_n; i++)
        LIST_ADD(change->claims) =
            (struct quota_claim){.quota_id = round->unused[i], .release = true};
}

void quota_claims_note(struct quota_round *round, const struct change_quota_claim *change)
{
    for (size_t i = 0; i < round->pools_n; i++)
        for (size_t k = 0; k < change->claims_n; k++)
            if (change->claims[k].quota_id == round->pools[i]->row.id)
                round->pools[i]->history.asked_bytes = change->claims[k].wanted.memory_bytes;
}
