/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/deploy/lineup.h"

#include "base/base.h"
#include "store/apply/service/deploy_hooks.h"
#include "store/spec/one_off.h"
#include "store/task/run_once.h"

enum {
    SHORT_RUN_MS = 300000,
};

/* --- now -------------------------------------------------------------------------------------- */

static int by_service_name(const void *a, const void *b)
{
    return strcmp(((const struct recorded_service *)a)->name,
                  ((const struct recorded_service *)b)->name);
}

void lineup_sort(struct deploy_record *record)
{
    if (record->services_n > 1)
        qsort(record->services, record->services_n, sizeof(*record->services), by_service_name);
}

static enum trial_result judge_job(struct apply *apply, const struct service *job)
{
    if (*str_or_empty(job->spec.job.schedule) || job->spec.lifecycle.hook.turn == TURN_SKIPPED)
        return TRIAL_SPARED;
    const enum job_state state = deploy_job_outcome(apply, job);
    if (state == JOB_SUCCEEDED)
        return TRIAL_PASSED;
    return state == JOB_FAILED || state == JOB_CANCELED ? TRIAL_FAILED : TRIAL_PENDING;
}

/* A release that was deployed while it was stopped would otherwise come back without its schema. */
static void await_migrations(struct deploy_record *record)
{
    for (size_t i = 0; i < record->services_n; i++) {
        struct recorded_service *service = &record->services[i];
        for (size_t k = 0; k < service->spec.depends_on_n && service->trial == TRIAL_SPARED; k++) {
            const struct depends_spec *depends = &service->spec.depends_on[k];
            const struct recorded_service *on = deploy_record_find(record, depends->service);
            if (depends->condition == DEPENDS_COMPLETED && on && !on->withdrawn &&
                on->trial != TRIAL_PASSED)
                service->trial = TRIAL_PENDING;
        }
    }
}

static void take_services(struct apply *apply, struct deploy_record *record)
{
    struct service *services;
    size_t n;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, record->stack_id, &services, &n);
    record->services = mem_alloc(n, sizeof(*record->services));
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        if (s->removed || one_off_applies(&s->spec))
            continue;
        struct recorded_service *entry = &record->services[record->services_n++];
        *entry = (struct recorded_service){.name = str_copy(s->name),
                                           .id = s->id,
                                           .revision = s->revision,
                                           .replicas = s->spec.replicas,
                                           .is_migration = service_is_migration(s, services, n),
                                           .withdrawn = s->withdrawn};
        record_copy(&spec_type, &s->spec, &entry->spec);
        entry->trial =
            mode_is_job(s->spec.mode) ? judge_job(apply, s) : revision_trial(apply, s, entry);
    }
    record_free_list(&service_type, services, n);
    lineup_sort(record);
    await_migrations(record);
}

static void take_networks(struct store *store, struct deploy_record *record)
{
    struct network *rows;
    size_t n;
    store_list(store, TABLE_NETWORK, BY_STACK_ID, record->stack_id, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        const struct network *row = &rows[i];
        const struct deploy_network network = {.name = row->name,
                                               .full = true,
                                               .prefix = row->own_range ? row->prefix : NULL,
                                               .ipv6 = *str_or_empty(row->prefix6) != '\0',
                                               .prefix6 = row->own_range6 ? row->prefix6 : NULL,
                                               .ip_range = row->ip_range,
                                               .internal = row->internal,
                                               .attachable = row->attachable,
                                               .lan = row->lan,
                                               .labels = row->labels,
                                               .labels_n = row->labels_n};
        record_copy(&deploy_network_type, &network, &LIST_ADD(record->networks));
    }
    record_free_list(&network_type, rows, n);
}

static void take_volumes(struct store *store, struct deploy_record *record)
{
    struct volume *rows;
    size_t n;
    store_list(store, TABLE_VOLUME, BY_STACK_ID, record->stack_id, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        const struct volume *row = &rows[i];
        const struct deploy_volume volume = {.name = row->name,
                                             .options = row->options,
                                             .options_n = row->options_n,
                                             .labels = row->labels,
                                             .labels_n = row->labels_n,
                                             .copies = row->copies_given ? row->copies : 0,
                                             .backup = row->backup,
                                             .min_bytes = row->min_bytes};
        record_copy(&deploy_volume_type, &volume, &LIST_ADD(record->volumes));
    }
    record_free_list(&volume_type, rows, n);
}

struct deploy_record lineup_take(struct apply *apply, const struct stack *stack)
{
    struct deploy_record record = {.stack_id = stack->id, .stack = str_copy(stack->name)};
    take_services(apply, &record);
    take_networks(apply->store, &record);
    take_volumes(apply->store, &record);
    return record;
}

/* --- the newest record ------------------------------------------------------------------------ */

/* A release that has worked is still good while a restart or a new secret replaces its tasks. */
static bool has_passed_earlier(struct store *store, const struct recorded_service *deployed,
                               const struct recorded_service *now)
{
    struct revision *rows = NULL;
    size_t n = 0;
    if (now->id != deployed->id)
        return false;
    bool has_passed = deployed->trial == TRIAL_PASSED;
    if (!has_passed && now->revision > deployed->revision && !mode_is_job(now->spec.mode))
        store_list(store, TABLE_REVISION, BY_SERVICE_ID, now->id, &rows, &n);
    for (size_t i = 0; i < n; i++)
        has_passed |= rows[i].revision >= deployed->revision && !rows[i].unfinished &&
                      !rows[i].untried && (!now->is_migration || rows[i].completed);
    record_free_list(&revision_type, rows, n);
    return has_passed;
}

/* A release that exits a few seconds after it is healthy gets through its rollout. One that has run
 * well for long is not blamed for a later crash loop. */
static bool has_always_crashed(struct apply *apply, const struct recorded_service *now,
                               int64_t since_ms)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, now->id, &tasks, &n);
    for (const struct task *t = tasks; t && t < tasks + n; t++)
        found |= t->desired == DESIRED_RUN && t->revision == now->revision &&
                 t->problem.crashes > 0 && !t->problem.partial &&
                 apply->now_ms - since_ms < t->run * SHORT_RUN_MS;
    record_free_list(&task_type, tasks, n);
    return found;
}

static void refresh(struct apply *apply, const struct stack *stack, struct deploy_record *last)
{
    cleanup_of(deploy_record) struct deploy_record now = lineup_take(apply, stack);
    cleanup_of(deploy_record) struct deploy_record merged = {0};
    for (size_t i = 0; i < now.services_n; i++) {
        struct recorded_service *service = &now.services[i];
        const struct recorded_service *deployed = deploy_record_find(last, service->name);
        if (deployed) {
            if (service->trial != TRIAL_PASSED &&
                has_passed_earlier(apply->store, deployed, service))
                service->trial = TRIAL_PASSED;
            if (deployed->trial != TRIAL_PASSED && !mode_is_job(service->spec.mode) &&
                has_always_crashed(apply, service, last->created_ms))
                service->trial = TRIAL_FAILED;
            service->revision = deployed->revision;
            service->replicas = deployed->replicas;
            service->is_changed = deployed->is_changed;
        }
        record_copy(&recorded_service_type, service, &LIST_ADD(merged.services));
    }
    for (size_t i = 0; i < last->services_n; i++) {
        last->services[i].removed = !deploy_record_find(&now, last->services[i].name);
        if (last->services[i].removed)
            record_copy(&recorded_service_type, &last->services[i], &LIST_ADD(merged.services));
    }
    record_free_list(&recorded_service_type, last->services, last->services_n);
    last->services = steal(&merged.services);
    last->services_n = merged.services_n;
    merged.services_n = 0;
    last->is_too_large = false;
    lineup_sort(last);
}

struct deploy_history lineup_read_history(struct apply *apply, const struct stack *stack)
{
    struct deploy_history history;
    store_list(apply->store, TABLE_DEPLOY_RECORD, BY_STACK_ID, stack->id, &history.records,
               &history.n);
    if (history.n == 0)
        history = lineup_guess_history(apply, stack);
    if (history.n > 0)
        refresh(apply, stack, &history.records[history.n - 1]);
    return history;
}

struct deploy_history deploy_history_read(struct store *store, const struct stack *stack,
                                          int64_t now_ms)
{
    return lineup_read_history(&(struct apply){.store = store, .now_ms = now_ms}, stack);
}

/* --- comparisons ------------------------------------------------------------------------------ */

static bool service_matches(const struct recorded_service *a, const struct recorded_service *b)
{
    return b && !a->removed && !b->removed && deploy_record_specs_match(&a->spec, &b->spec);
}

static bool has_services_of(const struct deploy_record *a, const struct deploy_record *b,
                            bool as_rollback)
{
    for (size_t i = 0; i < b->services_n; i++) {
        const struct recorded_service *its = &b->services[i];
        const struct recorded_service *own = deploy_record_find(a, its->name);
        if (its->removed || (as_rollback && deploy_record_runs_once(its)) ||
            (as_rollback && own && deploy_record_runs_once(own)))
            continue;
        if (!service_matches(its, own) ||
            (!as_rollback &&
             (own->spec.replicas != its->spec.replicas || own->withdrawn != its->withdrawn)))
            return false;
    }
    return true;
}

/* Both lists are of records of @type that begin with their name. */
static bool lists_match(const struct record_type *type, const void *a, size_t a_n, const void *b,
                        size_t b_n, bool may_lack)
{
    size_t found = 0;
    for (size_t i = 0; i < a_n; i++)
        for (size_t k = 0; k < b_n; k++) {
            const void *x = (const char *)a + i * type->size, *y = (const char *)b + k * type->size;
            if (!record_field_equal(&type->fields[0], x, y))
                continue;
            if (!record_equal(type, x, y))
                return false;
            found++;
        }
    return may_lack || (found == a_n && found == b_n);
}

bool lineup_matches(const struct deploy_record *a, const struct deploy_record *b, bool as_rollback)
{
    return has_services_of(a, b, as_rollback) && has_services_of(b, a, as_rollback) &&
           lists_match(&deploy_network_type, a->networks, a->networks_n, b->networks, b->networks_n,
                       as_rollback) &&
           lists_match(&deploy_volume_type, a->volumes, a->volumes_n, b->volumes, b->volumes_n,
                       as_rollback);
}

static bool has_ever_passed(const struct deploy_history *history,
                            const struct recorded_service *service)
{
    for (size_t i = 0; i < history->n; i++) {
        const struct recorded_service *then =
            deploy_record_find(&history->records[i], service->name);
        if (then && then->trial == TRIAL_PASSED && service_matches(service, then))
            return true;
    }
    return false;
}

void lineup_follow(const struct deploy_history *history, struct deploy_record *record)
{
    const struct deploy_record *last = deploy_history_last(history);
    const bool is_rollback = deploy_record_is_rollback(record);
    const bool has_file = record->kind == KIND_DEPLOY || record->kind == KIND_EDIT;
    record->number = last ? last->number + 1 : 1;
    for (size_t i = 0; i < record->services_n; i++) {
        struct recorded_service *service = &record->services[i];
        const struct recorded_service *was = deploy_record_find(last, service->name);
        const bool is_same = service_matches(service, was);
        const bool is_scaled = was && was->spec.replicas != service->spec.replicas;
        service->is_changed = !is_same || is_scaled || was->withdrawn > service->withdrawn;
        if (was && !is_scaled && !has_file) /* a count that was set by hand remains that */
            service->replicas = was->replicas;
        if (record->id == 0)
            continue;
        /* Only what is known for good is stored. Readers judge the rest anew. */
        const bool has_passed =
            is_rollback ? has_ever_passed(history, service) : is_same && was->trial == TRIAL_PASSED;
        service->trial = has_passed ? TRIAL_PASSED : TRIAL_PENDING;
    }
    if (!is_rollback || record->restores != 0 || !last || lineup_matches(last, record, true))
        return;
    for (const struct deploy_record *r = last; r && record->restores == 0;
         r = deploy_history_before(history, r))
        if (!r->is_too_large && lineup_matches(r, record, true))
            record->restores = r->number;
}
