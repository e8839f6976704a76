/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses changes that would take a stack beyond a quota. */
#include "base/base.h"
#include "base/reason.h"
#include "store/apply/apply.h"
#include "store/apply/quota/apply_quota.h"
#include "store/deploy/deploy_history.h"
#include "store/level.h"
#include "store/owner.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_shares.h"

#include <sys/param.h>

enum {
    FRESH_MS = 10 * 60 * 1000, /* a deploy adds its versions before it is applied */
};

/* What has one version. The rows go with it, because a later version may get its number again. */
struct holders {
    int64_t *revisions, *records;
    size_t revisions_n, records_n;
    bool is_needed;
};

static void find_service_holders(struct apply *apply, const struct content *version,
                                 const char *source, struct holders *holders)
{
    cleanup_free char *name = content_row_name(version->kind, source);
    struct service *services;
    struct revision *revisions;
    size_t n;
    rows_mentioning(apply->store, TABLE_SERVICE, MENTION_CONTENT, name, &services, &n);
    for (size_t i = 0; i < n; i++)
        holders->is_needed |= spec_has_content(&services[i].spec, version->kind, source);
    record_free_list(&service_type, services, n);
    rows_mentioning(apply->store, TABLE_REVISION, MENTION_CONTENT, name, &revisions, &n);
    for (size_t i = 0; i < n; i++)
        if (spec_has_content(&revisions[i].spec, version->kind, source)) {
            holders->is_needed |= revision_is_needed(apply, &revisions[i]);
            LIST_ADD(holders->revisions) = revisions[i].id;
        }
    record_free_list(&revision_type, revisions, n);
}

static void find_record_holders(const struct deploy_history *history, enum content_kind kind,
                                const char *source, struct holders *holders)
{
    for (size_t i = 0; i < history->n; i++)
        if (deploy_record_has_content(&history->records[i], kind, source)) {
            holders->is_needed |= deploy_history_needs(history, &history->records[i]);
            LIST_ADD(holders->records) = history->records[i].id;
        }
}

static bool drop_version(struct apply *apply, const struct deploy_history *history,
                         const struct content *head)
{
    cleanup_of(content) struct content version = {0};
    cleanup_free char *source = content_source(head);
    struct holders holders = {0};
    find_service_holders(apply, head, source, &holders);
    find_record_holders(history, head->kind, source, &holders);
    cleanup_free int64_t *revisions = holders.revisions;
    cleanup_free int64_t *records = holders.records;
    if (holders.is_needed)
        return false;
    check(store_get(apply->store, TABLE_CONTENT, head->id, &version) == 0);
    const bool is_history = holders.revisions_n + holders.records_n > 0;
    if (version.generate > 0 || (!is_history && apply->now_ms - version.created_ms < FRESH_MS))
        return false;
    for (size_t i = 0; i < holders.revisions_n; i++)
        apply_delete(apply, TABLE_REVISION, revisions[i]);
    for (size_t i = 0; i < holders.records_n; i++)
        apply_delete(apply, TABLE_DEPLOY_RECORD, records[i]);
    apply_delete(apply, TABLE_CONTENT, version.id);
    apply_event(apply, "stack", version.stack,
                "version %" PRId64 " of %s %s removed to make room%s", version.version,
                content_kind_names[version.kind], version.base,
                is_history ? ", with the earlier deploys that had it" : "");
    return true;
}

/* Delete the oldest version of a config or secret of @stack that can go, with the revisions and the
 * records of deploys that have it, and say so in an event. A version stays if a service, a task or
 * a rollback of the last deploy needs it, if it is a generated secret, or if a deploy may be about
 * to use it. Returns false if none can go, and below feature level 12. */
static bool old_versions_drop_one(struct apply *apply, const char *stack)
{
    cleanup_of(stack) struct stack row = {0};
    cleanup_history struct deploy_history history = {0};
    struct content *versions;
    size_t n;
    bool has_dropped = false;
    if (store_level(apply->store) < DEPLOY_RECORD_LEVEL)
        return false;
    if (store_find(apply->store, TABLE_STACK, stack, &row) == 0)
        history = deploy_history_read(apply->store, &row, apply->now_ms);
    contents_of_stack(apply, stack, &versions, &n); /* the oldest first */
    for (size_t i = 0; i < n && !has_dropped; i++)
        has_dropped =
            str_equal(versions[i].stack, stack) && drop_version(apply, &history, &versions[i]);
    record_free_list(&content_type, versions, n);
    return has_dropped;
}

/* An automatic rollback is not here: it must be able to restore what ran before. */
static const char *stack_that_may_grow(const struct change *change)
{
    if (change->kind == CHANGE_STACK_DEPLOY)
        return ((const struct change_stack_deploy *)change->body)->name;
    if (change->kind == CHANGE_SERVICE_SCALE)
        return ((const struct change_service_scale *)change->body)->stack;
    if (change->kind == CHANGE_SERVICE_STOP)
        return ((const struct change_service_stop *)change->body)->stack;
    if (change->kind == CHANGE_SERVICE_RESTART)
        return ((const struct change_service_restart *)change->body)->stack;
    if (change->kind == CHANGE_SERVICE_ROLLBACK)
        return ((const struct change_service_rollback *)change->body)->stack;
    if (change->kind == CHANGE_CONTENT_ADD)
        return ((const struct change_content_add *)change->body)->content.stack;
    return change->kind == CHANGE_SOLO_ACT ? SOLO_STACK : NULL;
}

static bool may_take_shares(struct store *store, const struct change *change)
{
    return store_level(store) >= QUOTA_SHARES_LEVEL &&
           (change->kind == CHANGE_STACK_DEPLOY || change->kind == CHANGE_SERVICE_ROLLBACK ||
            change->kind == CHANGE_CONTENT_ADD);
}

static void add_default_shares(struct quota_cover *cover)
{
    struct stack_quota quota = {.name = str_copy(cover->stack),
                                .limits = quota_shares_default(cover)};
    LIST_ADD(quota.stacks) = str_copy(cover->stack);
    LIST_ADD(cover->quotas) = quota;
}

void quota_gate_open(struct apply *apply, const struct change *change, struct quota_gate *ret_gate)
{
    struct store *store = apply->store;
    const char *stack = stack_that_may_grow(change);
    *ret_gate = (struct quota_gate){.stack = stack};
    const bool has_quotas =
        store_count(store, TABLE_STACK_QUOTA) > 0 && change->kind != CHANGE_CONTENT_ADD;
    if (!*str_or_empty(stack) || (!has_quotas && !may_take_shares(store, change)))
        return;
    quota_scope_cover_get(store, stack, &ret_gate->cover);
    if (may_take_shares(store, change) && stack_has_tenant(store, ret_gate->cover.stack))
        add_default_shares(&ret_gate->cover);
    for (size_t i = 0; i < ret_gate->cover.quotas_n; i++)
        ret_gate->before[i] = quota_demand_for(store, &ret_gate->cover.quotas[i], stack);
}

static int refuse(const struct quota_gate *gate, const struct stack_quota *quota,
                  const char *excess, struct err *err)
{
    const bool is_preview = !str_equal(gate->stack, gate->cover.stack);
    if (quota->id == 0)
        return err_set_reason(err, ERR_DENIED, REASON_QUOTA_EXCEEDED, quota->name,
                              "this would exceed the default limits of stack %s%s: %s; an admin "
                              "can raise them with 'wherry cluster quota set'",
                              quota->name, is_preview ? " and its previews" : "", excess);
    return err_set_reason(
        err, ERR_DENIED, REASON_QUOTA_EXCEEDED, quota->name,
        "this would exceed the quota of %s %s%s: %s; use less, or ask an admin to "
        "raise the quota or remove what is no longer used",
        quota_kind_names[quota->kind], quota->name, is_preview ? ", which its previews share" : "",
        excess);
}

int quota_gate_close(struct apply *apply, struct quota_gate *gate, int rv, struct err *err)
{
    for (size_t i = 0; i < gate->cover.quotas_n && rv == 0; i++) {
        const struct stack_quota *quota = &gate->cover.quotas[i];
        struct quota_amounts after = quota_demand_for(apply->store, quota, gate->stack);
        const int64_t most = MAX(quota->limits.secrets_bytes, gate->before[i].secrets_bytes);
        while (quota->limits.secrets_bytes > 0 && after.secrets_bytes > most &&
               old_versions_drop_one(apply, gate->stack))
            after = quota_demand_for(apply->store, quota, gate->stack);
        cleanup_buf struct buf excess = BUF_INIT;
        if (quota_excess_text(&quota->limits, &after, &gate->before[i], &excess))
            rv = refuse(gate, quota, excess.data, err);
    }
    record_release(&quota_cover_type, &gate->cover);
    return rv;
}

bool apply_quota_refuses_run(struct apply *apply, const struct service *service, char **ret_why)
{
    cleanup_free char *title = NULL;
    const int64_t runs = quota_runs_of(apply->store, service);
    /* The first run is counted already, unless the job is a finished one-off. */
    if (runs == 0 && !quota_is_finished_one_off(apply->store, service))
        return false;
    const int64_t needed =
        runs > 0 ? quota_tasks_of(apply->store, service) / runs : service->spec.replicas;
    if (quota_tasks_left(apply->store, service, &title) >= needed)
        return false;
    *ret_why = str_printf("the quota of %s has no room for another run", title);
    return true;
}
