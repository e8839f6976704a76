/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/git_describe.h"

#include "base/base.h"
#include "store/git/git_queue.h"
#include "store/git/git_stack.h"
#include "store/git/undone_release.h"
#include "store/owner.h"

static bool is_stopped(struct store *store, const struct git_source *source, int64_t now_ms,
                       struct err *why)
{
    cleanup_of(token) struct token owner = {0};
    return git_source_owner(store, source, now_ms, &owner, why) < 0;
}

char *git_describe_absence(struct store *store, const struct git_stack *row)
{
    const enum git_presence presence = git_stack_presence(store, row);
    const bool removed = presence == GIT_STACK_REMOVED;
    if (presence == GIT_STACK_PRESENT)
        return NULL;
    if (git_stack_is_preview(row))
        return str_copy(removed
                            ? "the stack was removed; the next commit deploys it again"
                            : "the stack was deployed from elsewhere, and is no longer a preview");
    return str_printf(removed ? "the stack was removed; run 'wherry git sync %s' to deploy it again"
                              : "the stack was deployed from elsewhere; run 'wherry git set %s "
                                "--adopt' to take it back",
                      row->name);
}

/* What keeps the newest commit from @row, as a new string. */
static char *last_error(struct store *store, const struct git_source *source,
                        const struct git_stack *row, int64_t now_ms)
{
    struct err why;
    if (is_stopped(store, source, now_ms, &why))
        return str_copy(why.msg);
    return str_copy(*str_or_empty(source->problem) ? source->problem : row->error);
}

static bool lacks_site(struct store *store, const struct git_stack *row)
{
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    bool found = false;
    if (!git_stack_is_preview(row) || store_find(store, TABLE_STACK, row->name, &stack) < 0)
        return false;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        found |= !services[i].removed && spec_has_name(&services[i].spec, OWNED_HOST, row->host);
    record_free_list(&service_type, services, n);
    return !found;
}

const char *git_describe_queueing(struct store *store, const struct git_stack *row, int64_t now_ms)
{
    cleanup_of(git_source) struct git_source source = {0};
    struct git_queue queue;
    struct err why;
    if (row->state != GIT_PENDING || !*str_or_empty(row->commit) ||
        store_find(store, TABLE_GIT_SOURCE, row->source, &source) < 0 || source.paused ||
        is_stopped(store, &source, now_ms, &why))
        return NULL;
    git_queue_read(&queue, store);
    const char *obstacle = git_queue_obstacle(&queue, row);
    git_queue_release(&queue);
    return obstacle;
}

/* In the order in which the leader checks these. */
static char *describe_wait(struct store *store, const struct git_source *source,
                           const struct git_stack *row, int64_t now_ms)
{
    struct err why;
    if (source->paused || row->state > GIT_DEPLOYING || is_stopped(store, source, now_ms, &why))
        return NULL;
    if (row->state == GIT_DEPLOYING)
        return row->applied ? str_copy("waits for its services to become healthy") : NULL;
    if (source->requests != source->answered || !*str_or_empty(source->listing))
        return str_copy("waits for a poll of the repository");
    if (git_stack_awaits_production(store, row))
        return str_printf("waits for the deploy of %s", row->source);
    cleanup_free char *work = git_stack_awaited_work(store, row, now_ms);
    if (work)
        return str_printf("waits for %s to finish", work);
    const char *obstacle = git_describe_queueing(store, row, now_ms);
    return obstacle ? str_printf("waits for %s", obstacle) : NULL;
}

static void describe_stack(struct store *store, const struct git_source *source,
                           const struct git_stack *row, int64_t now_ms, bool with_log,
                           struct git_stack_info *ret)
{
    cleanup_of(undone_release) struct undone_release undone = {0};
    const bool rolled_back = undone_release_find_any(store, row, &undone);
    bool expires = git_stack_is_preview(row) && row->state < GIT_REMOVING;
    *ret = (struct git_stack_info){
        .name = str_copy(row->name),
        .branch = str_copy(git_ref_short(row->ref)),
        .host = str_copy(row->host),
        .state = row->state,
        .since_ms = row->since_ms,
        .commit = str_copy(row->commit),
        .subject = str_copy(row->subject),
        .deployed = str_copy(rolled_back ? undone.running_commit : row->deployed),
        .error = str_copy(row->error),
        .log = with_log ? str_copy(row->log) : NULL,
        .expires_ms = expires ? git_preview_expiry_ms(source, row) : 0,
        .held = row->held && row->state == GIT_FAILED,
        .rolled_back = rolled_back,
        .awaits_image = row->awaits_image && row->state == GIT_FAILED,
        .lacks_site = lacks_site(store, row),
        .canceled = row->canceled,
        .progress = describe_wait(store, source, row, now_ms)};
    for (size_t i = 0; i < row->warnings_n; i++)
        LIST_ADD(ret->warnings) = str_copy(row->warnings[i]);
}

void git_describe_source(struct store *store, const struct git_source *source, int64_t now_ms,
                         bool with_logs, struct git_source_info *ret)
{
    struct git_stack *rows;
    struct err why;
    size_t n;
    bool stopped = is_stopped(store, source, now_ms, &why);
    *ret = (struct git_source_info){
        .name = str_copy(source->name),
        .paused = source->paused,
        .polling = !source->paused && !stopped && source->requests != source->answered,
        .owner = str_copy(source->owner),
        .rights = git_source_rights(source),
        .public_key = str_copy(source->public_key),
        .has_key = source->has_key,
        .has_token = source->has_token,
        .webhook_path = source->has_webhook ? str_printf(GIT_HOOK_PATH "%s", source->name) : NULL,
        .safe_defaults = source->safe_defaults,
        .waiting = source->waiting,
        .created_ms = source->created_ms};
    record_copy(&git_settings_type, &source->settings, &ret->settings);
    git_stacks_of(store, source->name, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        bool preview = git_stack_is_preview(&rows[i]);
        char *absence = git_describe_absence(store, &rows[i]);
        char *failure = absence ?: git_stack_setback(store, &rows[i]);
        if (absence)
            free(steal(&rows[i].deployed));
        if (failure && (absence || !rows[i].held)) {
            rows[i].held = false;
            free(rows[i].error);
            rows[i].error = failure;
            rows[i].state = GIT_FAILED;
        } else {
            free(failure);
        }
        describe_stack(store, source, &rows[i], now_ms, with_logs,
                       preview ? &LIST_ADD(ret->previews) : &ret->stack);
        if (!preview)
            ret->error = last_error(store, source, &rows[i], now_ms);
    }
    record_free_list(&git_stack_type, rows, n);
    ret->reason = str_copy(stopped ? "" : source->reason);
    ret->state = str_copy(source->paused                   ? "paused"
                          : stopped                        ? "stopped"
                          : *str_or_empty(source->problem) ? "error"
                                                           : git_state_names[ret->stack.state]);
}

void git_describe_service(struct store *store, int64_t now_ms, struct service_info *info)
{
    cleanup_of(git_stack) struct git_stack row = {0};
    cleanup_of(git_source) struct git_source source = {0};
    if (store_find(store, TABLE_GIT_STACK, info->stack, &row) < 0 ||
        store_find(store, TABLE_GIT_SOURCE, row.source, &source) < 0)
        return;
    cleanup_of(service) struct service service = {0};
    cleanup_of(undone_release) struct undone_release undone = {0};
    const bool rolled_back = store_find(store, TABLE_SERVICE, info->name, &service) == 0 &&
                             undone_release_find(store, &row, &service, &undone);
    info->git_commit = str_copy(rolled_back ? undone.running_commit : row.deployed);
    info->git_error =
        git_stack_is_preview(&row) ? str_copy(row.error) : last_error(store, &source, &row, now_ms);
}
