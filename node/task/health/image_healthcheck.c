/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/image_healthcheck.h"

#include "base/base.h"
#include "runtime/bundle/container_record.h"
#include "runtime/image/image.h"
#include "store/model.h"

/* An image must not keep the threads of the checks busy. */
enum {
    TIME_MIN_MS = 100,
    TIMEOUT_MAX_MS = 300000,
};

bool image_healthcheck_is_wanted(const struct health_spec *health)
{
    return health->image_check == IMAGE_CHECK_ON && !health_is_checked(health);
}

static void add_word(struct health_spec *health, const char *word)
{
    LIST_ADD(health->test) = str_copy(word);
}

static void inherit(int64_t *own, int64_t given, int64_t min, int64_t max)
{
    if (*own == 0 && given > 0)
        *own = given < min ? min : given > max ? max : given;
}

static void fill(const struct image_health *from, struct health_spec *health)
{
    if (!from->test || !from->test[1])
        return;
    if (str_equal(from->test[0], "CMD-SHELL")) {
        add_word(health, "/bin/sh");
        add_word(health, "-c");
    } else if (!str_equal(from->test[0], "CMD")) {
        return;
    }
    for (size_t i = 1; from->test[i]; i++)
        add_word(health, from->test[i]);
    inherit(&health->interval_ms, from->interval_ms, TIME_MIN_MS, INT32_MAX);
    inherit(&health->timeout_ms, from->timeout_ms, TIME_MIN_MS, TIMEOUT_MAX_MS);
    inherit(&health->start_period_ms, from->start_period_ms, 0, INT32_MAX);
    inherit(&health->start_interval_ms, from->start_interval_ms, TIME_MIN_MS, INT32_MAX);
    inherit(&health->retries, from->retries, 0, INT32_MAX);
}

void image_healthcheck_fill(struct runtime *rt, const char *image, struct health_spec *health)
{
    struct image found = {0};
    if (!image_healthcheck_is_wanted(health) || image_find(rt, image, &found, NULL) < 0)
        return;
    fill(&found.health, health);
    image_release(&found);
}

void image_healthcheck_fill_for(struct runtime *rt, const char *id, struct health_spec *health)
{
    cleanup_record struct container_record record = {0};
    if (image_healthcheck_is_wanted(health) && container_record_load(rt, id, &record, NULL) == 0)
        image_healthcheck_fill(rt, record.image_digest, health);
}
