/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/service/apply_autoscale.h"

#include "base/base.h"
#include "store/apply/service/apply_sidecars.h"
#include "store/quota/quota_demand.h"
#include "store/spec/autoscale_check.h"

enum {
    TEXT_MAX = 400, /* bytes of a cause or a detail */
};

int apply_autoscale_validate(const struct spec *spec, const char *object, struct err *err)
{
    if (autoscale_check(spec, err) < 0)
        return err_wrap(err, "%s: autoscale", object);
    if (spec->autoscale.max > REPLICAS_MAX)
        return err_set(err, ERR_INVALID, "%s: autoscale: max must be at most %d", object,
                       REPLICAS_MAX);
    return 0;
}

static void note_count(const struct apply *apply, struct service *service, int64_t replicas,
                       const char *cause)
{
    struct autoscale_state *state = &service->autoscale;
    free(state->cause);
    state->cause = str_copy(cause);
    state->scaled_ms = apply->now_ms;
    state->from = service->spec.replicas;
    state->to = replicas;
}

static void note_problem(const struct apply *apply, struct autoscale_state *state,
                         enum autoscale_problem problem, const char *detail)
{
    free(state->detail);
    state->detail = problem ? str_copy(detail) : NULL;
    if (problem != state->problem)
        state->problem_ms = problem ? apply->now_ms : 0;
    state->problem = problem;
}

void apply_autoscale_keep_count(const struct apply *apply, struct service *service,
                                struct spec *spec)
{
    if (spec->autoscale.max == 0 || service->removed) {
        record_release(&autoscale_state_type, &service->autoscale);
        spec->replicas = autoscale_clamp(&spec->autoscale, spec->replicas);
        return;
    }
    if (!record_equal(&autoscale_type, &spec->autoscale, &service->spec.autoscale))
        note_problem(apply, &service->autoscale, AUTOSCALE_NONE, NULL);
    spec->replicas = autoscale_clamp(&spec->autoscale, service->spec.replicas);
    if (spec->replicas != service->spec.replicas)
        note_count(apply, service, spec->replicas, "min or max was changed");
}

int apply_autoscale_set_manually(const struct apply *apply, struct service *service,
                                 int64_t replicas, struct err *err)
{
    const struct autoscale *a = &service->spec.autoscale;
    if (autoscale_clamp(a, replicas) != replicas)
        return err_set(err, ERR_INVALID,
                       "cannot scale service %s.%s to %" PRId64 ": it is autoscaled from %" PRId64
                       " to %" PRId64 " tasks; %s",
                       service->stack, service->name, replicas, a->min, a->max,
                       replicas == 0 ? "use 'wherry stop' to stop it"
                                     : "change x-wherry.autoscale and deploy");
    if (a->max > 0 && replicas != service->spec.replicas)
        note_count(apply, service, replicas, "set with 'wherry scale'");
    return 0;
}

static void report_problem(struct apply *apply, const char *title,
                           const struct change_autoscale *change)
{
    if (change->problem == AUTOSCALE_NONE)
        apply_event(apply, "service", title, "autoscaling follows the load again");
    else
        apply_event_as(apply, EVENT_WARNING, "service", title, "%s: %s",
                       autoscale_problem_text(change->problem), str_or_empty(change->detail));
}

int apply_autoscale(struct apply *apply, const struct change_autoscale *change, struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (apply_get(apply, TABLE_SERVICE, change->service_id, &service, err) < 0)
        return err->code;
    cleanup_free char *title = service_title(&service);
    const char *cause = str_or_empty(change->cause);
    if (service.removed || service.stopped || service.spec.autoscale.max == 0 ||
        service.revision != change->revision || service.spec.replicas != change->from)
        return err_set(err, ERR_CONFLICT, "service %s was modified concurrently", title);
    if (autoscale_clamp(&service.spec.autoscale, change->to) != change->to ||
        change->problem > AUTOSCALE_UNMEASURED || strlen(cause) > TEXT_MAX ||
        strlen(str_or_empty(change->detail)) > TEXT_MAX)
        return err_set(err, ERR_INVALID,
                       "service %s: invalid autoscaling decision; the number of tasks is unchanged",
                       title);
    if (change->to > change->from &&
        change->to - change->from > quota_tasks_left(apply->store, &service, NULL))
        return err_set(err, ERR_CONFLICT, "service %s: its quota has no room for more tasks",
                       title);
    if (change->to == change->from && change->problem == service.autoscale.problem)
        return 0;
    if (change->to != change->from) {
        apply_event(apply, "service", title, "scaled from %" PRId64 " to %" PRId64 ": %s",
                    change->from, change->to, cause);
        note_count(apply, &service, change->to, cause);
        service.spec.replicas = change->to;
        service.updated_ms = apply->now_ms;
        stopped_slots_revise(&service, false);
        apply_sidecars_follow_count(apply, &service);
    }
    if (change->problem != service.autoscale.problem) {
        report_problem(apply, title, change);
        note_problem(apply, &service.autoscale, change->problem, change->detail);
    }
    apply_put(apply, TABLE_SERVICE, &service);
    return 0;
}
