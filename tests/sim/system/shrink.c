/* SPDX-License-Identifier: Apache-2.0 */
#include "shrink.h"

struct shrinking {
    struct story *story;
    struct story smaller;
    bool (*fails)(const struct story *story, void *arg);
    void *arg;
};

/* Keep the smaller story if it still fails, and otherwise undo it. */
static void try_smaller(struct shrinking *s, bool differs)
{
    if (differs && s->fails(&s->smaller, s->arg))
        *s->story = s->smaller;
    else
        s->smaller = *s->story;
}

static bool drop_steps(struct shrinking *s)
{
    const size_t before = s->story->n;
    for (size_t chunk = s->story->n / 2; chunk > 0; chunk /= 2)
        for (size_t end = s->story->n; end >= chunk; end -= chunk) {
            struct step *steps = s->smaller.steps;
            memmove(&steps[end - chunk], &steps[end], (s->smaller.n - end) * sizeof(*steps));
            s->smaller.n -= chunk;
            try_smaller(s, true);
        }
    return s->story->n < before;
}

static void drop_service(struct shrinking *s, int role)
{
    bool differs = false;
    for (size_t i = 0; i < s->smaller.n; i++) {
        struct service_file *services = s->smaller.steps[i].file.services;
        differs |= services[role].present;
        services[role].present = false;
        services[SIDECAR].present &= role != APP;
        for (struct service_file *other = services; other < services + SERVICES; other++)
            other->needs = other->needs == role ? -1 : other->needs;
    }
    try_smaller(s, differs);
}

static void drop_features(struct shrinking *s, uint64_t features)
{
    bool differs = false;
    for (size_t i = 0; i < s->smaller.n; i++)
        for (int role = 0; role < SERVICES; role++) {
            struct service_file *service = &s->smaller.steps[i].file.services[role];
            differs |= service->present && service->features & features;
            service->features &= ~features;
        }
    try_smaller(s, differs);
}

static void calm_step(struct shrinking *s, struct step *step)
{
    const bool differs = step->dies_ms || step->pause_ms || !step->waits || step->plans;
    step->dies_ms = step->pause_ms = 0;
    step->waits = true;
    step->plans = false;
    try_smaller(s, differs);
}

void story_shrink(struct story *story, bool (*fails)(const struct story *story, void *arg),
                  void *arg)
{
    cleanup_free struct shrinking *s = mem_alloc(1, sizeof(*s));
    *s = (struct shrinking){story, *story, fails, arg};
    do {
        for (int role = SERVICES; role-- > 0 && story->n < STEPS_MAX / 8;)
            drop_service(s, role);
    } while (drop_steps(s));
    drop_features(s, ~(FEATURE(GLOBAL + 1) - 1));
    for (int feature = features_n; feature-- > 0;)
        drop_features(s, FEATURE(feature));
    for (size_t i = 0; i < story->n; i++)
        calm_step(s, &s->smaller.steps[i]);
}
