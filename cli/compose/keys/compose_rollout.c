/* SPDX-License-Identifier: Apache-2.0 */
/* deploy.update_config and deploy.rollback_config (Compose Deploy Specification). */
#include "cli/compose/compose_reader.h"

#include "base/cleanup.h"

static void read_ratio(struct reader *r, const struct yaml *value, void *object)
{
    int64_t permille;
    if (!compose_read_milli(r, value, &permille))
        return;
    if (permille > 1000)
        compose_error(r, value, "must be a ratio from 0 to 1, such as 0.25");
    else
        ((struct update_policy *)object)->max_failure_permille = permille;
}

/* clang-format off */
#define COMMON_KEYS                                                                                \
    {"parallelism", IN(struct update_policy, parallelism, VALUE_NUMBER), .min = 0,                 \
     .max = COMPOSE_REPLICAS_MAX, .zero = COMPOSE_REPLICAS_MAX},                                   \
    {"delay", IN(struct update_policy, delay_ms, VALUE_DURATION)},                                 \
    {"monitor", IN(struct update_policy, monitor_ms, VALUE_DURATION), .zero = 1},                  \
    {"max_failure_ratio", .read = read_ratio},                                                     \
    {"order", IN(struct update_policy, order, VALUE_CHOICE), .names = update_order_names}
/* clang-format on */

static const struct compose_key update_keys[] = {
    COMMON_KEYS,
    {"failure_action", IN(struct update_policy, failure, VALUE_CHOICE),
     .names = update_failure_names},
};

static const char *const rollback_failure_names[] = {"pause", "continue", NULL};

static const struct compose_key rollback_keys[] = {
    COMMON_KEYS,
    {"failure_action", IN(struct update_policy, failure, VALUE_CHOICE),
     .names = rollback_failure_names},
};

void compose_read_update(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    struct update_policy *policy = &draft->service->spec.update;
    compose_section(r, value, update_keys, ARRAY_SIZE(update_keys), policy);
    draft->service->spec.stops_first =
        policy->order == ORDER_STOP_FIRST && yaml_get(value, "order");
}

void compose_read_rollback(struct reader *r, const struct yaml *value, void *object)
{
    struct compose_draft *draft = object;
    compose_section(r, value, rollback_keys, ARRAY_SIZE(rollback_keys),
                    &draft->service->spec.rollback);
}

void compose_settle_rollout(struct compose_draft *draft)
{
    struct spec *spec = &draft->service->spec;
    const struct yaml *deploy = yaml_get(draft->node, "deploy");
    const struct yaml *update = yaml_get(deploy, "update_config");
    const struct yaml *rollback = yaml_get(deploy, "rollback_config");
    draft->service->asks_to_pause =
        spec->update.failure == FAILURE_PAUSE && yaml_get(update, "failure_action");
    draft->service->rolls_back_stop_first =
        spec->rollback.order == ORDER_STOP_FIRST && yaml_get(rollback, "order");
}
