/* SPDX-License-Identifier: Apache-2.0 */
#include "store/deploy/deploy_history.h"

#include "base/base.h"

void deploy_history_release(struct deploy_history *history)
{
    record_free_list(&deploy_record_type, history->records, history->n);
    *history = (struct deploy_history){0};
}

const struct deploy_record *deploy_history_last(const struct deploy_history *history)
{
    return history->n > 0 ? &history->records[history->n - 1] : NULL;
}

const struct deploy_record *deploy_history_find(const struct deploy_history *history,
                                                int64_t number)
{
    for (size_t i = 0; i < history->n; i++)
        if (history->records[i].number == number)
            return &history->records[i];
    return NULL;
}

const struct deploy_record *deploy_history_before(const struct deploy_history *history,
                                                  const struct deploy_record *record)
{
    return record && record > history->records ? record - 1 : NULL;
}

const struct deploy_record *deploy_history_origin(const struct deploy_history *history,
                                                  const struct deploy_record *record)
{
    while (record && deploy_record_is_rollback(record)) {
        const int64_t number = record->restores ?: record->number - 1;
        record = number < record->number ? deploy_history_find(history, number) : NULL;
    }
    return record;
}

const struct recorded_service *deploy_history_find_failure(const struct deploy_history *history,
                                                           const struct deploy_record *record)
{
    for (size_t i = 0; i < record->services_n; i++) {
        const struct recorded_service *then = &record->services[i];
        const struct recorded_service *now =
            deploy_record_find(deploy_history_last(history), then->name);
        const bool stays_removed = then->removed && (!now || now->removed);
        if (then->trial >= TRIAL_SPARED || stays_removed || then->withdrawn ||
            (deploy_record_runs_once(then) && !then->is_migration))
            continue;
        /* A service that has been broken for weeks must not undo all that came since. */
        if (!now || !deploy_record_specs_match(&then->spec, &now->spec))
            return then;
    }
    return NULL;
}

/* A rollback that was replaced too soon to tell is as good as what it has restored. */
static bool is_trusted(const struct deploy_history *history, const struct deploy_record *record)
{
    const struct recorded_service *failure = deploy_history_find_failure(history, record);
    const struct deploy_record *restored = deploy_history_find(history, record->restores);
    if (record->kind == KIND_AUTOMATIC_ROLLBACK && record->restores == 0)
        return false; /* it has left a part of a failed deploy */
    return !failure ||
           (restored && restored < record && deploy_record_outcome(record) != TRIAL_FAILED &&
            is_trusted(history, restored));
}

const struct deploy_record *deploy_history_target(const struct deploy_history *history)
{
    return deploy_history_target_of(history, deploy_history_last(history));
}

const struct deploy_record *deploy_history_target_of(const struct deploy_history *history,
                                                     const struct deploy_record *record)
{
    do
        record = deploy_history_before(history, deploy_history_origin(history, record));
    while (record && !is_trusted(history, record));
    return record;
}

bool deploy_history_needs(const struct deploy_history *history, const struct deploy_record *record)
{
    const struct deploy_record *last = deploy_history_last(history);
    const struct deploy_record *target = deploy_history_target(history);
    const bool has_data_of_target =
        target && record->number == target->number + 1 && record->backup.volumes_n > 0;
    return record == last || record == target || record == deploy_history_origin(history, last) ||
           has_data_of_target;
}
