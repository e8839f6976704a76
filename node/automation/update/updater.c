/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/update/updater.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/cron.h"
#include "node/automation/update/architectures.h"
#include "node/automation/update/outdated.h"
#include "node/cluster/member/controller_propose.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/plan/pin_architectures.h"
#include "node/plan/pin_rules.h"
#include "runtime/image/image_newer.h"

#include <sys/param.h>

enum {
    SOON_MS = 1000,
    REFUSED_MS = 60000,
    RETRY_MS = 15 * 60000, /* also the longest sleep: the clock may be set meanwhile */
};

struct updater {
    struct daemon *daemon;
    struct controller *controller;
    /* The job owns the rest while it runs. */
    struct spec spec;
    struct architecture_needs usage;
    struct change_auto_update change;
};

static const char *choose(const struct image_versions *v, enum version_step only)
{
    return only >= VERSION_MAJOR && *v->major   ? v->major
           : only >= VERSION_MINOR && *v->minor ? v->minor
                                                : v->patch;
}

static int look(struct updater *u, struct err *err)
{
    struct daemon *d = u->daemon;
    const struct spec *spec = &u->spec;
    struct image_versions versions = {0};
    struct image_ref ref;
    struct zone zone = {0};
    char digest[IMAGE_DIGEST_SIZE], architectures[IMAGE_ARCHITECTURES_SIZE];
    if (outdated_ref(spec, &ref, err) < 0 ||
        zone_load(str_or_empty(spec->auto_update.time_zone), &zone, err) < 0)
        return err->code;
    zone_release(&zone);
    enum image_step largest = spec->auto_update.only == VERSION_MAJOR   ? IMAGE_STEP_MAJOR
                              : spec->auto_update.only == VERSION_MINOR ? IMAGE_STEP_MINOR
                                                                        : IMAGE_STEP_PATCH;
    if (spec->auto_update.only != VERSION_DIGEST &&
        image_newer_versions(d->runtime, &ref, largest, &u->usage, &d->giving_up, &versions, err) <
            0)
        return err->code;
    const char *tag = choose(&versions, spec->auto_update.only);
    size_t kept = strlen(spec->image) - (*tag ? strlen(ref.tag) : 0);
    if (*tag) {
        str_fill(ref.tag, sizeof(ref.tag), tag);
        ref.digest[0] = '\0';
    }
    if (image_newer_digest(d->runtime, &ref, &d->giving_up, digest, err) < 0)
        return err->code;
    bool is_update = !str_equal(digest, ref.digest);
    if (is_update && !*tag &&
        image_newer_is_update(d->runtime, &ref, digest, &u->usage, &d->giving_up, &is_update, err) <
            0)
        return err->code;
    if (!is_update)
        return 0;
    if (!*tag && image_newer_check_moved(d->runtime, &ref, digest, &d->giving_up, err) < 0)
        return err->code;
    if (pin_name(spec->image, digest, &u->change.image_digest, err) < 0)
        return err->code;
    u->change.image = str_printf("%.*s%s", (int)kept, spec->image, tag);
    pin_architectures(d->runtime, u->change.image, digest, architectures);
    u->change.image_architectures = str_copy(architectures);
    return 0;
}

static void work(void *arg)
{
    struct updater *u = arg;
    struct err err;
    if (look(u, &err) < 0)
        u->change.problem = str_copy(err.msg);
}

static void on_proposed(void *arg, const struct change_result *result)
{
    struct updater *u = arg;
    bool refused = result->err.code != 0 && result->err.code != ERR_CONFLICT;
    if (refused)
        log_warn("update", "%s", result->err.msg);
    controller_wake_in(u->controller, refused ? REFUSED_MS : SOON_MS);
}

static void on_looked(void *arg)
{
    struct updater *u = arg;
    if (!controller_is_stopped(u->controller))
        controller_propose_by(u->controller, AUTHOR_AUTO_UPDATE, CHANGE_AUTO_UPDATE, &u->change,
                              on_proposed, u);
    record_release(&change_auto_update_type, &u->change);
    record_release(&spec_type, &u->spec);
}

/* INT64_MAX: not until it changes. */
static int64_t due_ms(const struct service *s, int64_t now_ms)
{
    const struct auto_update *update = &s->spec.auto_update;
    bool settled = s->rollout == ROLLOUT_NONE || s->rollout == ROLLOUT_DONE ||
                   s->rollout == ROLLOUT_ROLLED_BACK;
    struct cron cron;
    struct zone zone = {0};
    struct err err;
    if (!*str_or_empty(update->schedule) || s->removed || s->stopped || s->stopped_slots_n > 0 ||
        !settled || cron_parse(update->schedule, &cron, &err) < 0)
        return INT64_MAX;
    /* The state's time may be ahead, if a clock was wrong once. */
    int64_t last_ms = s->auto_update.looked_ms;
    if (last_ms > now_ms + RETRY_MS)
        return now_ms;
    if (s->revision_ms <= now_ms + RETRY_MS)
        last_ms = MAX(last_ms, s->revision_ms);
    bool known = zone_load(str_or_empty(update->time_zone), &zone, &err) == 0;
    int64_t next_ms = cron_next(&cron, &zone, last_ms);
    zone_release(&zone);
    if (!known || *str_or_empty(s->auto_update.problem))
        return MIN(next_ms, s->auto_update.looked_ms + RETRY_MS);
    return next_ms;
}

static void step(void *self)
{
    struct updater *u = self;
    struct daemon *d = u->daemon;
    struct service *services, *first = NULL;
    size_t n;
    int64_t now_ms = daemon_now_ms(d), first_ms = INT64_MAX;
    store_list(d->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++) {
        int64_t at_ms = due_ms(&services[i], now_ms);
        if (at_ms < first_ms) {
            first = &services[i];
            first_ms = at_ms;
        }
    }
    if (first && first_ms > now_ms) {
        controller_wake_in(u->controller, MIN(first_ms - now_ms, RETRY_MS));
    } else if (first) {
        u->change = (struct change_auto_update){
            .service_id = first->id, .revision = first->revision, .looked_ms = now_ms};
        record_copy(&spec_type, &first->spec, &u->spec);
        architectures_of_service(d->store, first, &u->usage);
        controller_job(u->controller, POOL_UPDATES, work, on_looked, u);
    }
    record_free_list(&service_type, services, n);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL | CONTROLLER_LEADER_ONLY,
    .tables = TABLE_BIT(TABLE_SERVICE),
    .gather_ms = SOON_MS,
    .step = step,
    .release = free,
};

void updater_start(struct daemon *d)
{
    struct updater *u = mem_alloc(1, sizeof(*u));
    u->daemon = d;
    u->controller = controller_new(d, &ops, u);
}
