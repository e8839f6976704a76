/* SPDX-License-Identifier: Apache-2.0 */
/* Automatic updates of a service's image. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/time/cron.h"
#include "store/apply/deploy/recording.h"

int auto_update_validate(const struct spec *spec, const char *object, struct err *err)
{
    const char *schedule = str_or_empty(spec->auto_update.schedule);
    const char *zone = str_or_empty(spec->auto_update.time_zone);
    struct cron cron;
    if (!*schedule)
        return 0;
    if (strlen(schedule) > SCHEDULE_MAX || (*zone && !zone_name_is_valid(zone)))
        return err_set(err, ERR_INVALID, "%s: x-wherry.update: invalid schedule or time zone",
                       object);
    if (cron_parse(schedule, &cron, err) < 0)
        return err_wrap(err, "%s: x-wherry.update", object);
    if (spec->pull_policy == PULL_NEVER || *str_or_empty(spec->built.source) ||
        strchr(str_or_empty(spec->image), '@'))
        return err_set(err, ERR_INVALID,
                       "%s: x-wherry.update follows a registry tag, so it cannot be combined with "
                       "build, a digest or pull_policy: never",
                       object);
    return 0;
}

static void set_text(char **text, const char *to)
{
    free(*text);
    *text = str_copy(to);
}

int apply_auto_update(struct apply *apply, const struct change_auto_update *change, struct err *err)
{
    cleanup_of(service) struct service service = {0};
    cleanup_of(spec) struct spec spec = {0};
    if (apply_get(apply, TABLE_SERVICE, change->service_id, &service, err) < 0)
        return err->code;
    cleanup_free char *title = service_title(&service);
    if (service.removed || service.revision != change->revision ||
        !*str_or_empty(service.spec.auto_update.schedule))
        return err_set(err, ERR_CONFLICT, "service %s was modified concurrently", title);
    const char *base = *str_or_empty(service.spec.auto_update.base) ? service.spec.auto_update.base
                                                                    : service.spec.image;
    bool undone = str_equal(change->image_digest, service.auto_update.tried) &&
                  !str_equal(change->image_digest, service.spec.image_digest);
    bool updates = *str_or_empty(change->image) && !undone;
    service.auto_update.looked_ms = change->looked_ms;
    set_text(&service.auto_update.problem, change->problem);
    if (updates)
        set_text(&service.auto_update.tried, change->image_digest);
    apply_put(apply, TABLE_SERVICE, &service);
    if (!updates)
        return 0;
    record_copy(&spec_type, &service.spec, &spec);
    set_text(&spec.auto_update.base, str_equal(base, change->image) ? NULL : base);
    set_text(&spec.image, change->image);
    set_text(&spec.image_digest, change->image_digest);
    set_text(&spec.image_architectures, change->image_architectures);
    if (spec_validate(&spec, title, err) < 0)
        return err->code;
    apply_event(apply, "service", title, "found a newer image: %.150s", change->image);
    cleanup_recording struct recording recording = recording_begin(apply, service.stack);
    service_revise(apply, &service, &spec, CAUSE_AUTO_UPDATE);
    recording_end(apply, &recording, NULL);
    return 0;
}
