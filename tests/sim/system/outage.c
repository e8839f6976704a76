/* SPDX-License-Identifier: Apache-2.0 */
#include "outage.h"

#include "census.h"
#include "guarantees.h"
#include "releases.h"

/* The manual's waits, each less the time that a node needs to come back. */
enum {
    DOWN_MS = 1000,
    FAILOVER_MS = 7000, /* "failover: 10s" in stacks.c */
    LEASE_MS = 3000,
    TAKEOVER_MS = 25000, /* by a second copy, while the first is still connected */
    JOB_MS = 50000,
    SHUTDOWN_MS = 280000,
    RETURN_MS = 5000,
};

static struct outage {
    const struct step *step;
    int machine;
    int64_t lasts_ms;
    int64_t ended_ms; /* NEVER while it goes on */
} outages[2 * STEPS_MAX];
static size_t outages_n;

static bool is_recent(const struct outage *o)
{
    return o->ended_ms > world->now_ms - RETURN_MS;
}

static void grant_for(const struct outage *o, enum permit_kind kind, struct permit_object object)
{
    struct permit *p = permit_grant(kind, object, o->ended_ms == NEVER ? o->step : NULL);
    p->until_ms = world->now_ms + RETURN_MS;
    p->uses = REPLICAS_MAX;
}

static bool has_second_copy(int stack, int role)
{
    cleanup_free char *volume =
        placeholders_text("<volume>", &(struct placeholders){.stack = stack, .service = role});
    for (const struct copy *c = world->copies; c < world->copies + COPIES; c++)
        if (str_equal(c->drbd.volume, volume))
            return true;
    return false;
}

/* Returns how long the tasks of a service wait for the node of @o. */
static int64_t patience_of(const struct outage *o, int stack, int role)
{
    const struct service_file *s = releases_any(stack, role);
    const bool was_stateless = role == DB && releases_any(stack, HEIR)->present;
    if (role == MIGRATE || role == JOB)
        return JOB_MS;
    if (s->storage && s->storage != ANONYMOUS && s->storage != SHARED && !was_stateless &&
        !has_second_copy(stack, role))
        return NEVER;
    const struct volume_info *volume = census_volume(stack, role);
    if (volume && *str_or_empty(volume->copies.state) && !was_stateless && s->storage == NAMED &&
        o->step->action->effects & DAEMON_ONLY)
        return TAKEOVER_MS;
    if (s->storage == ANONYMOUS && o->step->action->effects & ORDERLY)
        return service_file_has(s, "failover:") ? FAILOVER_MS : SHUTDOWN_MS;
    return releases_all_have(stack, role, "failover:") ? FAILOVER_MS : DOWN_MS;
}

static bool serves_elsewhere(const struct outage *ended, int stack, int role)
{
    for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b));) {
        bool is_safe = b->serves && b->machine != ended->machine;
        for (const struct outage *o = outages; o < outages + outages_n; o++)
            is_safe &= o->machine != b->machine || o->ended_ms < b->started_ms || !is_recent(o);
        if (is_safe)
            return true;
    }
    return false;
}

static void grant_to_service(const struct outage *o, int stack, int role)
{
    const int host = role == SIDECAR ? APP : role;
    const struct service_file *s = releases_any(stack, host);
    const struct permit_object there = ON_MACHINE(stack, role, o->machine);
    if (service_file_has(s, "single:") && o->lasts_ms > LEASE_MS)
        grant_for(o, PERMIT_NO_LEASE, o->lasts_ms == NEVER ? OF_SERVICE(stack, role) : there);
    if (o->lasts_ms <= patience_of(o, stack, host))
        return;
    if (o->ended_ms == NEVER || !serves_elsewhere(o, stack, role))
        grant_for(o, PERMIT_LOST_NODE, there);
    if (role == MIGRATE || role == JOB)
        grant_for(o, PERMIT_LOST_RUN, there);
    if (s->storage == ANONYMOUS)
        grant_for(o, PERMIT_FAILOVER, there);
    if ((s->storage == ANONYMOUS || s->storage == SHARED) &&
        !releases_all_have(stack, host, "single:"))
        grant_for(o, PERMIT_CUT_OFF, there);
}

void outage_renew_permits(void)
{
    for (const struct outage *o = outages; o < outages + outages_n; o++)
        FOR_EACH_SERVICE (stack, role)
            if (releases_any(stack, role)->present &&
                (o->ended_ms == NEVER || (o->lasts_ms == NEVER && is_recent(o))))
                grant_to_service(o, stack, role);
}

void outage_give_up(int machine)
{
    for (struct outage *o = outages; o < outages + outages_n; o++)
        if (is_recent(o) && (o->machine == machine || machine == ANY))
            o->lasts_ms = NEVER;
}

void outage_begin(const struct step *step)
{
    const unsigned effects = step->action->effects;
    const bool overlaps = outage_is_on(ANY);
    if (!(effects & OUTAGE))
        return;
    /* No lease outlasts a boot. */
    const int64_t lasts_ms = step->lasts_ms + (effects & ALL_NODES ? LEASE_MS : 0);
    for (int i = 0; i < (effects & ALL_NODES ? NODES : effects & TWO_NODES ? 2 : 1); i++)
        outages[outages_n++] = (struct outage){step, (step->about.node + i) % NODES,
                                               step->action->end ? lasts_ms : NEVER, NEVER};
    if (overlaps)
        outage_give_up(ANY);
    outage_renew_permits();
}

void outage_end(const struct step *step)
{
    permit_end(step, world->now_ms + RETURN_MS);
    for (struct outage *o = outages; o < outages + outages_n; o++) {
        if (o->step != step)
            continue;
        o->ended_ms = world->now_ms;
        FOR_EACH_SERVICE (stack, role)
            if (serves_elsewhere(o, stack, role))
                permit_revoke(PERMIT(LOST_NODE), ON_MACHINE(stack, role, o->machine));
    }
}

bool outage_is_on(int machine)
{
    for (const struct outage *o = outages; o < outages + outages_n; o++)
        if (is_recent(o) && (o->machine == machine || machine == ANY))
            return true;
    return false;
}

int outage_avoid(int machine)
{
    for (int i = 0; i < NODES; i++)
        if (!outage_is_on((machine + i) % NODES) &&
            !world->machines[(machine + i) % NODES].disk_full)
            return (machine + i) % NODES;
    return machine;
}
