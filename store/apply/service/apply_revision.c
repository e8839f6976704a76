/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Revisions of a service's spec: a new one, those that are kept, and whose tasks belong to which.
 *
 * The service's row has the newest. Older ones are rows of their own: the last REVISIONS_KEPT of
 * them, the one that a failed rollout goes back to, and those that tasks still run.
 */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/task/evidence.h"
#include "store/level.h"
#include "store/spec/spec_change.h"
#include "store/storage/write_rule.h"
#include "store/task/run_once.h"

enum {
    UNFINISHED_LEVEL = 11,
};

/* --- what is kept -------------------------------------------------------------------------- */

static bool is_used(struct apply *apply, int64_t service_id, int64_t revision)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_TASK_OF_REVISION);
    sql_int(stmt, 1, service_id);
    sql_int(stmt, 2, revision);
    bool used = sql_step(stmt);
    sql_reset(stmt);
    return used;
}

bool revision_is_needed(struct apply *apply, const struct revision *revision)
{
    cleanup_of(service) struct service service = {0};
    store_get(apply->store, TABLE_SERVICE, revision->service_id, &service);
    return revision->revision == service.stable_revision ||
           is_used(apply, revision->service_id, revision->revision);
}

void revisions_trim(struct apply *apply, int64_t service_id)
{
    struct revision *revisions;
    size_t n;
    store_list(apply->store, TABLE_REVISION, BY_SERVICE_ID, service_id, &revisions, &n);
    for (size_t i = 0; i + REVISIONS_KEPT < n; i++)
        if (!revision_is_needed(apply, &revisions[i]))
            apply_delete(apply, TABLE_REVISION, revisions[i].id);
    record_free_list(&revision_type, revisions, n);
}

int revision_spec(struct apply *apply, const struct service *service, int64_t revision,
                  struct spec *ret_spec, struct err *err)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_REVISION_FIND);
    sql_int(stmt, 1, service->id);
    sql_int(stmt, 2, revision);
    if (!sql_step(stmt)) {
        cleanup_free char *title = service_title(service);
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, title,
                              "service %s.%s: revision %" PRId64
                              " is not in the history; see 'wherry service history %s.%s'",
                              service->stack, service->name, revision, service->stack,
                              service->name);
    }
    struct revision row;
    row_decode(TABLE_REVISION, stmt, &row);
    sql_reset(stmt);
    *ret_spec = row.spec;
    row.spec = (struct spec){0};
    record_release(&revision_type, &row);
    return 0;
}

/* What the tasks of a service say about the spec that it is about to lose. */
struct task_census {
    size_t wanted, held;
    size_t completed, serving; /* of the wanted ones */
    bool any_lasted;           /* see evidence.h */
    bool current_lasted;       /* the same, of the service's own revision */
    bool has_failed;           /* a task of that revision has */
};

/* This also settles its proof. */
static struct task_census take_census(struct apply *apply, struct service *service)
{
    struct task_census census = {0};
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    evidence_on_replaced(apply, service, tasks, n);
    census.has_failed = evidence_has_failed_task(service, tasks, n);
    for (size_t i = 0; i < n; i++) {
        const struct task *t = &tasks[i];
        const bool has_lasted =
            evidence_has_lasted(apply, &service->spec, t, apply_clock_ms(apply));
        census.any_lasted |= has_lasted;
        census.current_lasted |= has_lasted && t->revision == service->revision;
        census.held += t->desired == DESIRED_READY;
        if (t->desired != DESIRED_RUN)
            continue;
        census.wanted++;
        census.completed += t->state == TASK_COMPLETE;
        census.serving += evidence_is_serving(apply, service, t);
    }
    record_free_list(&task_type, tasks, n);
    return census;
}

static bool has_completed(const struct service *service, const struct task_census *census)
{
    return spec_may_be_one_shot(&service->spec) && census->completed > 0 &&
           census->completed == census->wanted;
}

/* The spec that @service has now is about to be an older one. */
static void keep_revision(struct apply *apply, const struct service *service,
                          const struct task_census *census)
{
    struct revision revision = {.id = apply_next_id(apply),
                                .service_id = service->id,
                                .revision = service->revision,
                                .spec = service->spec, /* borrowed, like the cause */
                                .cause = service->cause,
                                .revision_ms = service->revision_ms,
                                .author = service->author};
    revision.unfinished = store_level(apply->store) >= UNFINISHED_LEVEL &&
                          (!rollout_is_settled(service->rollout) || evidence_is_against(service));
    revision.untried = service->proof == PROOF_UNTRIED;
    revision.removed = store_level(apply->store) >= WRITE_RULE_LEVEL && service->removed;
    revision.completed =
        store_level(apply->store) >= UNFINISHED_LEVEL && has_completed(service, census);
    revision.spec.restart.implicit &= !census->current_lasted;
    apply_put(apply, TABLE_REVISION, &revision);
}

/* --- tasks --------------------------------------------------------------------------------- */

/* Tasks of earlier revisions that need not be replaced belong to the new one. Returns how many have
 * to be. */
static int64_t take_over(struct apply *apply, const struct service *service)
{
    struct task *tasks;
    size_t n;
    int64_t left = 0;
    int64_t asked = 0; /* the revision that was looked at last, and what came of it */
    enum spec_change change = SPEC_REPLACE;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        struct spec spec;
        struct err err;
        if (tasks[i].desired == DESIRED_END || task_is_terminal(tasks[i].state))
            continue;
        if (tasks[i].revision != asked) {
            asked = tasks[i].revision;
            change = SPEC_REPLACE;
            if (revision_spec(apply, service, asked, &spec, &err) == 0) {
                change = spec_change_at(store_level(apply->store), &spec, &service->spec);
                record_release(&spec_type, &spec);
            }
        }
        if (change == SPEC_REPLACE) {
            left++;
        } else {
            tasks[i].revision = service->revision;
            apply_put(apply, TABLE_TASK, &tasks[i]);
        }
    }
    record_free_list(&task_type, tasks, n);
    return left;
}

/* --- a new one ----------------------------------------------------------------------------- */

/* True if only the default monitor time is left of the rollout. 'wherry deploy' does not wait for
 * that, and has told its user that this revision works. */
static bool is_only_monitored(struct apply *apply, const struct service *service,
                              const struct task_census *census)
{
    return store_level(apply->store) >= UNFINISHED_LEVEL && service->rollout == ROLLOUT_UPDATING &&
           service->spec.update.monitor_ms == 0 && census->serving > 0 &&
           census->serving == census->wanted + census->held;
}

enum trial_result revision_trial(struct apply *apply, const struct service *service,
                                 struct recorded_service *entry)
{
    struct service judged = *service; /* borrows; only its proof changes */
    const struct task_census census = take_census(apply, &judged);
    const bool is_over =
        rollout_is_settled(service->rollout) || is_only_monitored(apply, &judged, &census);
    const bool is_paused =
        service->rollout == ROLLOUT_PAUSED || service->rollout == ROLLOUT_ROLLBACK_PAUSED;
    entry->completed = has_completed(service, &census);
    entry->spec.restart.implicit &= !census.current_lasted;
    if (is_over && !evidence_is_against(&judged) &&
        (!entry->is_migration || census.completed == census.wanted))
        return judged.proof == PROOF_GIVEN ? TRIAL_PASSED : TRIAL_SPARED;
    return census.has_failed || (is_paused && !str_equal(service->rollout_message, CAUSE_MANUAL))
               ? TRIAL_FAILED
               : TRIAL_PENDING;
}

bool revision_is_unfinished(const struct service *service, const struct revision *revision)
{
    /* Earlier releases have recorded only the stable revision. */
    return revision->unfinished || (!revision->untried && service->stable_revision > 0 &&
                                    revision->revision > service->stable_revision);
}

/* True if the revision that @service is about to lose is the one for a rollback to go to. If none
 * has worked, a person may still choose it, unless that would skip its migration. */
static bool is_stable(const struct service *service)
{
    if (!rollout_is_settled(service->rollout))
        return false;
    return service->proof == PROOF_GIVEN ||
           (service->stable_revision == 0 &&
            (service->proof == PROOF_PENDING || !spec_awaits_migration(&service->spec)));
}

/* @is_new: the revision needs other tasks than the one before. */
static void begin_rollout(struct apply *apply, struct service *service, const char *cause,
                          bool is_new)
{
    const bool is_release = str_equal(cause, CAUSE_DEPLOYED) || str_equal(cause, CAUSE_AUTO_UPDATE);
    service->rolled_back = store_level(apply->store) >= UNFINISHED_LEVEL && !is_release &&
                           (service->rolled_back || cause_is_rollback(cause));
    free(service->cause);
    service->cause = str_copy(cause);
    author_set(&service->author, apply->author.name, apply->author.commit);
    service->revision_ms = apply->now_ms;
    free(service->rollout_message);
    service->rollout_message = NULL;
    bool job = mode_is_job(service->spec.mode);
    bool any = take_over(apply, service) > 0;
    service->rollout = any && !job ? ROLLOUT_UPDATING : ROLLOUT_DONE;
    if (is_new)
        evidence_await(apply, service);
    service->rollout_ms = apply_clock_ms(apply);
}

static void set_spec(struct service *service, const struct spec *spec)
{
    struct spec copy; /* @spec may be what the service has */
    record_copy(&spec_type, spec, &copy);
    record_release(&spec_type, &service->spec);
    service->spec = copy;
}

bool service_revise(struct apply *apply, struct service *service, const struct spec *spec,
                    const char *cause)
{
    return service_revise_among(apply, service, spec, cause, NULL, 0);
}

bool service_revise_among(struct apply *apply, struct service *service, const struct spec *spec,
                          const char *cause, const struct service *siblings, size_t siblings_n)
{
    cleanup_free char *title = service_title(service);
    enum spec_change change = spec_change_at(store_level(apply->store), &service->spec, spec);
    if (service->lacks_migration &&
        (str_equal(cause, CAUSE_DEPLOYED) || cause_is_rollback(cause))) {
        service->lacks_migration = false;
        apply_put(apply, TABLE_SERVICE, service);
    }
    /* The file now says what the rollback has brought back, so its problem is fixed. */
    if (store_level(apply->store) >= UNFINISHED_LEVEL && str_equal(cause, CAUSE_DEPLOYED) &&
        change <= SPEC_SCALED && *str_or_empty(service->rollout_message) &&
        !str_equal(service->rollout_message, CAUSE_MANUAL) &&
        (service->rollout == ROLLOUT_ROLLED_BACK || service->rollout == ROLLOUT_ROLLING_BACK)) {
        free(steal(&service->rollout_message));
        apply_put(apply, TABLE_SERVICE, service);
    }
    if (!service->removed && change == SPEC_SAME)
        return false;
    if (!service->removed && change == SPEC_SCALED) {
        if (!str_equal(str_or_empty(service->spec.container_name),
                       str_or_empty(spec->container_name)) &&
            service->spec.replicas == spec->replicas)
            apply_event(apply, "service", title, "container_name changed");
        else if (service->spec.replicas == spec->replicas &&
                 (service->spec.exposed_n + spec->exposed_n > 0 ||
                  !record_equal(&lifecycle_type, &service->spec.lifecycle, &spec->lifecycle)))
            apply_event(apply, "service", title, "settings changed");
        else
            apply_event(apply, "service", title, "scaled from %" PRId64 " to %" PRId64,
                        service->spec.replicas, spec->replicas);
        set_spec(service, spec);
    } else {
        const struct task_census census = take_census(apply, service);
        if (!cause_is_rollback(cause) && is_only_monitored(apply, service, &census))
            service->rollout = ROLLOUT_DONE;
        keep_revision(apply, service, &census);
        if (is_stable(service))
            service->stable_revision = service->revision;
        files_times_revise(apply, service, spec, siblings, siblings_n);
        service->revision++;
        service->removed = false;
        set_spec(service, spec);
        if (census.any_lasted && !cause_is_rollback(cause))
            service->spec.restart.implicit = false;
        apply_event(apply, "service", title, "updated to revision %" PRId64, service->revision);
        begin_rollout(apply, service, cause, change == SPEC_REPLACE);
        if (change < SPEC_REPLACE)
            runs_take_over(apply, service);
    }
    stopped_slots_revise(service, change == SPEC_REPLACE);
    service->updated_ms = apply->now_ms;
    apply_put(apply, TABLE_SERVICE, service);
    revisions_trim(apply, service->id);
    return true;
}
