/* SPDX-License-Identifier: Apache-2.0 */
/* stack.history, stack.diff and stack.files: what the records of a stack's deploys say. */
#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/api/deploy/api_stack.h"
#include "node/api/deploy/stored_files.h"
#include "node/common/daemon.h"
#include "node/plan/deploy_diff.h"
#include "store/deploy/deploy_history.h"

/* Returns false if @c was answered. */
static bool read_history(struct api_call *c, const char *name, struct deploy_history *ret)
{
    cleanup_of(stack) struct stack stack = {0};
    if (!api_stack_find(c, name, &stack))
        return false;
    *ret = deploy_history_read(c->daemon->store, &stack, clock_wall_ms());
    return true;
}

/* Return the deploy @number, or for 0 the current one. Returns NULL if @c was answered. */
static const struct deploy_record *find_deploy(struct api_call *c, const char *stack,
                                               const struct deploy_history *history, int64_t number)
{
    const struct deploy_record *record =
        number ? deploy_history_find(history, number) : deploy_history_last(history);
    if (!record)
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, stack,
                        "deploy %" PRId64
                        " of %.63s is not in the history; see 'wherry history %.63s'",
                        number, stack, stack);
    return record;
}

static const char *outcome_word(const struct deploy_record *record, bool is_current)
{
    const enum trial_result outcome = deploy_record_outcome(record);
    if (outcome == TRIAL_PENDING)
        return is_current ? "deploying" : "replaced";
    return outcome == TRIAL_FAILED ? "failed" : "done";
}

/* It may have taken several rollbacks of single services. */
static bool is_undone(const struct deploy_history *history, const struct deploy_record *record)
{
    const struct deploy_record *next = record;
    while (!deploy_record_is_rollback(record) &&
           (next = deploy_history_find(history, next->number + 1)) &&
           deploy_record_is_rollback(next))
        if (next->restores != 0)
            return next->restores != record->number;
    return false;
}

static struct deploy_info describe_deploy(const struct deploy_history *history,
                                          const struct deploy_record *record)
{
    const struct deploy_record *before = deploy_history_find(history, record->number - 1);
    const bool is_current = record == deploy_history_last(history);
    struct plan_reply diff = {0};
    if (before || record->number == 1)
        deploy_diff_own(before, record, &diff);
    record_free_list(&setting_change_type, diff.settings, diff.settings_n);
    struct deploy_backup backup;
    record_copy(&deploy_backup_type, &record->backup, &backup);
    return (struct deploy_info){.number = record->number,
                                .current = is_current,
                                .made_ms = record->created_ms,
                                .kind = record->kind,
                                .restores = record->restores,
                                .by = str_copy(record->author.name),
                                .commit = str_copy(record->author.commit),
                                .project = str_copy(record->project),
                                .outcome = str_copy(outcome_word(record, is_current)),
                                .undone = is_undone(history, record),
                                .has_files = deploy_record_has_files(record),
                                .changes = diff.items,
                                .changes_n = diff.items_n,
                                .backup = backup,
                                .with_data = record->with_data};
}

void api_stack_history(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    cleanup_history struct deploy_history history = {0};
    cleanup_of(stack_history_reply) struct stack_history_reply reply = {0};
    if (!read_history(c, r->name, &history))
        return;
    reply.name = str_copy(r->name);
    for (size_t i = 0; i < history.n; i++)
        LIST_ADD(reply.deploys) = describe_deploy(&history, &history.records[i]);
    api_reply(c, &reply);
}

void api_stack_diff(struct api_call *c, const void *request)
{
    const struct stack_diff_request *r = request;
    cleanup_history struct deploy_history history = {0};
    cleanup_of(plan_reply) struct plan_reply reply = {0};
    if (!read_history(c, r->name, &history))
        return;
    const struct deploy_record *to = find_deploy(c, r->name, &history, r->to), *from = NULL;
    if (!to)
        return;
    const int64_t number = r->from ?: to->number - 1;
    if (number != 0 && !(from = find_deploy(c, r->name, &history, number)))
        return;
    if (r->from == 0)
        deploy_diff_own(from, to, &reply);
    else
        deploy_diff(from, to, &reply);
    reply.changes = reply.items_n > 0;
    api_reply(c, &reply);
}

void api_stack_files(struct api_call *c, const void *request)
{
    const struct stack_files_request *r = request;
    cleanup_history struct deploy_history history = {0};
    cleanup_of(stack_files_reply) struct stack_files_reply reply = {0};
    struct err err;
    if (!read_history(c, r->name, &history))
        return;
    const struct deploy_record *record = find_deploy(c, r->name, &history, r->number);
    if (!record)
        return;
    if (stored_files_export(c, record, &reply, &err) < 0)
        api_fail(c, &err);
    else
        api_reply(c, &reply);
}
