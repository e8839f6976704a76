/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/leader/dues.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/cron.h"

enum {
    ZONES_MAX = 64,   /* more are read again each time */
    AHEAD_MS = 30000, /* less is what clocks differ by */
};

struct known_zone {
    char *name;
    bool missing;
    struct zone zone;
};

struct dues {
    struct due *list;
    size_t n;
    int64_t *indexes; /* of each: the service's modified_index when it was computed */
    int64_t *seen_ms; /* … and when it was there first */
    int64_t now_ms;   /* of the last time */
    struct known_zone zones[ZONES_MAX];
    size_t zones_n;
};

struct dues *dues_new(void)
{
    return mem_alloc(1, sizeof(struct dues));
}

static void drop_zones(struct dues *dues)
{
    for (size_t i = 0; i < dues->zones_n; i++) {
        free(dues->zones[i].name);
        zone_release(&dues->zones[i].zone);
    }
    dues->zones_n = 0;
}

void dues_free(struct dues *dues)
{
    drop_zones(dues);
    free(dues->list);
    free(dues->indexes);
    free(dues->seen_ms);
    free(dues);
}

/* NULL: there is no such zone here. */
static const struct zone *zone_of(struct dues *dues, const char *name)
{
    for (size_t i = 0; i < dues->zones_n; i++)
        if (strcmp(dues->zones[i].name, name) == 0)
            return dues->zones[i].missing ? NULL : &dues->zones[i].zone;
    if (dues->zones_n == ZONES_MAX)
        drop_zones(dues);
    struct known_zone *known = &dues->zones[dues->zones_n++];
    struct err err;
    *known = (struct known_zone){.name = str_copy(name)};
    known->missing = zone_load(name, &known->zone, &err) < 0;
    if (known->missing)
        log_error("leader", "jobs scheduled in this time zone will not run: %s", err.msg);
    return known->missing ? NULL : &known->zone;
}

/* Where a clock was ahead once, the state's times are of days to come (store_time_ms()): what was
 * dealt with is what runs say, which go by the clock, or what came before @seen_ms. */
static int64_t dealt_with_ms(const struct service *service, const struct view *view, int64_t now_ms,
                             int64_t seen_ms)
{
    int64_t after_ms =
        service->scheduled_ms > service->updated_ms ? service->scheduled_ms : service->updated_ms;
    if (after_ms <= now_ms + AHEAD_MS)
        return after_ms;
    after_ms = seen_ms;
    for (size_t i = 0; i < view->runs_n; i++)
        if (view->runs[i].service_id == service->id && view->runs[i].scheduled_ms > after_ms &&
            view->runs[i].scheduled_ms <= now_ms)
            after_ms = view->runs[i].scheduled_ms;
    return after_ms;
}

static struct due compute(struct dues *dues, const struct service *service, const struct view *view,
                          int64_t now_ms, int64_t seen_ms)
{
    const struct job_spec *job = &service->spec.job;
    struct due due = {.service_id = service->id, .next_ms = INT64_MAX};
    struct cron cron;
    struct err err;
    const struct zone *zone = zone_of(dues, str_or_empty(job->time_zone));
    if (!zone || cron_parse(job->schedule, &cron, &err) < 0)
        return due;
    int64_t after_ms = dealt_with_ms(service, view, now_ms, seen_ms);
    due.at_ms = cron_last(&cron, zone, after_ms, now_ms);
    due.next_ms = cron_next(&cron, zone, due.at_ms ? due.at_ms : after_ms);
    return due;
}

int64_t dues_next(struct dues *dues, const struct service *service, int64_t now_ms)
{
    static const struct view nothing;
    struct due due = compute(dues, service, &nothing, now_ms, now_ms);
    return due.next_ms;
}

/* What was computed last time, as long as it holds: not when the clock was set back since. */
static bool kept(const struct dues *dues, size_t *at, const struct service *service, int64_t now_ms,
                 struct due *ret, int64_t *seen_ms)
{
    while (*at < dues->n && dues->list[*at].service_id < service->id)
        ++*at;
    if (*at == dues->n || dues->list[*at].service_id != service->id)
        return false;
    if (dues->seen_ms[*at] < now_ms)
        *seen_ms = dues->seen_ms[*at];
    if (dues->indexes[*at] != service->modified_index || dues->list[*at].next_ms <= now_ms ||
        now_ms < dues->now_ms - AHEAD_MS)
        return false;
    *ret = dues->list[*at];
    return true;
}

void dues_read(struct dues *dues, const struct view *view, const struct due **ret_list,
               size_t *ret_n)
{
    size_t jobs = 0;
    for (size_t i = 0; i < view->services_n; i++)
        jobs += *str_or_empty(view->services[i].spec.job.schedule) != '\0';
    struct due *list = mem_alloc(jobs, sizeof(*list));
    int64_t *indexes = mem_alloc(jobs, sizeof(*indexes));
    int64_t *seen_ms = mem_alloc(jobs, sizeof(*seen_ms));
    size_t n = 0;
    size_t at = 0;
    for (size_t i = 0; i < view->services_n; i++) {
        const struct service *service = &view->services[i];
        if (!*str_or_empty(service->spec.job.schedule))
            continue;
        seen_ms[n] = view->now_ms;
        if (!kept(dues, &at, service, view->now_ms, &list[n], &seen_ms[n]))
            list[n] = compute(dues, service, view, view->now_ms, seen_ms[n]);
        indexes[n++] = service->modified_index;
    }
    free(dues->list);
    free(dues->indexes);
    free(dues->seen_ms);
    dues->seen_ms = seen_ms;
    dues->now_ms = view->now_ms;
    dues->list = list;
    dues->indexes = indexes;
    dues->n = n;
    *ret_list = list;
    *ret_n = n;
}
