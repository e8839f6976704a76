/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/deploy/recording.h"

#include "base/base.h"
#include "store/apply/deploy/lineup.h"
#include "store/level.h"
#include "store/owner.h"

enum {
    SURELY_DECODES_BYTES = 32 << 10, /* no record of this size can exceed RECORD_MEMORY_MAX */
};

/* --- rows ------------------------------------------------------------------------------------- */

/* Return the size of @record as a row. Drop its services first if they make it too large: many
 * deploys can add up to more than one row may hold. */
static size_t fit_record(struct deploy_record *record)
{
    cleanup_buf struct buf row = BUF_INIT;
    cleanup_of(deploy_record) struct deploy_record decoded = {0};
    record_encode(&deploy_record_type, record, &row);
    if (row.len <= SURELY_DECODES_BYTES ||
        (row.len <= DEPLOY_RECORD_BYTES &&
         record_decode(&deploy_record_type, row.data, row.len, true, &decoded, NULL) == 0))
        return row.len;
    record_free_list(&recorded_service_type, steal(&record->services), record->services_n);
    record_free_list(&deploy_network_type, steal(&record->networks), record->networks_n);
    record_free_list(&deploy_volume_type, steal(&record->volumes), record->volumes_n);
    record->services_n = record->networks_n = record->volumes_n = 0;
    record->is_too_large = true;
    return STORED_PROJECT_MAX;
}

static void save_record(struct apply *apply, struct deploy_record *record)
{
    if (record->id == 0)
        record->id = apply_next_id(apply);
    fit_record(record);
    apply_put(apply, TABLE_DEPLOY_RECORD, record);
}

static void save_guessed(struct apply *apply, struct deploy_history *history)
{
    for (size_t i = 0; i < history->n; i++)
        if (history->records[i].id == 0)
            save_record(apply, &history->records[i]);
}

static void trim_history(struct apply *apply, struct deploy_history *history, const char *stack)
{
    cleanup_free bool *is_needed = mem_alloc(history->n, sizeof(bool));
    for (size_t age = 0; age < history->n; age++) /* before fit_record() empties any */
        is_needed[age] = deploy_history_needs(history, &history->records[history->n - 1 - age]);
    size_t bytes = 0;
    bool has_dropped = false;
    for (size_t age = 0; age < history->n; age++) {
        struct deploy_record *record = &history->records[history->n - 1 - age];
        bytes += fit_record(record);
        if (is_needed[age] || (age < DEPLOY_RECORDS_KEPT && bytes <= DEPLOY_HISTORY_BYTES))
            continue;
        apply_delete(apply, TABLE_DEPLOY_RECORD, record->id);
        has_dropped = true;
    }
    if (has_dropped)
        contents_collect(apply, stack);
}

void recording_delete_all(struct apply *apply, int64_t stack_id)
{
    cleanup_history struct deploy_history history = {0};
    store_list(apply->store, TABLE_DEPLOY_RECORD, BY_STACK_ID, stack_id, &history.records,
               &history.n);
    for (size_t i = 0; i < history.n; i++)
        apply_delete(apply, TABLE_DEPLOY_RECORD, history.records[i].id);
}

/* --- a deploy --------------------------------------------------------------------------------- */

static bool is_recorded_stack(const struct stack *stack)
{
    return !str_equal(stack->project, RUN_PROJECT) && !str_equal(stack->project, SOLO_PROJECT);
}

struct recording recording_begin(struct apply *apply, const char *stack)
{
    cleanup_of(stack) struct stack row = {0};
    struct recording recording = {0};
    if (store_level(apply->store) < DEPLOY_RECORD_LEVEL)
        return recording;
    recording.stack = str_or_empty(stack);
    if (store_find(apply->store, TABLE_STACK, recording.stack, &row) == 0 &&
        is_recorded_stack(&row))
        recording.before = lineup_read_history(apply, &row);
    return recording;
}

void recording_release(struct recording *recording)
{
    deploy_history_release(&recording->before);
}

static enum deploy_kind kind_of(const struct change_stack_deploy *change)
{
    if (!change)
        return KIND_AUTOMATIC_UPDATE;
    if (!change->rollback.on)
        return change->is_edit ? KIND_EDIT : KIND_DEPLOY;
    return str_equal(change->rollback.message, CAUSE_MANUAL) ? KIND_ROLLBACK
                                                             : KIND_AUTOMATIC_ROLLBACK;
}

/* Docker's API changes single services, and has no files. */
static bool is_from_files(const struct change_stack_deploy *change)
{
    return change && !change->rollback.on &&
           (change->inputs.is_known || change->stored.key.data.len > 0 || change->source.len > 0);
}

static void set_files(struct deploy_record *record, const struct change_stack_deploy *change)
{
    const struct recorded_files files = {
        .stored = change->stored, .source = change->source, .inputs = change->inputs};
    record_release(&recorded_files_type, &record->files);
    record_copy(&recorded_files_type, &files, &record->files);
}

static void inherit_files(const struct deploy_history *history, struct deploy_record *record)
{
    const struct deploy_record *restored = deploy_history_find(history, record->restores);
    const struct deploy_record *from = restored ?: deploy_history_last(history);
    if (!from)
        return;
    record_copy(&recorded_files_type, &from->files, &record->files);
    /* A deploy of the same file keeps an automatic update. */
    record->files.are_outdated |= !restored && record->kind != KIND_AUTOMATIC_UPDATE;
}

/* A service that is rolled back for lack of progress has no task that says so. */
static void blame_rolled_back(struct deploy_record *last, const struct deploy_rollback *rollback)
{
    for (size_t i = 0; i < last->services_n && rollback->revisions_n > 0; i++)
        if (str_equal(last->services[i].name, rollback->revisions[0].service) &&
            last->services[i].trial == TRIAL_PENDING)
            last->services[i].trial = TRIAL_FAILED;
}

static void drop_stack_files(struct apply *apply, struct stack *stack)
{
    if (stack->source.len == 0 && stack->stored.key.data.len == 0)
        return;
    bytes_set(&stack->source, NULL, 0);
    record_release(&sealed_project_type, &stack->stored);
    apply_put(apply, TABLE_STACK, stack);
}

void recording_end(struct apply *apply, struct recording *recording,
                   const struct change_stack_deploy *change)
{
    struct deploy_history *history = &recording->before;
    cleanup_of(stack) struct stack stack = {0};
    if (!recording->stack || store_find(apply->store, TABLE_STACK, recording->stack, &stack) < 0 ||
        !is_recorded_stack(&stack))
        return;
    drop_stack_files(apply, &stack);
    save_guessed(apply, history);
    cleanup_of(deploy_record) struct deploy_record record = lineup_take(apply, &stack);
    struct deploy_record *last = history->n > 0 ? &history->records[history->n - 1] : NULL;
    record.kind = kind_of(change);
    if (last && !deploy_record_is_rollback(&record) && lineup_matches(last, &record, false)) {
        if (!is_from_files(change))
            return;
        /* Its row must keep the services as they were deployed. */
        cleanup_of(deploy_record) struct deploy_record row = {0};
        check(store_get(apply->store, TABLE_DEPLOY_RECORD, last->id, &row) == 0);
        set_files(&row, change);
        save_record(apply, &row);
        return;
    }
    record.id = apply_next_id(apply);
    record.restores = change ? change->rollback.restores : 0;
    record.is_atomic = change && change->is_atomic;
    record.with_data = change && change->rollback.with_data;
    if (change)
        record_copy(&deploy_backup_type, &change->backup, &record.backup);
    record.project = str_copy(stack.project);
    record.created_ms = apply->now_ms;
    author_set(&record.author, apply->author.name, apply->author.commit);
    lineup_follow(history, &record);
    if (is_from_files(change))
        set_files(&record, change);
    else
        inherit_files(history, &record);
    if (last && change && record.kind == KIND_AUTOMATIC_ROLLBACK)
        blame_rolled_back(last, &change->rollback);
    if (last)
        save_record(apply, last);
    save_record(apply, &record);
    history->records = mem_resize(history->records, history->n + 1, sizeof(record));
    history->records[history->n++] = record;
    record = (struct deploy_record){0};
    trim_history(apply, history, stack.name);
}

void recording_note_removal(struct apply *apply, const struct service *service)
{
    cleanup_recording struct recording recording = recording_begin(apply, service->stack);
    const struct deploy_record *last = deploy_history_last(&recording.before);
    const struct recorded_service *judged = deploy_record_find(last, service->name);
    cleanup_of(deploy_record) struct deploy_record row = {0};
    if (!judged || store_get(apply->store, TABLE_DEPLOY_RECORD, last->id, &row) < 0)
        return;
    for (size_t i = 0; i < row.services_n; i++)
        if (str_equal(row.services[i].name, service->name))
            row.services[i].trial = judged->trial;
    save_record(apply, &row);
}

/* --- stacks of earlier releases --------------------------------------------------------------- */

void recording_migrate(struct apply *apply)
{
    struct stack *stacks;
    size_t n;
    store_list(apply->store, TABLE_STACK, BY_NONE, 0, &stacks, &n);
    for (size_t i = 0; i < n; i++) {
        if (!is_recorded_stack(&stacks[i]))
            continue;
        cleanup_history struct deploy_history history = lineup_guess_history(apply, &stacks[i]);
        save_guessed(apply, &history);
        if (history.n > 0)
            drop_stack_files(apply, &stacks[i]);
    }
    record_free_list(&stack_type, stacks, n);
}
