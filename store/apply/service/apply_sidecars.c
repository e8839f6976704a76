/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/service/apply_sidecars.h"

#include "base/base.h"
#include "store/level.h"
#include "store/spec/lifecycle.h"
#include "store/spec/sidecars.h"
#include "store/spec/spec_change.h"

#include <sys/param.h>

void apply_sidecars_follow_one(struct apply *apply, struct service *sidecar,
                               const struct service *partner)
{
    if (sidecar->spec.replicas == partner->spec.replicas)
        return;
    cleanup_free char *title = service_title(sidecar);
    apply_event(apply, "service", title, "scaled from %" PRId64 " to %" PRId64 " with %s",
                sidecar->spec.replicas, partner->spec.replicas, partner->name);
    sidecar->spec.replicas = partner->spec.replicas;
    sidecar->updated_ms = apply->now_ms;
    stopped_slots_revise(sidecar, false);
    apply_put(apply, TABLE_SERVICE, sidecar);
}

void apply_sidecars_follow_count(struct apply *apply, const struct service *partner)
{
    struct sidecars sidecars = sidecars_of(apply->store, partner);
    for (size_t i = 0; i < sidecars.n; i++)
        apply_sidecars_follow_one(apply, &sidecars.items[i], partner);
    sidecars_release(&sidecars);
}

int apply_sidecars_check_scale(const struct service *service, int64_t replicas, struct err *err)
{
    if (!service->spec.sidecar || replicas == service->spec.replicas)
        return 0;
    return err_set(err, ERR_INVALID,
                   "cannot scale service %s.%s: it is a sidecar; scale %s.%s instead",
                   service->stack, service->name, service->stack, service->spec.network_of);
}

/* --- a deploy of a pod ------------------------------------------------------------------------ */

static bool has_pods(const struct pod_update *u)
{
    return store_level(u->apply->store) >= POD_LEVEL && !u->partner->removed;
}

/* Before POD_LEVEL, a manifest listed only the containers that have a readiness probe. */
static bool may_need_any(const struct spec *spec)
{
    const struct lifecycle *life = &spec->lifecycle;
    return life->early_sidecars_n + life->ready_with_n > 0 || *str_or_empty(life->pod.namespace);
}

static bool is_beside(const struct spec *spec, const struct service *partner)
{
    return spec->sidecar && str_equal(spec->network_of, partner->name);
}

static const struct service *find_stored(const struct pod_update *u, const char *name)
{
    for (size_t i = 0; i < u->stored_n; i++)
        if (str_equal(u->stored[i].name, name))
            return &u->stored[i];
    return NULL;
}

/* The spec that the stored @sidecar has after the deploy, or NULL if it is removed. */
static const struct spec *next_spec_of(const struct pod_update *u, const struct service *sidecar)
{
    const struct change_stack_deploy *change = u->change;
    for (size_t i = 0; i < change->services_n; i++)
        if (str_equal(change->services[i].name, sidecar->name))
            return &change->services[i].spec;
    bool stays = !change->prune;
    for (size_t i = 0; i < change->keep_n; i++)
        stays |= str_equal(change->keep[i], sidecar->name);
    return stays && !sidecar->removed ? &sidecar->spec : NULL;
}

static int64_t revision_beside(const struct pod_update *u, const struct service *sidecar,
                               int64_t revision)
{
    struct revision *rows = NULL;
    size_t n = 0;
    for (int i = 0; i < 2 && revision != u->partner->revision; i++) {
        cleanup_free struct revision *more = NULL;
        size_t more_n;
        store_list(u->apply->store, TABLE_REVISION, BY_SERVICE_ID, (i ? sidecar : u->partner)->id,
                   &more, &more_n);
        for (size_t k = 0; k < more_n; k++)
            ARRAY_ADD(rows, n) = more[k];
    }
    const int64_t found = sidecar_revision_beside(sidecar, u->partner, revision, rows, n);
    record_free_list(&revision_type, rows, n);
    return found;
}

/* True if the pods of the partner's @revision lack @sidecar as it is going to be, or must lose it.
 */
static bool differs_in(const struct pod_update *u, const struct service *sidecar, int64_t revision)
{
    const struct spec *next = next_spec_of(u, sidecar);
    const int64_t had = revision_beside(u, sidecar, revision);
    cleanup_of(spec) struct spec earlier = {0};
    struct err ignored;
    if (!had || !next)
        return had || next;
    if (had == sidecar->revision)
        return spec_replaces(&sidecar->spec, next);
    return revision_spec(u->apply, sidecar, had, &earlier, &ignored) < 0 ||
           spec_replaces(&earlier, next);
}

/* True if the next pods have other needed sidecars than those of @revision, whose spec is @then. */
static bool differs(const struct pod_update *u, int64_t revision, const struct spec *then)
{
    const bool has_lists = u->next->lifecycle.early_sidecars_n + u->next->lifecycle.ready_with_n;
    for (size_t i = 0; i < u->change->services_n && has_lists; i++) {
        const struct deploy_service *given = &u->change->services[i];
        if (!spec_needs_sidecar(u->next, given->name))
            continue;
        const struct service *stored = find_stored(u, given->name);
        if (!stored ||
            (revision == u->partner->revision && spec_replaces(&stored->spec, &given->spec)))
            return true;
    }
    if (!has_pods(u) || !(may_need_any(then) || may_need_any(u->next)))
        return false;
    for (const struct service *s = u->stored; s < u->stored + u->stored_n; s++)
        if (is_beside(&s->spec, u->partner) &&
            (spec_needs_sidecar(then, s->name) || spec_needs_sidecar(u->next, s->name) ||
             *str_or_empty(s->spec.lifecycle.pod.namespace)) &&
            differs_in(u, s, revision))
            return true;
    return false;
}

bool pod_update_replaces(const struct pod_update *update)
{
    return differs(update, update->partner->revision, &update->partner->spec);
}

int64_t pod_update_restarts(const struct pod_update *update, bool renews)
{
    const struct service *partner = update->partner;
    const struct spec *next = update->next;
    int64_t alike = -1, most = MAX(next->restarts, partner->spec.restarts), asked = 0;
    bool is_taken = false;
    struct task *tasks;
    size_t n;
    if (rollout_is_settled(partner->rollout) || !has_pods(update) ||
        spec_change(&partner->spec, next) != SPEC_REPLACE)
        return next->restarts;
    store_list(update->apply->store, TABLE_TASK, BY_SERVICE_ID, partner->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(spec) struct spec then = {0};
        struct err ignored;
        if (tasks[i].desired == DESIRED_END || tasks[i].revision == asked)
            continue;
        asked = tasks[i].revision;
        if (revision_spec(update->apply, partner, asked, &then, &ignored) < 0 ||
            spec_replaces(&then, next))
            continue;
        most = MAX(most, then.restarts);
        if (differs(update, asked, &then))
            is_taken |= then.restarts == next->restarts;
        else if (!renews && (may_need_any(&then) || may_need_any(&partner->spec)) &&
                 (then.restarts != partner->spec.restarts || spec_replaces(&partner->spec, next)))
            alike = then.restarts;
    }
    record_free_list(&task_type, tasks, n);
    return is_taken ? most + 1 : alike >= 0 ? alike : next->restarts;
}
