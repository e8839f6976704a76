/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/notify/alerts.h"

#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "base/text/str_shorten.h"
#include "base/time/zone.h"
#include "node/monitor/status/diagnose.h"

#include <time.h>

enum {
    TEXT_MAX = 600,
};

void alerts_add(struct alert **list, size_t *n, const struct alert *alert)
{
    record_copy(&alert_type, alert, &ARRAY_ADD(*list, *n));
}

/* Below feature level 10 an alert is stored without its reason, in the words of whichever release
 * saw it. It then also matches a finding that begins with the same words. */
static char *legacy_key_of(const struct alert *a)
{
    const char *text = str_or_empty(a->text);
    return str_printf("%s/%s/%s/%.*s", str_or_empty(a->level), str_or_empty(a->kind),
                      str_or_empty(a->about), (int)legacy_reason_alert_key_length(text), text);
}

/* Tasks that go from one of these to another have one outage. */
static bool is_outage(int reason)
{
    return reason == REASON_UNSCHEDULABLE || reason == REASON_VOLUME_UNAVAILABLE ||
           reason == REASON_PORT_NOT_LISTENING || reason == REASON_NETWORK_DISABLED ||
           reason == REASON_WAITING_FOR_DEPENDENCY || reason == REASON_STORAGE_MISSING;
}

/* Tells two problems of one object apart. */
static char *key_of(const struct alert *a)
{
    int reason = legacy_reason_of_finding(a->reason, a->kind, a->text);
    if (str_equal(a->kind, "service") && is_outage(reason))
        reason = REASON_TASKS_FAILING;
    const char *name = reason != REASON_NONE ? reason_name(reason) : str_or_empty(a->reason);
    if (!*name)
        return legacy_key_of(a);
    return str_printf("%s/%s/%s:%s", str_or_empty(a->level), str_or_empty(a->kind),
                      str_or_empty(a->about), name);
}

static bool is_about(const struct alert *a, const char *kind, const char *about)
{
    return str_equal(a->kind, kind) && str_equal(str_or_empty(a->about), str_or_empty(about));
}

static bool concerns(const struct notifier *notifier, const struct alert *a)
{
    if (str_equal(a->level, FINDING_NOTE) || is_about(a, "notifier", notifier->name))
        return false;
    for (size_t i = 0; i < notifier->rules.stacks_n; i++) {
        cleanup_free char *prefix = str_printf("%s.", notifier->rules.stacks[i]);
        if (str_equal(a->kind, "service") ? str_starts(str_or_empty(a->about), prefix)
                                          : str_equal(a->stack, notifier->rules.stacks[i]))
            return true;
    }
    return notifier->rules.stacks_n == 0;
}

static struct sighting *find_sighting(const struct sightings *s, const struct alert *a)
{
    cleanup_free char *key = key_of(a);
    cleanup_free char *legacy_key = legacy_key_of(a);
    for (size_t i = 0; i < s->seen_n; i++)
        if (str_equal(s->seen[i].key, key) ||
            (!*str_or_empty(a->reason) && str_equal(s->seen[i].legacy_key, legacy_key)))
            return &s->seen[i];
    return NULL;
}

/* Returns when it was first seen. */
static int64_t sight(struct sightings *s, const struct alert *a, int64_t now_ms)
{
    struct sighting *found = find_sighting(s, a);
    if (!found) {
        found = &LIST_ADD(s->seen);
        *found = (struct sighting){.key = key_of(a), .first_ms = now_ms};
    }
    free(found->legacy_key);
    found->legacy_key = legacy_key_of(a);
    found->last_ms = now_ms;
    return found->first_ms;
}

static void forget_until(struct sightings *s, int64_t until_ms)
{
    size_t n = 0;
    for (size_t i = 0; i < s->seen_n; i++)
        if (s->seen[i].last_ms > until_ms)
            s->seen[n++] = s->seen[i];
        else
            record_release(&sighting_type, &s->seen[i]);
    s->seen_n = n;
}

/* Whether @stored is the problem that @a reports. */
static bool is_same(const struct alert *stored, const struct alert *a)
{
    cleanup_free char *key = key_of(a);
    cleanup_free char *stored_key = key_of(stored);
    cleanup_free char *words = legacy_key_of(a);
    cleanup_free char *stored_words = legacy_key_of(stored);
    return str_equal(key, stored_key) ||
           (!*str_or_empty(stored->reason) && str_equal(words, stored_words));
}

/* Whether a list has an alert about the same thing as @a; with @same, the same problem. */
static bool has(const struct alert *list, size_t n, const struct alert *a, bool same)
{
    for (size_t i = 0; i < n; i++)
        if (is_about(&list[i], a->kind, a->about) && (!same || is_same(&list[i], a)))
            return true;
    return false;
}

/* A silent node reports no full disk, and a service that is starting may yet fail again. */
static bool is_undecided(const struct alert *a, const struct health_reply *health)
{
    bool of_members = str_equal(a->kind, "member") || str_equal(a->kind, "network");
    cleanup_free char *names = str_printf(" %s,", str_or_empty(a->about));
    for (size_t i = 0; of_members && i < health->members_n; i++) {
        cleanup_free char *name = str_printf(" %s,", health->members[i].name);
        if (*str_or_empty(health->members[i].silence) && strstr(names, name))
            return true;
    }
    for (size_t i = 0; !of_members && i < health->findings_n; i++) {
        const struct health_finding *f = &health->findings[i];
        if (is_about(a, f->kind, f->about) && str_equal(f->level, FINDING_NOTE) &&
            !*str_or_empty(f->advice))
            return true;
    }
    return false;
}

void alerts_judge(const struct notifier *notifier, const struct health_reply *health,
                  int64_t now_ms, bool quiet, struct sightings *sightings, struct notice *notice,
                  struct delivery *open)
{
    const struct delivery *told = &notifier->delivery;
    cleanup_of(delivery) struct delivery young = {0};
    int64_t ripe_ms = now_ms - notifier->rules.after_ms;
    if (sightings->since_ms == 0)
        sightings->since_ms = now_ms;
    for (size_t i = 0; i < health->findings_n; i++) {
        const struct health_finding *f = &health->findings[i];
        char text[TEXT_MAX];
        str_shorten(text, sizeof(text), str_or_empty(f->text));
        struct alert a = {f->level, f->kind, f->about, text, f->advice, 0, f->stack, f->reason};
        if (!concerns(notifier, &a))
            continue;
        a.since_ms = sight(sightings, &a, now_ms);
        if (has(told->alerts, told->alerts_n, &a, true) ||
            has(open->alerts, open->alerts_n, &a, true) ||
            told->alerts_n + open->alerts_n >= NOTIFIER_ALERTS_MAX)
            continue;
        if (a.since_ms > ripe_ms) {
            alerts_add(&young.alerts, &young.alerts_n, &a);
        } else if (!quiet || (notifier->rules.wake && str_equal(a.level, FINDING_BROKEN))) {
            alerts_add(&notice->problems, &notice->problems_n, &a);
            alerts_add(&open->alerts, &open->alerts_n, &a);
        }
    }
    forget_until(sightings, ripe_ms);
    for (size_t i = 0; i < told->alerts_n; i++) {
        const struct alert *a = &told->alerts[i];
        if (!concerns(notifier, a))
            continue;
        if (is_undecided(a, health))
            sight(sightings, a, now_ms);
        bool gone = !find_sighting(sightings, a) && sightings->since_ms <= ripe_ms &&
                    !has(young.alerts, young.alerts_n, a, false);
        if (gone && has(notice->problems, notice->problems_n, a, false))
            continue; /* it has turned into another problem, which is no good news */
        if (gone && (!quiet || (notifier->rules.wake && str_equal(a->level, FINDING_BROKEN))))
            alerts_add(&notice->resolved, &notice->resolved_n, a);
        else
            alerts_add(&open->alerts, &open->alerts_n, a);
    }
}

/* Read "7" or "07:30" as minutes. Returns what follows, or NULL. */
static const char *read_time(const char *text, int *ret_minutes)
{
    struct tm tm = {0};
    const char *rest = strptime(text, "%H", &tm);
    if (rest && *rest == ':')
        rest = strptime(rest, ":%M", &tm);
    *ret_minutes = tm.tm_hour * 60 + tm.tm_min;
    return rest;
}

int alerts_is_quiet(const char *hours, const struct zone *zone, int64_t now_ms)
{
    enum {
        DAY_MINUTES = 24 * 60
    };
    int from, until;
    if (!*str_or_empty(hours))
        return 0;
    const char *rest = read_time(hours, &from);
    if (!rest || *rest != '-' || !str_equal(read_time(rest + 1, &until), "") || from == until)
        return ERR_INVALID;
    int64_t minute = (now_ms / 1000 + zone_offset(zone, now_ms / 1000)) / 60 % DAY_MINUTES;
    return from < until ? minute >= from && minute < until : minute >= from || minute < until;
}
