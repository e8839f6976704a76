/* SPDX-License-Identifier: Apache-2.0 */
#include "store/deploy/deploy_record.h"

#include "base/base.h"

static int compare_with_name(const void *name, const void *service)
{
    return strcmp(name, str_or_empty(((const struct recorded_service *)service)->name));
}

const struct recorded_service *deploy_record_find(const struct deploy_record *record,
                                                  const char *name)
{
    if (!record || record->services_n == 0)
        return NULL;
    return bsearch(str_or_empty(name), record->services, record->services_n,
                   sizeof(*record->services), compare_with_name);
}

bool deploy_record_is_rollback(const struct deploy_record *record)
{
    return record->kind == KIND_ROLLBACK || record->kind == KIND_AUTOMATIC_ROLLBACK;
}

bool deploy_record_has_files(const struct deploy_record *record)
{
    return record->files.stored.key.data.len > 0 || record->files.source.len > 0;
}

bool deploy_record_specs_match(const struct spec *a, const struct spec *b)
{
    struct spec like = *b; /* borrows */
    like.replicas = a->replicas;
    like.restarts = a->restarts;
    like.restart.implicit = a->restart.implicit;
    like.built = a->built;
    like.lifecycle.hook.turn = a->lifecycle.hook.turn;
    like.lifecycle.awaited_hooks = a->lifecycle.awaited_hooks;
    like.lifecycle.awaited_hooks_n = a->lifecycle.awaited_hooks_n;
    return record_equal(&spec_type, a, &like);
}

bool deploy_record_runs_once(const struct recorded_service *service)
{
    if (mode_is_job(service->spec.mode))
        return !*str_or_empty(service->spec.job.schedule);
    return service->is_migration || service->completed;
}

enum trial_result deploy_record_outcome(const struct deploy_record *record)
{
    enum trial_result outcome = TRIAL_PASSED;
    for (size_t i = 0; i < record->services_n; i++) {
        const struct recorded_service *service = &record->services[i];
        if (!service->is_changed || service->withdrawn || service->removed)
            continue;
        if (service->trial == TRIAL_FAILED)
            return TRIAL_FAILED;
        if (service->trial == TRIAL_PENDING)
            outcome = TRIAL_PENDING;
    }
    return outcome;
}
