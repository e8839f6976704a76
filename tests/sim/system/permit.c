/* SPDX-License-Identifier: Apache-2.0 */
#include "permit.h"

#include "census.h"
#include "data.h"

#include <sys/param.h>

static struct permit permits[4096];
static size_t permits_n;

struct permit *permit_grant(enum permit_kind kind, struct permit_object object,
                            const struct step *step)
{
    struct permit *p = permits;
    while (p < permits + permits_n &&
           (p->kind != kind || p->step != step || memcmp(&p->object, &object, sizeof(object)) != 0))
        p++;
    if (p == permits + permits_n) {
        check(permits_n++ < ARRAY_SIZE(permits));
        *p = (struct permit){.kind = kind, .object = object, .step = step};
    }
    p->until_ms = MAX(p->until_ms, world->now_ms);
    return p;
}

static bool is_for(const struct permit *p, unsigned kinds, struct permit_object o)
{
    return kinds & 1U << p->kind && p->object.stack == o.stack && p->object.role == o.role &&
           (p->object.slot == o.slot || p->object.slot == ANY || o.slot == ANY) &&
           (p->object.machine == o.machine || p->object.machine == ANY || o.machine == ANY);
}

struct permit *permit_find(unsigned kinds, struct permit_object object)
{
    for (size_t i = 0; i < permits_n; i++)
        if (is_for(&permits[i], kinds, object))
            return &permits[i];
    return NULL;
}

void permit_revoke(unsigned kinds, struct permit_object object)
{
    for (size_t i = permits_n; i-- > 0;)
        if (!permits[i].step && is_for(&permits[i], kinds, object))
            permits[i] = permits[--permits_n];
}

void permit_use(struct permit *permit)
{
    if (--permit->uses <= 0)
        *permit = permits[--permits_n];
}

void permit_end(const struct step *step, int64_t until_ms)
{
    for (struct permit *p = permits; p < permits + permits_n; p++)
        if (p->step == step) {
            p->step = NULL;
            p->until_ms = until_ms;
        }
}

void permit_withdraw(const struct step *step)
{
    for (size_t i = permits_n; i-- > 0;)
        if (permits[i].step == step)
            permits[i] = permits[--permits_n];
}

/* A task that the permit has brought about may take long to start. */
static bool awaits_start(struct permit_object o)
{
    const struct service_info *s = census_service(o.stack, o.role);
    /* A later run of a job may overtake one that waits for its image. */
    for (const struct task_info *t = NULL; o.role == JOB && (t = census_task(o.stack, JOB, t));)
        if (t->run == 0 && str_equal(t->desired, "run") && !str_equal(t->state, "failed"))
            return true;
    return s && !s->stopped && s->running < s->replicas && !census_has_completed(o.stack, o.role) &&
           !str_equal(s->state, "failed");
}

static bool is_still_needed(const struct permit *p)
{
    const struct permit_object o = p->object;
    const unsigned kind = 1U << p->kind;
    if (census_is_changing(o.stack, o.role) ||
        (o.role == SIDECAR && census_is_changing(o.stack, APP)))
        return true;
    if (kind & PERMITS_TO_LOSE)
        return !data_is_in_use(o);
    return kind & (PERMIT(FAILOVER) | PERMIT(ASKED_RUN) | PERMIT(LOST_RUN)) && awaits_start(o);
}

void permit_expire(int64_t begun_ms)
{
    for (size_t i = permits_n; i-- > 0;)
        if (!permits[i].step && permits[i].until_ms <= begun_ms && !is_still_needed(&permits[i]))
            permits[i] = permits[--permits_n];
}
