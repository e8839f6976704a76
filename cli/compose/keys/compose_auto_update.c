/* SPDX-License-Identifier: Apache-2.0 */
/* x-wherry.update: when to look for a newer image, and how far its version may move. */
#include "cli/compose/compose_reader.h"

#include "base/base.h"
#include "base/time/cron.h"

static void read_schedule(struct reader *r, const struct yaml *value, void *object)
{
    struct auto_update *update = object;
    struct cron cron;
    struct err err;
    free(update->schedule);
    update->schedule = compose_text(r, value);
    if (!update->schedule)
        return;
    if (cron_parse(update->schedule, &cron, &err) < 0)
        compose_error(r, value, "%s", err.msg);
    else if (cron_next(&cron, &(struct zone){0}, 0) == INT64_MAX)
        compose_error(r, value, "never runs: that day does not exist in the given months");
}

static void read_time_zone(struct reader *r, const struct yaml *value, void *object)
{
    struct auto_update *update = object;
    free(update->time_zone);
    update->time_zone = compose_text(r, value);
    if (update->time_zone && !zone_name_is_valid(update->time_zone))
        compose_error(r, value, "must be the name of a time zone, such as Europe/Berlin");
}

static const struct compose_key keys[] = {
    {"schedule", .read = read_schedule},
    {"time-zone", .read = read_time_zone},
    {"only", IN(struct auto_update, only, VALUE_CHOICE), .names = version_step_names},
};

void compose_read_auto_update(struct reader *r, const struct yaml *value, void *object)
{
    struct auto_update *update = &((struct compose_draft *)object)->service->spec.auto_update;
    bool on = value->kind == YAML_MAP;
    if (on)
        compose_section(r, value, keys, ARRAY_SIZE(keys), update);
    else
        compose_read_bool(r, value, &on);
    if (on && !update->schedule)
        update->schedule = str_copy("@daily");
}
